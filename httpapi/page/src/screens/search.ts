// The search and filter screens. The node runs the queries. Search shows the loaded to-dos at once, and adds the node's below them.

import { computed, effect, h, icon, signal, stable, untrack } from "../base/view.ts";
import { Unreachable, outage } from "../data/client.ts";
import { defaultList } from "../ui/add_field.ts";
import { entries, findEntry, quickAdd, rowKey } from "../data/changes.ts";
import { preferences } from "../data/preferences.ts";
import { navigate, route } from "../data/route.ts";
import { focusRow, rowList } from "../ui/row.ts";
import { toast } from "../ui/toast.ts";
import { type ScreenSpec, scroller } from "../ui/screen.ts";
import { hasGaps, holdsValues } from "../data/store.ts";
import { getUpTo } from "../data/pages.ts";
import { onRefresh } from "../data/refresh.ts";
import { type SearchResult, debouncedSearch, followFilter } from "../data/searches.ts";
import { filterOf } from "../data/filter_words.ts";
import { t } from "../base/messages.ts";
import { matchOf, spaced, wordsOf } from "../base/words.ts";
import { commentCount } from "../ui/row_texts.ts";
import { valuesButton, valuesQuery } from "../ui/values_button.ts";
import type { Entry } from "../base/types.ts";
import { holds, releaseRows, tappedKeys } from "../data/holds.ts";
import { todosInPlace } from "../data/listed.ts";

const firstHits = 50; // of the loaded to-dos, and of the node

const spacedTexts = new WeakMap<Entry, [title: string, all: string]>();

function textsOf(e: Entry): [title: string, all: string] {
  const texts = spacedTexts.get(e) ?? [spaced(e.title), spaced(`${e.title} ${e.tags ?? ""} ${e.notes ?? ""}`)];
  spacedTexts.set(e, texts);
  return texts;
}

/** searchLocally searches the loaded to-dos. Matches in the title come first. A text without words, such as an emoji, is looked for as it is. */
function searchLocally(text: string): Entry[] {
  const words = wordsOf(text);
  if (!text) return [];
  const all = entries().filter((e) => (words.length ? matchOf(textsOf(e)[1], words) : e.title.includes(text)));
  const ranks = Map.groupBy(all, (e) => matchOf(textsOf(e)[0], words));
  return [2, 1, 0].flatMap((rank) => ranks.get(rank) ?? []);
}

/** commentExcerpts returns the excerpts of hits that have some of the words only in their comments. */
function commentExcerpts(): { of(e: Entry): string; read(hits: Entry[], text: string, stop: AbortSignal): void } {
  const all = signal<Record<string, string>>({});
  const show = (e: Entry, excerpt: string) => all.set({ ...all(), [rowKey(e)]: excerpt });
  return {
    of: (e) => all()[rowKey(e)] ?? "",
    read(hits, text, stop) {
      const missing = (e: Entry): [Entry, string[]] => [e, wordsOf(text).filter((word) => !matchOf(textsOf(e)[1], [word]))];
      const wanted = hits.filter(commentCount).map(missing).filter(([, words]) => words.length);
      stop.addEventListener("abort", () => all.set({}));
      if (wanted.length) import("./search_excerpts.ts").then((m) => m.readExcerpts(wanted, stop, show)).catch(() => {});
    },
  };
}

function searchField(label: string, hint: string, text: string | (() => string), symbol: string, more: HTMLElement[] = []): [HTMLElement, HTMLInputElement] {
  const input = h("input", { type: "search", "aria-label": label, placeholder: hint, value: text, autocomplete: "off", autocapitalize: "off", spellcheck: "false", enterkeyhint: "search" });
  const form = h("form", { class: "add", role: "search", onsubmit: (event) => event.preventDefault() }, h("div", { class: "line" }, icon(symbol), input, ...more));
  return [form, input];
}

/** searchTabs returns the tabs that switch between search and filter. */
const searchTabs = (on: string) => [{ text: t.words, href: "/search", on: on === "words" }, { text: t.filter, href: "/filter", on: on === "filter" }];

export function searchScreen(text: string): ScreenSpec {
  const rows = scroller();
  const typed = signal(text.trim());
  const excerpts = commentExcerpts();
  const withValues = signal(false);
  const maxHits = signal(firstHits);
  const { found, search } = debouncedSearch(async (q, signal) => {
    const result: SearchResult = await getUpTo<"entries", Entry>(maxHits(), "entries", "/v1/search", { q, ...valuesQuery(withValues()) }, { signal, timeout: 2000 }).catch((error): SearchResult => ({ entries: [], isLocal: error instanceof Unreachable }));
    signal.throwIfAborted();
    if (dropsOldHits && !outage()) dropOldHits(result.entries);
    excerpts.read(result.entries, q, signal);
    return result;
  });
  const [form, input] = searchField(t.Search, t.Search, text, "find");
  form.append(h("div", { class: "preview", hidden: () => typed() !== "" }, h("span", {}, t.searchHint)));
  const shown = new Map<string, Entry>(); // for the typed text, in the order of arrival, so that no row moves
  const local = computed(() => searchLocally(typed()).filter((e) => withValues() || !holdsValues(e.list)));
  const order = computed(() => {
    for (const e of local().slice(0, maxHits())) shown.set(rowKey(e), e);
    for (const e of found()?.entries ?? []) if (!shown.has(rowKey(e))) shown.set(rowKey(e), e); // it may have moved since
    return [...new Set([...shown.values()].flatMap((e) => findEntry(e.list, e.id) ?? []))];
  });
  let dropsOldHits = false; // with the next answer; until a refresh, an edited row stays although it no longer matches
  const dropOldHits = (hits: Entry[]): void => {
    const matching = new Set([...local(), ...hits].map(rowKey));
    for (const key of shown.keys()) if (!matching.has(key)) shown.delete(key);
    dropsOldHits = false;
  };
  const onlyNear = signal(false); // the note would move rows that are there already
  const addButton = h("button", { class: "link", onclick: () => (quickAdd({ list: defaultList(), text: input.value, literal: [], shown: { title: input.value } }), navigate("/")) }, () => t.addInstead(typed()));
  const noneText = (): string => (!found() ? t.searching : found()?.isLocal ? t.onlyLocal : t.noMatch);
  const none = h("div", { class: "empty", hidden: () => !typed() || order().length > 0 }, h("p", {}, noneText), addButton);
  const hasMore = (): boolean => Boolean(found()?.next) || local().length > order().length;
  const showMore = (): void => {
    maxHits.set(2 * maxHits());
    search(typed(), true);
  };
  const more = h("p", { class: "empty", hidden: () => !hasMore() }, h("button", { class: "link", onclick: showMore }, t.more));
  rows.append(h("p", { class: "empty", hidden: () => !found()?.near || !onlyNear() }, t.nearMatches), rowList(computed(() => order().map((e) => ({ e, withList: true, excerpt: excerpts.of }))), rows), none, more, valuesButton(withValues, typed));
  const ask = (immediately: boolean) => {
    onlyNear.set(local().length === 0);
    search(typed(), immediately);
  };
  input.addEventListener("input", () => {
    navigate("/search?q=" + encodeURIComponent(input.value), { replace: true });
    if (input.value.trim() === typed()) return;
    shown.clear();
    maxHits.set(firstHits);
    found.set(undefined);
    typed.set(input.value.trim());
    ask(false);
  });
  input.addEventListener("keydown", (event) => {
    if (event.key !== "ArrowDown" && event.key !== "Enter") return;
    event.preventDefault();
    if (order()[0]) focusRow(order()[0]);
  });
  ask(true);
  onRefresh(() => {
    dropsOldHits = true;
    search(typed(), true);
  });
  effect(() => withValues() && search(untrack(typed), true));
  // Only the node finds the to-dos in a gap. It is asked again after an outage, and after a reload has dropped its hits.
  effect(() => {
    if (!hasGaps() || outage()) return;
    found.set(undefined);
    search(untrack(typed), true);
  });
  queueMicrotask(() => input.focus());
  const lacksRows = (): boolean => hasGaps() && Boolean(outage()); // otherwise the node finds the rest
  const count = (): string => order().length + (hasMore() ? "+" : "");
  return { title: () => t.Search, note: () => (found() || order().length ? count() : ""), tabs: searchTabs("words"), tabsOnPhone: true, field: form, rows, lacksRows, order };
}

const savedName = (text: string) => preferences().filters.find((f) => f.filter === text)?.name;

export function filterScreen(): ScreenSpec {
  const rows = scroller();
  const text = () => route().query.get("f") ?? "";
  const trimmed = () => filterOf(text().trim());
  const withValues = signal(false);
  const { found, errorText } = followFilter(trimmed, () => valuesQuery(withValues()));
  const offlineHint = (): string => (found()?.isOld ? t.lastAnswer : found()?.isLocal ? t.onlyLocal : "");
  const hint = (): string => offlineHint() || (trimmed() === text().trim() ? t.filterHelp : t.readAs(trimmed()));
  const saveButton = h("button", { type: "button", class: "link", hidden: () => !trimmed() || errorText() !== "", onclick: () => import("./saved_filters.ts").then((m) => m.toggleSavedFilter(trimmed()), toast) }, () => (savedName(trimmed()) ? t.dropFilter : t.saveFilter));
  const [form, input] = searchField(t.filter, t.filterHint, text, "filter", [saveButton]);
  form.append(h("div", { class: "preview", role: "status" }, h("span", { class: () => (errorText() ? "late" : "") }, () => errorText() || hint())));
  const shownFilter = stable(trimmed);
  effect(() => {
    shownFilter();
    releaseRows(); // they belong to the filter before
  });
  const heldKeys = computed(() => new Set([...holds().keys(), ...tappedKeys()]));
  const order = todosInPlace(() => (found()?.entries ?? []).flatMap((e) => findEntry(e.list, e.id) ?? []), heldKeys);
  rows.append(rowList(computed(() => order().map((e) => ({ e, withList: true }))), rows), h("p", { class: "empty", hidden: () => !found() || offlineHint() !== "" || order().length > 0 }, t.noFilterMatch), valuesButton(withValues, found));
  input.addEventListener("input", () => navigate("/filter?f=" + encodeURIComponent(input.value), { replace: true }));
  if (!trimmed()) queueMicrotask(() => input.focus()); // a phone's keyboard would cover the results of a saved filter
  const count = (): string => order().length + (found()?.next ? "+" : "");
  return { title: () => savedName(trimmed()) ?? t.Filters, note: () => (found() ? count() : ""), tabs: searchTabs("filter"), tabsOnPhone: true, field: form, rows, order };
}

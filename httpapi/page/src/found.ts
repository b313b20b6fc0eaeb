// Searching by words and by filter. The node finds; without one the page looks through what it has.

import { atEnd, computed, effect, h, icon, signal } from "./view.ts";
import { get } from "./nodes.ts";
import { usualList } from "./add.ts";
import { add, entries, find } from "./changes.ts";
import { zone } from "./dates.ts";
import { askFor } from "./palette.ts";
import { prefer, preferences } from "./preferences.ts";
import { go, route } from "./route.ts";
import { focusRow, rowList } from "./row.ts";
import { say } from "./say.ts";
import { type Sheet, scroller } from "./sheet.ts";
import { stored, take } from "./store.ts";
import { t } from "./words.ts";
import type { Entry, Preferences, Problem } from "./types.ts";

interface Found {
  entries: Entry[];
  near?: boolean;
}

/** asker asks the node while one types: after a pause, and only for the newest text. */
function asker(wait: number, ask: (text: string, stop: AbortSignal) => Promise<Found>) {
  const found = signal<Found | undefined>(undefined);
  const wrong = signal("");
  let timer = 0;
  let stop = new AbortController();
  const look = (text: string, soon = false) => {
    clearTimeout(timer);
    stop.abort();
    if (!text.trim()) return void (found.set(undefined), wrong.set(""));
    timer = window.setTimeout(async () => {
      stop = new AbortController();
      try {
        const now = await ask(text, stop.signal);
        now.entries.forEach(take);
        found.set(now);
        wrong.set("");
      } catch (error) {
        if (error instanceof DOMException) return;
        const problem = error as Problem;
        wrong.set(problem.detail ?? t.offline(0));
      }
    }, soon ? 0 : wait);
  };
  atEnd(() => (clearTimeout(timer), stop.abort()));
  return { found, wrong, look };
}

const folded = (text: string) => text.normalize("NFD").replace(/\p{M}/gu, "").toLowerCase();

/** here searches what the page has. */
function here(text: string): Found {
  const words = folded(text).split(/\s+/).filter(Boolean);
  return { entries: entries().filter((e) => words.every((w) => folded(`${e.title} ${e.tags?.join(" ") ?? ""} ${e.notes ?? ""}`).includes(w))).slice(0, 50) };
}

function field(label: string, hint: string, text: string | (() => string), symbol: string, more: HTMLElement[] = []): [HTMLElement, HTMLInputElement] {
  const input = h("input", { type: "search", "aria-label": label, placeholder: hint, value: text, autocomplete: "off", autocapitalize: "off", spellcheck: "false", enterkeyhint: "search" });
  const form = h("form", { class: "add", role: "search", onsubmit: (event) => event.preventDefault() }, h("div", { class: "line" }, icon(symbol), input, ...more));
  return [form, input];
}

/** ways are the two kinds of search, as tabs. */
const ways = (on: string) => [{ text: t.words, href: "/search", on: on === "words" }, { text: t.filter, href: "/filter", on: on === "filter" }];

export function searchScreen(text: string): Sheet {
  const rows = scroller();
  const { found, wrong, look } = asker(150, (q, signal) => get<Found>("/v1/search", { q, limit: "50" }, { signal, patience: 2000 }).catch((error) => (error instanceof DOMException ? Promise.reject(error) : here(q))));
  const [form, input] = field(t.Search, t.searchHint, text, "find");
  const order = computed(() => (found()?.entries ?? []).map((e) => find(e.list, e.id)).filter((e) => e !== undefined));
  const addIt = h("button", { class: "link", onclick: () => (add({ list: usualList(), text: input.value, literal: [], shown: { title: input.value } }), go("/")) }, () => (found(), t.addInstead(input.value)));
  const none = h("div", { class: "empty", hidden: () => found() === undefined || order().length > 0 }, h("p", {}, t.noMatch), addIt);
  rows.append(h("p", { class: "empty", hidden: () => !found()?.near }, t.near), rowList(computed(() => order().map((e) => ({ e, withList: true }))), rows), none, h("p", { class: "empty", role: "alert" }, wrong));
  input.addEventListener("input", () => {
    go("/search?q=" + encodeURIComponent(input.value), { replace: true });
    look(input.value);
  });
  input.addEventListener("keydown", (event) => {
    if (event.key !== "ArrowDown" && event.key !== "Enter") return;
    event.preventDefault();
    if (order()[0]) focusRow(order()[0], order());
  });
  look(text, true);
  queueMicrotask(() => input.focus());
  return { title: () => t.Search, note: () => (found() ? String(order().length) : ""), tabs: ways("words"), always: true, field: form, rows, order };
}

const isKept = (text: string) => preferences().filters.some((f) => f.filter === text);

/** keepFilter asks for a name and keeps a filter, or removes it. */
function keepFilter(text: string): void {
  const others = preferences().filters.filter((f) => f.filter !== text);
  const save = async (filters: Preferences["filters"]) => say((await prefer({ filters })) || t.changed(t.Filters));
  if (isKept(text)) void save(others);
  else askFor(t.name, text, (name) => void save([...others, { name: name.trim() || text, filter: text }]));
}

export function filterScreen(): Sheet {
  const rows = scroller();
  const text = () => route().query.get("f") ?? "";
  const now = () => text().trim();
  const { found, wrong, look } = asker(150, (filter, signal) => get<Found>("/v1/entries", { filter, tz: zone, sort: "due,order", limit: "500" }, { signal, patience: 3000 }));
  const keep = h("button", { type: "button", class: "link", hidden: () => !now() || wrong() !== "", onclick: () => keepFilter(now()) }, () => (isKept(now()) ? t.dropFilter : t.saveFilter));
  const [form, input] = field(t.filter, t.filterHint, text, "filter", [keep]);
  form.append(h("div", { class: "will", role: "status" }, h("span", { class: () => (wrong() ? "late" : "") }, () => wrong() || t.filterHelp)));
  const order = computed(() => (found()?.entries ?? []).map((e) => find(e.list, e.id)).filter((e) => e !== undefined));
  rows.append(rowList(computed(() => order().map((e) => ({ e, withList: true }))), rows), h("p", { class: "empty", hidden: () => found() === undefined || order().length > 0 }, t.noneFits));
  input.addEventListener("input", () => go("/filter?f=" + encodeURIComponent(input.value), { replace: true }));
  effect(() => {
    stored(); // a change that fits appears by itself
    look(now());
  });
  if (!now()) queueMicrotask(() => input.focus()); // a phone's keyboard would cover the results of a saved filter
  return { title: () => t.Filters, note: () => (found() ? String(order().length) : ""), tabs: ways("filter"), always: true, field: form, rows, order };
}

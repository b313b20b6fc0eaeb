// The links to lists and saved filters, with their counts.

import { t } from "../base/messages.ts";
import { computed, each, effect, h, icon, onCleanup, signal, untrack } from "../base/view.ts";
import { get } from "../data/client.ts";
import { lastTabPath } from "../data/last_tabs.ts";
import { countOpen, openIn } from "../data/listed.ts";
import { namesText } from "../data/names.ts";
import { peopleOf } from "../data/people.ts";
import { hasValueLists, moveList, orderedLists, preferences, todoLists } from "../data/preferences.ts";
import { onRefresh } from "../data/refresh.ts";
import { route } from "../data/route.ts";
import { type Answer, filterQuery, keepAnswer } from "../data/searches.ts";
import { signedInAs } from "../data/session.ts";
import { fullyLoaded, hasAllOf, hasGaps, holdsValues, lists, storedEntries } from "../data/store.ts";
import { copiedLists } from "../data/sync.ts";
import { avatars } from "./avatar.ts";
import { listDot, listTitle } from "./row.ts";
import { isShared } from "./sharing.ts";
import { toast } from "./toast.ts";

const maxCount = 1000; // larger counts of filters are shown as "1000+"

/** countIn returns how many open to-dos a list has. The node's count may be old, so it only stands in for missing rows. */
export function countIn(list: string): number {
  const loaded = openIn(list).length;
  const hasAll = fullyLoaded() ? hasAllOf(list) : copiedLists().includes(list);
  return hasAll ? loaded : Math.max(loaded, lists().get(list)?.open ?? 0);
}

/** countInAll returns how many open to-dos all lists have, including those above the limit of rows. Values do not count. */
export const countInAll = (): number =>
  hasGaps() || hasValueLists() ? todoLists().reduce((sum, { name }) => sum + countIn(name), 0) : countOpen();

/** countBeside returns the count in the link to a list. The page does not follow how many values a list has. */
export const countBeside = (list: string): HTMLElement => h("b", {}, () => (holdsValues(list) ? "" : countIn(list)));

/** groupOf returns the names of the lists that are not archived: those of values, or the others. */
export const groupOf = (values: boolean): string[] =>
  orderedLists().flatMap((l) => (!l.archived && Boolean(l.values) === values ? l.name : []));

/** sharedMark returns the avatars of the others who see a list. It is hidden for a private list. */
export function sharedMark(list: string): HTMLElement {
  const others = computed(() => (isShared(list) ? peopleOf(list).filter((name) => name !== signedInAs()) : []));
  const label = (): string => (others().length ? t.sharedWith(namesText(others())) : t.shared);
  const unknown = h("i", { hidden: () => others().length > 0 }, icon("person"));
  const props = { class: "with-whom", role: "img", "aria-label": label, title: label, hidden: () => !isShared(list) };
  return h("small", props, avatars(others), unknown);
}

let dragged = "";

/** makeDraggable lets the user reorder a list link by drag and drop. */
function makeDraggable(node: HTMLElement, list: string): void {
  node.addEventListener("dragstart", () => (dragged = list));
  node.addEventListener("dragover", (event) => {
    if (dragged === "" || dragged === list) return;
    event.preventDefault();
    node.classList.add("under");
  });
  node.addEventListener("dragleave", () => node.classList.remove("under"));
  node.addEventListener("drop", (event) => {
    event.preventDefault();
    node.classList.remove("under");
    const all = orderedLists().map((l) => l.name);
    const at = all.indexOf(list) + (all.indexOf(dragged) < all.indexOf(list) ? 1 : 0); // when dragged down, it lands after the target
    void moveList(dragged, all[at]).then((error) => error && toast(error));
  });
  node.addEventListener("dragend", () => (dragged = ""));
}

function listLink(list: string): HTMLElement {
  const current = (): string | false => route().view === "list" && route().list === list && "page";
  const link = h(
    "a",
    { href: () => lastTabPath(list), "aria-current": current },
    listDot(() => list),
    h("span", { dir: "auto" }, () => listTitle(list)),
    sharedMark(list),
    countBeside(list),
  );
  const node = h("li", {}, link);
  makeDraggable(node, list);
  return node;
}

/** listLinks returns a link to each list of a group. */
export function listLinks(values: boolean): HTMLElement {
  const links = h("ul", { class: "lists" });
  each(
    links,
    () => groupOf(values),
    (name) => name,
    (name) => ({ node: listLink(name), update() {} }),
  );
  return links;
}

/** countOf asks the node how many to-dos match a filter, and again a few seconds after a change. */
function countOf(filter: string): () => string {
  const count = signal("");
  let timer = 0;
  const refresh = async (): Promise<void> => {
    timer = 0;
    const query = { ...filterQuery(filter), limit: String(maxCount), fields: "list,id" };
    const found = await get<Answer>("/v1/entries", query).catch(() => undefined);
    if (!found) return;
    keepAnswer(filter, found);
    count.set(found.entries.length + (found.next ? "+" : ""));
  };
  effect(() => {
    storedEntries();
    timer ||= window.setTimeout(refresh, fullyLoaded() && untrack(count) ? 3000 : 500);
  });
  onRefresh(() => timer || refresh());
  onCleanup(() => clearTimeout(timer));
  return count;
}

function filterLink(name: string, filter: string): HTMLElement {
  const current = (): string | false => route().view === "filter" && route().query.get("f") === filter && "page";
  const props = { href: `/filter?f=${encodeURIComponent(filter)}`, title: filter, "aria-current": current };
  return h("li", {}, h("a", props, icon("filter"), h("span", { dir: "auto" }, name), h("b", {}, countOf(filter))));
}

/** filterLinks returns a link to each saved filter. */
export function filterLinks(): HTMLElement {
  const links = h("ul");
  each(
    links,
    () => preferences().filters,
    ({ name, filter }) => `${name} ${filter}`,
    ({ name, filter }) => ({ node: filterLink(name, filter), update() {} }),
  );
  return links;
}

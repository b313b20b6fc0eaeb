// To-do rows: rendering, state classes and keyboard focus.

import { type Row, each, effect, h, icon, setProp, signal, untrack, virtualize } from "../base/view.ts";
import { focusedKey, isSelecting, recentlyDone, screenEntries, selectedKeys, toggleDone } from "./actions.ts";
import { conflicts, lastAdded, pendingKeys, rowKey } from "../data/changes.ts";
import { type Shown, withHold } from "../data/holds.ts";
import { due, instantText, shortDay, timeText, today } from "../base/dates.ts";
import { belowVersion, outage } from "../data/client.ts";
import { dragHandle } from "./drag.ts";
import { pendingLongerThan } from "./cluster.ts";
import { entryPath, route } from "../data/route.ts";
import { addedRemotely, keyOf, lists, mayWrite } from "../data/store.ts";
import { assigneeMark } from "./assignee.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { withLinks } from "./links.ts";
import "./rows.css";

export interface RowItem {
  e: Shown;
  depth?: number; // the subtask level; set only if the list is shown in manual order
  byTime?: boolean; // show the time instead of the day, which is in the heading
  withList?: boolean;
}

/** listTitle returns the display name of a list. */
export function listTitle(list: string): string {
  const [name, owner] = list.split("/").reverse();
  const title = lists().get(list)?.title ?? name;
  return owner ? `${title} (${owner})` : title;
}

/** defaultColour returns a colour from 1 to 8. It follows from the id of a list, which ends in a serial number. Older nodes send no id. */
function defaultColour(list: string): number {
  const id = lists().get(list)?.id;
  return ((id ? parseInt(id.slice(-1), 16) + 7 : [...list].reduce((sum, letter) => (6 * sum + letter.charCodeAt(0)) % 101, 0)) % 8) + 1;
}

/** listDot returns a dot in the colour of a list. */
export function listDot(list: () => string): HTMLElement {
  const node = h("i");
  effect(() => {
    node.className = `dot c${defaultColour(list())}`;
    node.style.setProperty("--c", lists().get(list())?.colour ?? "");
  });
  return node;
}

const icons = (e: Entry): string[] => [...(e.remind?.length ? ["bell"] : []), ...(e.repeat ? ["again"] : []), ...(e.notes ? ["note"] : [])];

/** checkbox returns a native checkbox that shows the priority until it is checked. When disabled, it still takes the focus for its row. */
export function checkbox(onchange: (event: Event) => void): { node: HTMLElement; update(e: Shown): void } {
  const entry = signal<Shown | undefined>(undefined);
  const isDisabled = (e = entry()) => e !== undefined && ((e.copy === "past" && belowVersion(3)) || !mayWrite(e.list));
  const onclick = (event: MouseEvent) => (event.detail > 1 || isDisabled()) && event.preventDefault(); // a double click ticks once
  const box = h("input", { type: "checkbox", onclick, "aria-disabled": () => isDisabled() && "true", onchange: (event) => (onchange(event), render()) });
  const face = h("b", { "aria-hidden": "true" });
  const render = () => {
    const e = entry() && withHold(entry()!);
    if (!e) return;
    box.checked = e.done;
    setProp(box, "aria-label", e.title);
    if (e.done !== (face.firstElementChild !== null) || !e.done) face.replaceChildren(e.done ? icon("tick") : e.priority ? String(e.priority) : "");
  };
  effect(render);
  return { node: h("span", { class: "tick" }, box, face), update: entry.set };
}

/** doneNote says who completed a to-do, and when. */
const doneNote = (e: Entry) => (e.done && e.completed ? [h("small", { class: "by" }, [e.completed_by, instantText(e.completed)].filter(Boolean).join(", "))] : []);

function makeRow(): Row<RowItem> {
  let current: RowItem;
  let renderedOn = ""; // the day of the last render; relative dates depend on it
  const time = h("time");
  const timed = signal<RowItem | undefined>(undefined);
  // The zone of the list or the device can change while the to-do stays the same.
  effect(() => {
    const item = timed();
    if (!item) return;
    const { day, time: at } = due(item.e);
    time.textContent = item.byTime ? timeText(at) : day && shortDay(day);
    time.className = !item.e.done && day !== "" && day < today() ? "late" : "";
  });
  const tick = checkbox(() => {
    toggleDone([current.e]);
    if (tick.node.querySelector(":focus-visible")) moveFocus(1);
  });
  const title = h("a", { "data-entry": "yes", tabindex: -1, dir: "auto" });
  const tags = h("em");
  const content = h("div", { class: "content" }, title, tags);
  const meta = h("div", { class: "meta" });
  const list = signal("");
  const assigned = signal<Entry | undefined>(undefined);
  const assignee = assigneeMark(assigned);
  const inList = [h("span", {}, () => listTitle(list())), listDot(list)];
  const node = h("li", {}, time, tick.node, content, meta, dragHandle(() => current.e));
  node.addEventListener("focusin", () => focusedKey.set(rowKey(current.e)));
  return {
    node,
    update(item) {
      const same = renderedOn === today() && current.e === item.e && current.depth === item.depth;
      current = item;
      if (same) return;
      renderedOn = today();
      const { e, depth = 0 } = item;
      timed.set(item);
      node.className = "row" + (e.priority ? ` p${Math.min(e.priority, 4)}` : "") + (depth ? ` in${depth}` : "") + (e.done ? " done" : "") + (item.depth === undefined ? "" : " ordered");
      node.dataset.key = rowKey(e);
      title.replaceChildren(...withLinks(e.title));
      title.href = e.id ? entryPath(e.list, e.id) : "/";
      tags.textContent = (e.tags ?? []).map((tag) => "#" + tag).join(" ");
      tick.update(e);
      list.set(e.list);
      assigned.set(e.assignee && !e.done ? e : undefined);
      meta.replaceChildren(...doneNote(e), ...(e.assignee ? [assignee] : []), ...icons(e).map(icon), ...(item.withList ? inList : []));
    },
  };
}

/** The rendered rows of a virtualized list. markRows depends on it, so that it runs again after scrolling. */
const renderedRows = signal<RowItem[]>([]);

const rowHeight = () => (innerWidth <= 700 ? 48 : 36);

/** reveal scrolls to a row of a list, by its index. */
function reveal(list: HTMLElement, scroller: HTMLElement, index: number): void {
  if (index < 0) return;
  if (list.classList.contains("long")) scroller.scrollTop = list.offsetTop + index * rowHeight() - scroller.clientHeight / 2;
  else list.children[index]?.scrollIntoView({ block: "nearest" });
}

/** For each list of rows, the function that scrolls to the row with a key, if the list has it. */
const revealers = new WeakMap<Element, (key: string) => void>();

/** rowList renders to-dos as rows. Long lists are virtualized. */
export function rowList(items: () => RowItem[], scroller: HTMLElement, label?: string): HTMLElement {
  const list = h("ul", { class: "list", "aria-label": label });
  const visible = virtualize(list, scroller, items, rowHeight);
  each(list, () => visible().rows.map((s) => (withHold(s.e) === s.e ? s : { ...s, e: withHold(s.e) })), (s) => rowKey(s.e), makeRow);
  const revealKey = (key?: string) => reveal(list, scroller, items().findIndex((s) => rowKey(s.e) === key));
  revealers.set(list, revealKey);
  let added = untrack(lastAdded);
  effect(() => {
    const covered = outage() && untrack(pendingKeys).has(added); // by the notice that has just appeared
    if (added === lastAdded() && !covered) return;
    added = lastAdded();
    queueMicrotask(() => revealKey(added));
  });
  effect(() => {
    const { rows, first, all } = visible();
    list.classList.toggle("long", all > rows.length);
    if (all === rows.length) return;
    renderedRows.set(rows);
    [...list.children].forEach((row, i) => (setProp(row, "aria-posinset", first + i + 1), setProp(row, "aria-setsize", all)));
  });
  return list;
}

/** markRows marks the rows that are selected, open, new, pending or in conflict. */
export function markRows(parent: HTMLElement): void {
  effect(() => {
    const { open } = route();
    screenEntries()();
    renderedRows();
    const selects = isSelecting();
    parent.classList.toggle("selecting", selects);
    const marked = { selected: selectedKeys(), pending: pendingLongerThan(1000) ? pendingKeys() : new Set<string>(), fresh: addedRemotely(), conflict: new Set(conflicts().flatMap((c) => c.edits!.map((e) => keyOf(e.list, e.id)))), lingering: recentlyDone() };
    const at = focusedKey();
    queueMicrotask(() => {
      for (const row of parent.querySelectorAll<HTMLElement>("li.row")) {
        const key = row.dataset.key;
        const title = row.querySelector("a");
        if (!key || !title) continue; // in the trash
        const link = title.pathname;
        setProp(title, "role", selects && "button");
        setProp(title, "aria-pressed", selects && String(marked.selected.has(key)));
        const stored = decodeURIComponent(link.slice("/list/".length));
        row.classList.toggle("on", selects ? marked.selected.has(key) : key === at);
        row.classList.toggle("open", open !== undefined && link === entryPath(open.list, open.id));
        const waiting = marked.conflict.has(stored) ? t.inConflict : marked.pending.has(key) || marked.pending.has(stored) ? t.pending : undefined;
        row.classList.toggle("pending", waiting !== undefined);
        setProp(row.querySelector(".content")!, "data-note", waiting ?? (marked.fresh.has(stored) ? t.addedElsewhere : undefined));
      }
    });
  });
}

/** moveFocus focuses the next or previous row, across sections. With extend, it also extends the selection. */
export function moveFocus(by: 1 | -1, extend = false): void {
  const all = screenEntries()();
  const from = all.findIndex((e) => rowKey(e) === focusedKey());
  const to = all[from < 0 ? (by > 0 ? 0 : all.length - 1) : from + by];
  if (!to) return;
  if (extend) selectedKeys.set(new Set([...selectedKeys(), ...(from < 0 ? [] : [rowKey(all[from])]), rowKey(to)]));
  focusRow(to);
}

export function focusRow(e: Entry): void {
  const find = () => document.querySelector<HTMLElement>(`li.row[data-key="${CSS.escape(rowKey(e))}"] input`);
  focusedKey.set(rowKey(e));
  const box = find();
  if (box) {
    box.focus({ preventScroll: true });
    box.closest("li")!.scrollIntoView({ block: "nearest" });
    return;
  }
  for (const list of document.querySelectorAll("ul.long")) revealers.get(list)!(rowKey(e)); // its row is not in the document yet
  requestAnimationFrame(() => requestAnimationFrame(() => find()?.focus()));
}

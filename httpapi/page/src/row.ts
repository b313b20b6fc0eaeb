// A to-do as a row of the ledger: left of the red line is when, right of it is what.

import { type Row, each, effect, h, icon, part, put, signal } from "./view.ts";
import { chosen, isSelecting, lingering, onScreen, several, toggleDone } from "./actions.ts";
import { clashes, rowOf, waits } from "./changes.ts";
import { clock, due, shortDay, today } from "./dates.ts";
import { dragHandle } from "./drag.ts";
import { lateBy } from "./group.ts";
import { entryPath, route } from "./route.ts";
import { fresh, keyOf, lists } from "./store.ts";
import { t } from "./words.ts";
import type { Entry } from "./types.ts";

export interface Shown {
  e: Entry;
  depth?: number; // only where a list is shown in its own order
  byTime?: boolean; // the day is clear from the heading, so the time stands on the left
  withList?: boolean;
}

/** titleOf is the name of a list for people. */
export function titleOf(list: string): string {
  const [name, owner] = list.split("/").reverse();
  const title = lists().get(list)?.title ?? name;
  return owner ? `${title} (${owner})` : title;
}

/** usualColour returns the colour of a list for which nobody chose one. These numbers give lists with common names different colours. */
const usualColour = (list: string) => ([...list].reduce((sum, letter) => (6 * sum + letter.charCodeAt(0)) % 101, 0) % 8) + 1;

/** dot is the colour of a list. */
export function dot(list: () => string): HTMLElement {
  const node = h("i");
  effect(() => {
    node.className = `dot c${usualColour(list())}`;
    node.style.setProperty("--c", lists().get(list())?.colour ?? "");
  });
  return node;
}

const icons = (e: Entry): string[] => [...(e.remind?.length ? ["bell"] : []), ...(e.repeat ? ["again"] : []), ...(e.notes ? ["note"] : [])];

/** tickBox is a real checkbox, which shows the priority until it is checked. */
export function tickBox(onchange: (event: Event) => void): { node: HTMLElement; update(e: Entry): void } {
  const box = h("input", { type: "checkbox", onchange });
  const face = h("b", { "aria-hidden": "true" });
  const node = h("span", { class: "tick" }, box, face);
  return {
    node,
    update(e) {
      box.checked = e.done;
      put(box, "aria-label", e.title);
      face.replaceChildren(e.done ? icon("tick") : e.priority ? String(e.priority) : "");
    },
  };
}

function makeRow(): Row<Shown> {
  let now: Shown;
  let drawn = ""; // on which day
  const time = h("time");
  const tick = tickBox(() => {
    toggleDone([now.e]);
    if (tick.node.querySelector(":focus-visible")) moveFocus(1);
  });
  const title = h("a", { "data-entry": "yes", tabindex: -1, dir: "auto" });
  const tags = h("em");
  const what = h("div", { class: "what" }, title, tags);
  const of = h("div", { class: "of" });
  const list = signal("");
  const inList = [h("span", {}, () => titleOf(list())), dot(list)];
  const node = h("li", {}, time, tick.node, what, of, dragHandle(() => now.e));
  node.addEventListener("focusin", () => chosen.set(rowOf(now.e)));
  return {
    node,
    update(shown) {
      const same = drawn === today() && now.e === shown.e && now.depth === shown.depth;
      now = shown;
      if (same) return;
      drawn = today();
      const { e, depth = 0 } = shown;
      const { day, time: at } = due(e);
      const late = !e.done && day !== "" && day < today();
      time.textContent = shown.byTime ? clock(at) : day && shortDay(day);
      time.className = late ? "late" : "";
      node.className = "row" + (e.priority ? ` p${Math.min(e.priority, 4)}` : "") + (depth ? ` in${depth}` : "") + (e.done ? " done" : "") + (shown.depth === undefined ? "" : " ordered");
      node.dataset.key = rowOf(e);
      title.textContent = e.title;
      title.href = e.id ? entryPath(e.list, e.id) : "/";
      tags.textContent = (e.tags ?? []).map((tag) => "#" + tag).join(" ");
      tick.update(e);
      list.set(e.list);
      of.replaceChildren(...icons(e).map(icon), ...(shown.withList ? inList : []));
    },
  };
}

/** The rows of a long list that were drawn last. Scrolling brings new ones, which need their marks. */
const scrolledTo = signal<Shown[]>([]);

const rowHeight = () => (innerWidth <= 700 ? 48 : 36);

/** rowList shows to-dos. Of a long list only the rows that can be seen are in the document. */
export function rowList(items: () => Shown[], scroller: HTMLElement, label?: string): HTMLElement {
  const list = h("ul", { class: "list", "aria-label": label });
  const seen = part(list, scroller, items, rowHeight);
  each(list, () => seen().rows, (s) => rowOf(s.e), makeRow);
  effect(() => {
    const { rows, first, all } = seen();
    list.classList.toggle("long", all > rows.length);
    if (all === rows.length) return;
    scrolledTo.set(rows);
    [...list.children].forEach((row, i) => (put(row, "aria-posinset", first + i + 1), put(row, "aria-setsize", all)));
  });
  return list;
}

/** markRows shows which rows are chosen, open, new, waiting or in conflict. */
export function markRows(parent: HTMLElement): void {
  effect(() => {
    const { open } = route();
    onScreen()();
    scrolledTo();
    const selects = isSelecting();
    parent.classList.toggle("selecting", selects);
    const marked = { several: several(), waits: lateBy(1000) ? waits() : new Set<string>(), fresh: fresh(), clash: new Set(clashes().flatMap((c) => c.edits!.map((e) => keyOf(e.list, e.id)))), lingering: lingering() };
    const at = chosen();
    queueMicrotask(() => {
      for (const row of parent.querySelectorAll<HTMLElement>("li.row")) {
        const key = row.dataset.key;
        const title = row.querySelector("a");
        if (!key || !title) continue; // in the trash
        const link = title.pathname;
        put(title, "role", selects && "button");
        put(title, "aria-pressed", selects && String(marked.several.has(key)));
        const stored = decodeURIComponent(link.slice("/list/".length));
        row.classList.toggle("on", selects ? marked.several.has(key) : key === at);
        row.classList.toggle("open", open !== undefined && link === entryPath(open.list, open.id));
        const waiting = marked.clash.has(stored) ? t.clashed : marked.waits.has(key) || marked.waits.has(stored) ? t.waits : undefined;
        row.classList.toggle("waits", waiting !== undefined);
        put(row.querySelector(".what")!, "data-note", waiting ?? (marked.fresh.has(stored) ? t.elsewhere : undefined));
      }
    });
  });
}

/** moveFocus goes to the next or the previous row, through all lists of the screen. */
export function moveFocus(by: 1 | -1, extend = false): void {
  const all = onScreen()();
  const from = all.findIndex((e) => rowOf(e) === chosen());
  const to = all[from < 0 ? (by > 0 ? 0 : all.length - 1) : from + by];
  if (!to) return;
  if (extend) several.set(new Set([...several(), ...(from < 0 ? [] : [rowOf(all[from])]), rowOf(to)]));
  focusRow(to, all);
}

export function focusRow(e: Entry, all = onScreen()()): void {
  const find = () => document.querySelector<HTMLElement>(`li.row[data-key="${CSS.escape(rowOf(e))}"] input`);
  chosen.set(rowOf(e));
  const box = find();
  if (box) {
    box.focus({ preventScroll: true });
    box.closest("li")!.scrollIntoView({ block: "nearest" });
    return;
  }
  const list = document.querySelector<HTMLElement>("ul.long"); // its row is not in the document yet
  if (!list) return;
  const scroller = list.closest(".rows")!;
  scroller.scrollTop = list.offsetTop + all.indexOf(e) * rowHeight() - scroller.clientHeight / 2;
  requestAnimationFrame(() => requestAnimationFrame(() => find()?.focus({ preventScroll: true })));
}

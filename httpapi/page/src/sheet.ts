// The parts that all screens share: heading, field, rows.

import { type Child, atEnd, computed, effect, h, icon, screen } from "./view.ts";
import { endSelection, isSelecting, lingering, onScreen, selecting } from "./actions.ts";
import { entries, place, rowOf } from "./changes.ts";
import { due } from "./dates.ts";
import { type Shown, rowList } from "./row.ts";
import { t } from "./words.ts";
import type { Entry } from "./types.ts";

export interface Sheet {
  title: () => string;
  note?: () => string;
  tabs?: { text: string; href: string; on: boolean }[];
  always?: boolean; // whether phones show the tabs, too
  more?: HTMLElement; // a button beside the tabs
  field?: HTMLElement;
  rows: HTMLElement; // the part that scrolls
  order: () => Entry[]; // what is in it, for keys
}

export const scroller = () => h("div", { class: "rows", tabindex: -1 });

export function makeSheet(sheet: Sheet): HTMLElement[] {
  const tabs = sheet.tabs?.map((tab) => h("a", { href: tab.href, "aria-current": tab.on ? "true" : undefined }, tab.text)) ?? [];
  const order = computed(sheet.order);
  onScreen.set(order);
  atEnd(() => (onScreen.set(() => []), endSelection()));
  const toggle = () => (isSelecting() ? endSelection() : selecting.set(true));
  const select = h("button", { class: "icon", "aria-label": t.select, title: t.select, "aria-pressed": () => String(isSelecting()), disabled: () => order().length < 2, onclick: toggle }, icon("select"));
  effect(() => void (document.title = `${sheet.title()} - todod`));
  return [
    h("header", {}, h("h1", { dir: "auto" }, sheet.title), h("p", {}, sheet.note ?? (() => "")), tabs.length ? h("nav", { class: sheet.always ? "always" : "" }, ...tabs) : undefined, h("div", { class: "tools" }, select, sheet.more)),
    ...(sheet.field ? [sheet.field] : []),
    sheet.rows,
  ];
}

/** shows reports whether an open to-do, or one that was just done, is on its screen. */
export const shows = (e: Entry) => !e.done || lingering().has(rowOf(e));

const text = (e: Entry) => `${due(e).day || "9999"} ${due(e).time || "99"}`;
/** byTime orders to-dos by day and time, those without a time last, and then as people ordered them. */
export const byTime = (a: Entry, b: Entry) => text(a).localeCompare(text(b)) || a.list.localeCompare(b.list) || place(a) - place(b);

/** section makes a heading with its to-dos. It is hidden while there are none. */
export function section(at: HTMLElement, title: string, items: () => Shown[], ...more: Child[]): HTMLElement {
  const list = rowList(items, at, title);
  return h("section", { hidden: () => items().length === 0 }, h("h2", {}, title, h("small", {}, () => items().length), ...more), list);
}

/** fold shows done to-dos after a click. */
export function fold(at: HTMLElement, label: (n: number) => string, count: () => number, items: () => Shown[], onopen = () => {}): HTMLElement {
  const box = h("details", { class: "more", hidden: () => count() === 0 }, h("summary", {}, () => label(count())), rowList(items, at));
  box.addEventListener("toggle", () => box.open && onopen());
  return box;
}

export const empty = (hidden: () => boolean, says: () => string) => h("p", { class: "empty", hidden }, says);

export const openEntries = computed(() => entries().filter((e) => !e.done));

/** swap keeps an element filled with what make returns, and makes it again only when the key changes. */
export function swap(node: HTMLElement, key: () => string, make: () => Node[]): void {
  let shown: string | undefined;
  let end = () => {};
  atEnd(() => end());
  effect(() => {
    const now = key();
    if (now === shown) return;
    shown = now;
    end();
    let nodes: Node[];
    [nodes, end] = screen(make);
    node.replaceChildren(...nodes);
  });
}

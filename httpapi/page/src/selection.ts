// Selecting several to-dos with a mouse or a finger, and the bar with what one can do to them.

import { h, icon } from "./view.ts";
import { chosen, endSelection, isSelecting, onScreen, picked, remove, several, toggleDone } from "./actions.ts";
import { rowOf } from "./changes.ts";
import { askWhen, chooseList } from "./palette.ts";
import { t } from "./words.ts";
import type { Entry } from "./types.ts";

export function toggleSelected(key: string): void {
  const now = new Set(several());
  if (!now.delete(key) && key) now.add(key);
  several.set(now);
}

function selectRange(from: string, to: string): void {
  const keys = onScreen()().map(rowOf);
  const [a, b] = [keys.indexOf(keys.includes(from) ? from : to), keys.indexOf(to)];
  several.set(new Set([...several(), ...keys.slice(Math.min(a, b), Math.max(a, b) + 1)]));
}

/** selectByClicks selects a row at a click with Ctrl, a range with Shift, and any clicked row while the person is selecting. */
export function selectByClicks(): void {
  let before = ""; // the row that had the focus before the click
  document.addEventListener("pointerdown", () => (before = chosen()), true);
  document.addEventListener("click", (event) => {
    const target = event.target as Element;
    const key = target.closest<HTMLElement>("li.row")?.dataset.key;
    if (!key || target.closest(".tick, .grip, .more") || !(isSelecting() || event.shiftKey || event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    if (event.shiftKey) selectRange(before, key);
    else toggleSelected(key);
    chosen.set(key);
  }, true);
}

export function selectionBar(): HTMLElement {
  const count = () => (several().size ? onScreen()().filter((e) => several().has(rowOf(e))).length : 0);
  const button = (symbol: string, text: string, act: (some: Entry[]) => void) =>
    h("button", { disabled: () => count() === 0, onclick: () => act(picked()) }, icon(symbol), text);
  const andEnd = (act: (some: Entry[]) => void) => (some: Entry[]) => (act(some), endSelection());
  return h(
    "div", { class: "selection", role: "group", "aria-label": t.select, hidden: () => !isSelecting() },
    h("span", { role: "status" }, () => t.selected(count())),
    button("tick", t.Done, andEnd(toggleDone)), button("today", t.when, askWhen), button("lists", t.list, chooseList), button("trash", t.Delete, andEnd(remove)),
    h("button", { onclick: endSelection }, icon("close"), t.Close),
  );
}

// Multiple selection by mouse or touch, and its action bar.

import { h, icon } from "../base/view.ts";
import { actionTargets, deleteEntries, endSelection, focusedKey, isSelecting, screenEntries, selectedKeys, toggleDone } from "../ui/actions.ts";
import { rowKey } from "../data/changes.ts";
import { chooseList, promptDate } from "./palette.ts";
import { mayWrite } from "../data/store.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";

export function toggleSelected(key: string): void {
  const keys = new Set(selectedKeys());
  if (!keys.delete(key) && key) keys.add(key);
  selectedKeys.set(keys);
}

function selectRange(from: string, to: string): void {
  const keys = screenEntries()().map(rowKey);
  const [a, b] = [keys.indexOf(keys.includes(from) ? from : to), keys.indexOf(to)];
  selectedKeys.set(new Set([...selectedKeys(), ...keys.slice(Math.min(a, b), Math.max(a, b) + 1)]));
}

/** selectByClicks handles Ctrl+click (toggle a row), Shift+click (select a range), and plain clicks in selection mode. */
export function selectByClicks(): void {
  let anchor = ""; // the row that had the focus before the click
  document.addEventListener("pointerdown", () => (anchor = focusedKey()), true);
  document.addEventListener("click", (event) => {
    const target = event.target as Element;
    const key = target.closest<HTMLElement>("li.row")?.dataset.key;
    if (!key || target.closest(".tick, .grip, .more") || !(isSelecting() || event.shiftKey || event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    if (event.shiftKey) selectRange(anchor, key);
    else toggleSelected(key);
    focusedKey.set(key);
  }, true);
}

export function selectionBar(): HTMLElement {
  const count = () => (selectedKeys().size ? screenEntries()().filter((e) => selectedKeys().has(rowKey(e))).length : 0);
  const button = (symbol: string, text: string, act: (todos: Entry[]) => void) =>
    h("button", { disabled: () => count() === 0 || !screenEntries()().some((e) => selectedKeys().has(rowKey(e)) && mayWrite(e.list)), onclick: () => act(actionTargets()) }, icon(symbol), text);
  const andEnd = (act: (todos: Entry[]) => void) => (todos: Entry[]) => (act(todos), endSelection());
  return h(
    "div", { class: "selection", role: "group", "aria-label": t.select, hidden: () => !isSelecting() },
    h("span", { role: "status" }, () => t.selected(count())),
    button("tick", t.Done, andEnd(toggleDone)), button("today", t.when, promptDate), button("lists", t.list, chooseList), button("trash", t.Delete, andEnd(deleteEntries)),
    h("button", { onclick: endSelection }, icon("close"), t.Close),
  );
}

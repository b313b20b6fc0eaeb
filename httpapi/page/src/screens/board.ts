// The parts of a list that its first render does not need: the styles of a board, dragging, and the keys.

import "./board.css";
import type { Entry } from "../base/types.ts";
import { flush, h } from "../base/view.ts";
import { rowKey } from "../data/changes.ts";
import { singleKeys } from "../data/single_keys.ts";
import { mayWrite } from "../data/store.ts";
import { actionTargets, focusedKey, keysReachToDos, setFields } from "../ui/actions.ts";
import { focusRow } from "../ui/row.ts";
import { editSections, type Sectioned, sectionTexts } from "../ui/sections.ts";
import { dragBetweenSections } from "./board_drag.ts";

/** shiftSection moves to-dos to the section before or after that of the first. A subtask moves with its top-level to-do. */
function shiftSection({ list, groups }: Sectioned, by: 1 | -1): void {
  const keys = new Set(actionTargets().map(rowKey));
  const moving = new Set<Entry>();
  let from = -1;
  groups().forEach((group, at) => {
    let top = group.items[0]?.e;
    for (const { e, depth } of group.items) {
      top = depth ? top : e;
      if (!keys.has(rowKey(e)) || e.list !== list) continue;
      moving.add(top);
      if (from < 0) from = at;
    }
  });
  const to = groups()[from + by];
  if (from < 0 || !to || !mayWrite(list)) return;
  const focused = focusedKey();
  setFields([...moving], { section: to.name });
  flush();
  const moved = groups().flatMap((group) => group.items);
  const item = moved.find(({ e }) => rowKey(e) === focused);
  if (item) focusRow(item.e);
}

/** focusColumn focuses the card at the same height in the next column that has cards. */
function focusColumn({ groups }: Sectioned, by: 1 | -1): void {
  const columns = groups()
    .map((group) => group.items)
    .filter((items) => items.length > 0);
  const indexes = columns.map((items) => items.findIndex(({ e }) => rowKey(e) === focusedKey()));
  const from = indexes.findIndex((index) => index >= 0);
  const to = columns[from < 0 ? 0 : from + by];
  if (to) focusRow(to[Math.min(indexes[from] ?? 0, to.length - 1)].e);
}

function actionFor(key: string, view: Sectioned): (() => void) | undefined {
  if (key.length === 1 && !(singleKeys() && keysReachToDos())) return undefined;
  if (key === "H" || key === "L") return () => shiftSection(view, key === "H" ? -1 : 1);
  if (view.board && (key === "h" || key === "ArrowLeft")) return () => focusColumn(view, -1);
  if (view.board && (key === "l" || key === "ArrowRight")) return () => focusColumn(view, 1);
  return undefined;
}

/** enhance adds dragging and keys to the sections of a list, and makes columns of them for a board. signal ends the keys. */
export function enhance(view: Sectioned, signal: AbortSignal): void {
  dragBetweenSections(view);
  if (view.board) {
    const add = h("button", { class: "new-section", onclick: () => editSections(view.list) }, sectionTexts.add);
    view.scroller.classList.add("board");
    if (mayWrite(view.list)) view.node.after(add);
  }
  const onKeyDown = (event: KeyboardEvent): void => {
    const busy = event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey || event.isComposing;
    const typing = (event.target as Element).matches("input:not([type=checkbox]), textarea, select");
    const act = busy || typing || document.querySelector("dialog[open]") ? undefined : actionFor(event.key, view);
    if (!act) return;
    event.preventDefault();
    act();
  };
  document.addEventListener("keydown", onKeyDown, { signal });
}

// Remembers where the last focused row stood when it left, so that the keyboard can go on from there.

import type { Entry } from "../base/types.ts";
import { rowKey } from "../data/changes.ts";
import { focusedKey, screenEntries } from "./actions.ts";

/** The row that left, and the rows on either side of it, nearest first. */
let left: { key?: string; above: HTMLElement[]; below: HTMLElement[] } | undefined;

/** notePlace remembers the neighbours of a row that is about to be removed. */
export function notePlace(row: HTMLElement): void {
  const all = [...document.querySelectorAll<HTMLElement>("main li.row")];
  const at = all.indexOf(row);
  left = { key: row.dataset.key, above: all.slice(0, at).reverse(), below: all.slice(at + 1) };
}

/** entryAtPlace returns the last focused to-do, or its neighbour if it has left the screen. by is the side to prefer. */
export function entryAtPlace(by: 1 | -1 = 1): Entry | undefined {
  const shown = new Map<string | undefined, Entry>(screenEntries()().map((e) => [rowKey(e), e]));
  if (shown.has(focusedKey()) || left?.key !== focusedKey()) return shown.get(focusedKey());

  const rows = by > 0 ? [...left.below, ...left.above] : [...left.above, ...left.below];
  return shown.get(rows.find((row) => row.isConnected && shown.has(row.dataset.key))?.dataset.key);
}

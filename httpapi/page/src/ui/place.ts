// Remembers where the last focused row stood when it left, so that the keyboard can go on from there.

import type { Entry } from "../base/types.ts";
import { rowKey } from "../data/changes.ts";
import { focusedKey, screenEntries } from "./actions.ts";

/** The row that left, and the rows on either side of it, nearest first. */
let left: { key?: string; above: HTMLElement[]; below: HTMLElement[] } | undefined;

/** Whether the arrows go on from that place even if the row now stands elsewhere, as after postponing it in a week. */
let isPinned = false;

/** pinPlace keeps the noted place for the arrows, until unpinPlace is called or another row leaves. */
export function pinPlace(): void {
  isPinned = true;
}

export function unpinPlace(): void {
  isPinned = false;
}

/** notePlace remembers the neighbours of a row that is about to be removed. */
export function notePlace(row: HTMLElement): void {
  if (isPinned && left?.key === row.dataset.key) return;

  unpinPlace();
  const all = [...document.querySelectorAll<HTMLElement>("main li.row")];
  const at = all.indexOf(row);
  left = { key: row.dataset.key, above: all.slice(0, at).reverse(), below: all.slice(at + 1) };
}

/** carryPlace follows a to-do whose row key has changed. The arrows still go on from the noted place. */
export function carryPlace(from: string, to: string): void {
  if (left?.key === from) left.key = to;
  if (focusedKey() === from) focusedKey.set(to);
}

/** formerNeighbour returns the nearest to-do that stood beside the last focused row. by is the side to prefer. */
function formerNeighbour(by: 1 | -1): Entry | undefined {
  if (left?.key !== focusedKey()) return undefined;

  const shown = new Map<string | undefined, Entry>(screenEntries()().map((e) => [rowKey(e), e]));
  const rows = by > 0 ? [...left.below, ...left.above] : [...left.above, ...left.below];
  return shown.get(rows.find((row) => row.isConnected && shown.has(row.dataset.key))?.dataset.key);
}

/** entryAtPlace returns the last focused to-do, or its neighbour if it has left the screen. by is the side to prefer. */
export const entryAtPlace = (by: 1 | -1 = 1): Entry | undefined =>
  screenEntries()().find((e) => rowKey(e) === focusedKey()) ?? formerNeighbour(by);

/** entryAtPin returns the to-do beside the pinned place, if there is one. */
export const entryAtPin = (by: 1 | -1): Entry | undefined => (isPinned ? formerNeighbour(by) : undefined);

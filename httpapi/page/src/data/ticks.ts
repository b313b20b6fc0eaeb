// The rules for ticks that have waited, as pure functions. A tick names the rev that the user saw. The node drops it if the to-do
// was completed, reopened or skipped after that.

import type { Entry, Fields, Item } from "../base/types.ts";
import { type Change, keyOf } from "./queue.ts";

/** A Toggle is a stored change of this browser that completed, reopened or skipped to-dos. */
export interface Toggle {
  at: string; // when the user made it
  rev: number;
  keys: string[]; // of the to-dos
}

/** isTick reports whether a patch only completes a to-do. */
export const isTick = (set: Fields = {}): boolean | undefined => set.done && Object.keys(set).length === 1;

/** isToggle reports whether a change completes, reopens or skips its to-dos. */
export const isToggle = (c: Change): boolean | undefined =>
  c.undoesToggle || c.edits?.some(({ op, set }) => op === "reopen" || op === "skip" || set?.done !== undefined);

/** toggleOf describes a stored change by its results. */
export const toggleOf = (c: Change, items: Item[], rev: number): Toggle => ({
  at: c.at,
  rev,
  keys: items.flatMap(({ entry: e }) => (e?.rev === rev ? keyOf(e.list, e.id) : [])),
});

/** afterToggle returns a change whose ticks have seen an earlier change of the user. If it has no such tick, that is c itself. */
export function afterToggle(c: Change, { rev, keys }: Toggle): Change {
  const edits = c.edits?.map((e) =>
    e.seen && e.seen < rev && keys.includes(keyOf(e.list, e.id)) ? { ...e, seen: rev } : e,
  );
  return edits?.some((e, i) => e !== c.edits?.[i]) ? { ...c, edits } : c;
}

/** droppedTicks returns the to-dos that a stored batch has left open, although it ticked them. */
export const droppedTicks = (c: Change, items: Item[], rev: number): Entry[] =>
  items.flatMap(({ entry: e }, i) => (c.edits?.[i]?.seen && e && !e.done && e.rev !== rev ? e : []));

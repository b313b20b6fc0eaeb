// The rules for ticks that have waited, as pure functions. A tick names the rev that the user saw. The node drops it if the to-do
// was completed, reopened or skipped after that.

import type { Entry, Fields, Item } from "../base/types.ts";
import type { Change } from "./queue.ts";

/** isTick reports whether a patch only completes a to-do. */
export const isTick = (set: Fields = {}): boolean | undefined => set.done && Object.keys(set).length === 1;

/** isToggle reports whether a change completes, reopens or skips its to-dos. */
export const isToggle = (c: Change): boolean | undefined =>
  c.undoesToggle || c.edits?.some(({ op, set }) => op === "reopen" || op === "skip" || set?.done !== undefined);

/** droppedTicks returns the to-dos that a stored batch has left open, although it ticked them. */
export const droppedTicks = (c: Change, items: Item[], rev: number): Entry[] =>
  items.flatMap(({ entry: e }, i) => (c.edits?.[i]?.seen && e && !e.done && e.rev !== rev ? e : []));

// The first days that the Repeat sheet gave to to-dos without a date. Only this browser knows that nobody chose them.

import { regularDate } from "../base/occurrences.ts";
import type { Entry } from "../base/types.ts";
import { draftKey, readDraft, writeDraft } from "./drafts.ts";

const keyOf = (e: Entry): string => draftKey("supplied", e);

/** setSuppliedDay remembers the supplied date of a to-do. Without a date, it forgets the earlier one. */
export function setSuppliedDay(e: Entry, date?: string): void {
  writeDraft(keyOf(e), date ? { text: date, base: e.completed } : undefined);
}

/** hasSuppliedDay reports whether a repeat still counts from its supplied date, and was not ticked since. */
export function hasSuppliedDay(e: Entry): boolean {
  const supplied = readDraft(keyOf(e));
  return supplied?.text === regularDate(e) && supplied.base === e.completed;
}

// The first days of repeats that nobody chose. Only this browser knows those that the Repeat sheet gave.

import { addDays, dayAt, due, today } from "../base/dates.ts";
import { isPostponed, regularDate } from "../base/occurrences.ts";
import { partOf } from "../base/repeat.ts";
import type { Entry } from "../base/types.ts";
import { draftKey, readDraft, writeDraft } from "./drafts.ts";

const keyOf = (e: Entry): string => draftKey("supplied", e);

/** setSuppliedDay remembers the supplied date of a to-do. Without a date, it forgets the earlier one. */
export function setSuppliedDay(e: Entry, date?: string): void {
  writeDraft(keyOf(e), date ? { text: date, base: e.completed, isHint: true } : undefined);
}

/** isNewYearly reports whether a yearly repeat was never ticked, and still has the day of its creation. */
function isNewYearly(e: Entry): boolean {
  if (partOf(e.repeat ?? "", "FREQ") !== "YEARLY" || e.completed || isPostponed(e)) return false;
  return due(e).day === (e.created ? dayAt(e.created) : today()); // it may still wait to be added
}

/** postpones reports whether a day is later than that of a to-do, and at most a week from today. */
const postpones = (e: Entry, day: string): boolean => day > due(e).day && day <= addDays(today(), 7);

/**
 * hasSuppliedDay reports whether a repeat still counts from its supplied date, and was not ticked since.
 * newDay is the day to which the user moves it. A postponement suggests that the day of its creation was meant.
 */
export function hasSuppliedDay(e: Entry, newDay: string = ""): boolean {
  if (isNewYearly(e) && !postpones(e, newDay)) return true; // a birthday is seldom on the day that Today gives it
  const supplied = readDraft(keyOf(e));
  return supplied?.text === regularDate(e) && supplied.base === e.completed;
}

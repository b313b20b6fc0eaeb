// The choice of the Repeat sheet, and how its controls change it. The day and the rule change together.

import { addDays, daysBetween, due, mondayOf } from "../base/dates.ts";
import { regularDate } from "../base/occurrences.ts";
import { clamped, codes, partOf, unclamped } from "../base/repeat.ts";
import type { Entry } from "../base/types.ts";
import { hasSuppliedDay } from "../data/supplied_days.ts";
import { changeOf } from "../ui/schedule.ts";
import { type Rule, readRepeat, type When, withRule } from "../ui/when_words.ts";

/** A Repeat is a rule with its first day. */
export interface Repeat extends When {
  rule: Rule;
  earliest?: Pick<When, "day" | "isSupplied">; // the day from which buttons have moved it on to one of its weekdays
}

const weekdayOf = (day: string): number => daysBetween(mondayOf(day), day); // Monday is 0

/** firstRepeat returns the choice with which the sheet opens. */
export function firstRepeat(e: Entry): Repeat {
  const rule = { repeat: e.repeat || "FREQ=WEEKLY", repeat_from: e.repeat_from ?? "" };
  return { ...withRule(due(e), rule), rule, isSupplied: !e.date || hasSuppliedDay(e) };
}

/** withRepeat returns a choice with another RRULE. If that names no weekday, the first day is the earliest again. */
export function withRepeat(when: Repeat, repeat: string): Repeat {
  const rule = { ...when.rule, repeat };
  if (!when.earliest || partOf(repeat, "BYDAY")) return { ...when, rule };
  return { ...when, ...when.earliest, rule, earliest: undefined, namesDays: false };
}

/** withMonthEnd returns a choice whose rule skips no short month. */
export function withMonthEnd(e: Entry, when: Repeat): Repeat {
  const date = changeOf(e, when).date ?? e.date ?? ""; // in the to-do's zone
  const repeat = (when.rule.repeat_from ? unclamped : clamped)(when.rule.repeat, date);
  return { ...when, rule: { ...when.rule, repeat }, isVerbatim: false };
}

/** weekdaysOf returns the user's weekdays of a weekly rule. Without named days that is its first day, if somebody chose it. */
export function weekdaysOf(e: Entry, { rule, day, namesDays, isSupplied }: Repeat): number[] {
  if (partOf(rule.repeat, "FREQ") !== "WEEKLY") return [];
  const named = partOf(rule.repeat, "BYDAY");
  const keepsRhythm = rule.repeat === e.repeat && day === due(e).day;
  const postponedBy = keepsRhythm ? daysBetween(regularDate(e), e.date ?? "") : 0;
  if (!named) return isSupplied || rule.repeat_from ? [] : [weekdayOf(addDays(day, -postponedBy))];
  const ahead = namesDays || !e.date ? 0 : daysBetween(e.date, due(e).day); // a stored rule names days of the to-do's zone
  return named.split(",").map((code) => (codes.indexOf(code) + ahead + 7) % 7);
}

/** withWeekdayToggled adds a day to a weekly rule, or removes it. The to-do moves on to the first day that the rule names. */
export function withWeekdayToggled(e: Entry, when: Repeat, weekday: number): Repeat {
  const before = weekdaysOf(e, when);
  const days = before.includes(weekday) ? before.filter((one) => one !== weekday) : [...before, weekday].sort();
  const plain = when.rule.repeat.replace(/;BYDAY=[^;]*/, "");
  if (days.length === 0) return withRepeat(when, plain);
  const earliest = when.earliest ?? { day: when.day, isSupplied: when.isSupplied };
  const wait = Math.min(...days.map((one) => (one - weekdayOf(earliest.day) + 7) % 7));
  const named = withRepeat(when, `${plain};BYDAY=${days.map((one) => codes[one])}`);
  return { ...named, day: addDays(earliest.day, wait), earliest, namesDays: true, isSupplied: false };
}

/** readAfter returns the choice that a text makes of an earlier one. It throws a sentence. */
export async function readAfter(e: Entry, before: Repeat, text: string): Promise<Repeat> {
  const { day, isSupplied } = before.earliest ?? before;
  const start = { day: isSupplied ? due(e).day : day, time: before.time, isSupplied };
  const when = await readRepeat(text, start, before.rule.repeat_from);
  return { remind: before.remind, isRemindTyped: before.isRemindTyped, ...when } as Repeat;
}

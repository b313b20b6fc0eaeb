// The to-dos of each day of a week or a month, and the width from which they stand side by side.

import { addDays, due, today } from "../base/dates.ts";
import type { Entry } from "../base/types.ts";
import { computed, effect, onCleanup, type Signal, signal } from "../base/view.ts";
import { laterDates, shownDays } from "../data/later_dates.ts";
import { byDay } from "../data/listed.ts";

const roomy = matchMedia("(min-width: 57em) and (min-width: 701px)"); // an em follows the browser's text size

/** Whether the window has room for seven columns of titles. */
export const isWide: Signal<boolean> = signal(roomy.matches);
roomy.addEventListener("change", () => isWide.set(roomy.matches));

export const daysFrom = (first: string, length: number): string[] =>
  Array.from({ length }, (_, i) => addDays(first, i));

/** laterRows returns a row for each later date of a repeat. */
function laterRows(e: Entry): Entry[] {
  const assignee = e.rotation ? undefined : e.assignee; // whose turn it will be is open
  return laterDates(e).map(({ date, time, tz }) => ({ ...e, date, time, tz, due: undefined, done: false, assignee }));
}

/** The later dates of repeats, by day. One that was just ticked counts, so that its later rows stay in place. */
const later = computed(() => {
  const listed = [...byDay().values()].flat();
  const fixed = listed.filter((e) => e.repeat && e.repeat_from !== "done" && (!e.done || e.copy === "held"));
  return Map.groupBy(fixed.flatMap(laterRows), (e) => due(e).day);
});

/** dueOn returns the to-dos that are due on a day. Up to today, it leaves out those that have not started. */
export const dueOn = (day: string): Entry[] =>
  (byDay().get(day) ?? []).filter((e) => day > today() || !e.start || e.start <= today());

/** laterOn returns the later dates of repeats on a day. */
export const laterOn = (day: string): Entry[] => (day > today() ? (later().get(day) ?? []) : []);

/** needLaterDates keeps the later dates of some days at hand, as long as their screen is shown. */
export function needLaterDates(days: () => string[]): void {
  effect(() => shownDays.set({ from: days()[0], to: days().at(-1) ?? "" }));
  onCleanup(() => shownDays.set(undefined));
}

// The to-dos of each day of a week or a month, and the width from which they stand side by side.

import { addDays, daysBetween, due, today } from "../base/dates.ts";
import { regularDate, repeatsOn } from "../base/occurrences.ts";
import type { Entry } from "../base/types.ts";
import { computed, type Signal, signal } from "../base/view.ts";
import { byDay } from "../data/listed.ts";

const roomy = matchMedia("(min-width: 57em) and (min-width: 701px)"); // an em follows the browser's text size

/** Whether the window has room for seven columns of titles. */
export const isWide: Signal<boolean> = signal(roomy.matches);
roomy.addEventListener("change", () => isWide.set(roomy.matches));

export const daysFrom = (first: string, length: number): string[] =>
  Array.from({ length }, (_, i) => addDays(first, i));

/** The repeats whose later dates are known. One that was just ticked counts, so that its later rows stay in place. */
const repeating = computed(() =>
  [...byDay().values()]
    .flat()
    .filter((e) => e.repeat && e.repeat_from !== "done" && (!e.done || e.copy === "held"))
    .map((e) => {
      const first = due(e).day;
      return { e, first, fits: repeatsOn(e.repeat ?? "", regularDate(e)), shift: daysBetween(first, e.date ?? "") };
    }),
);

/** dueOn returns the to-dos that are due on a day. Up to today, it leaves out those that have not started. */
export const dueOn = (day: string): Entry[] =>
  (byDay().get(day) ?? []).filter((e) => day > today() || !e.start || e.start <= today());

/** laterOn returns the later dates of repeats on a day. A repeat counts in its own zone, whose date may differ. */
export function laterOn(day: string): Entry[] {
  if (day <= today()) return [];
  return repeating().flatMap(({ e, first, fits, shift }) => {
    const date = shift ? addDays(day, shift) : day;
    if (day <= first || !fits(date)) return [];
    const assignee = e.rotation ? undefined : e.assignee; // whose turn it will be is open
    return { ...e, date, due: undefined, done: false, assignee };
  });
}

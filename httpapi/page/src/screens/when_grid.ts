// Four weeks of days to choose from, by finger or with the arrow keys.

import { addDays, dateText, dayNumber, daysBetween, longDay, today, weekday, weekStart } from "../base/dates.ts";
import { language } from "../base/locale.ts";
import { effect, flush, h, icon, type Signal, signal, untrack } from "../base/view.ts";
import { byDay } from "../data/listed.ts";
import { isMineOrNobodys } from "../data/people.ts";

const words = TEXTS("when");

const shownDays = 28;
const steps: Record<string, number> = {
  ArrowLeft: -1,
  ArrowRight: 1,
  ArrowUp: -7,
  ArrowDown: 7,
  PageUp: -shownDays,
  PageDown: shownDays,
};

/** monthsText is "January and February", with the year if they are far from today. */
export function monthsText(first: string, last: string): string {
  const isFar = Math.abs(daysBetween(today(), first)) > 180;
  const name = (day: string, withYear: boolean): string =>
    dateText(day, { month: "long", ...(withYear && isFar && { year: "numeric" }) });
  if (first.slice(0, 7) === last.slice(0, 7)) return name(last, true);
  return new Intl.ListFormat(language).format([name(first, first.slice(0, 4) !== last.slice(0, 4)), name(last, true)]);
}

/** isBusy reports whether the user has something due on a day. */
const isBusy = (day: string): boolean => (byDay().get(day) ?? []).some((e) => !e.done && isMineOrNobodys(e));

/** dayGrid returns the heading and the days. It begins with the week of the chosen day, and follows that day. */
export function dayGrid(chosen: Signal<string>): HTMLElement[] {
  const first = signal(weekStart(chosen()));
  const last = (): string => addDays(first(), shownDays - 1);
  const isShown = (day: string): boolean => day >= first() && day <= last();
  effect(() => {
    const day = chosen();
    if (!untrack(() => isShown(day))) first.set(weekStart(day));
  });
  const cell = (i: number): HTMLElement => {
    const day = (): string => addDays(first(), i);
    const props = {
      class: () => (day() < today() ? "past" : "") + (isBusy(day()) ? " busy" : ""),
      tabindex: () => ((isShown(chosen()) ? day() === chosen() : i === 0) ? 0 : -1),
      "data-day": day,
      "data-month": () => dayNumber(day()) === 1 && dateText(day(), { month: "short" }),
      "aria-label": () => (isBusy(day()) ? words.busy(longDay(day())) : longDay(day())),
      "aria-pressed": () => String(day() === chosen()),
      "aria-current": () => day() === today() && "date",
      onclick: () => chosen.set(day()),
    };
    return h("button", props, () => dayNumber(day()));
  };
  const onkeydown = (event: KeyboardEvent): void => {
    const from = (event.target as HTMLElement).dataset.day;
    if (!from || !steps[event.key]) return;
    event.preventDefault();
    const to = addDays(from, steps[event.key]);
    if (!isShown(to))
      first.set(addDays(first(), Math.sign(steps[event.key]) * Math.max(7, Math.abs(steps[event.key]))));
    chosen.set(to);
    flush();
    grid.querySelector<HTMLElement>(`[data-day="${to}"]`)?.focus();
  };
  const grid = h(
    "div",
    { class: "when-days", role: "group", "aria-label": words.days, onkeydown },
    ...Array.from({ length: 7 }, (_, i) => h("small", { "aria-hidden": "true" }, weekday(addDays(first(), i)))),
    ...Array.from({ length: shownDays }, (_, i) => cell(i)),
  );
  const turn = (label: string, name: string, by: number): HTMLElement =>
    h("button", { class: "icon", "aria-label": label, onclick: () => first.set(addDays(first(), by)) }, icon(name));
  const months = h("b", { class: "grow", "aria-live": "polite" }, () => monthsText(first(), last()));
  const turns = [turn(words.earlier, "left", -shownDays), turn(words.later, "right", shownDays)];
  return [h("div", { class: "when-months" }, months, ...turns), grid];
}

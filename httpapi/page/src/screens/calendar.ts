// A week as seven days of rows, and a month as a small grid above the rows of one day.

import "./calendar.css";
import { addDays, dayNumber, daysBetween, due, longDay, monthName, today, weekday, weekStart } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import { regularDate, repeatsOn } from "../base/occurrences.ts";
import type { Entry } from "../base/types.ts";
import { computed, each, h, icon, type Signal, signal, stable } from "../base/view.ts";
import { byDay, byTime } from "../data/listed.ts";
import { listDot, type RowItem, rowList } from "../ui/row.ts";
import { renderKeyed } from "../ui/screen.ts";
import { monthsText } from "./when_grid.ts";

/** A Calendar is the content of a week or a month. */
export interface Calendar {
  nodes: HTMLElement[];
  order(): Entry[]; // the to-dos that have a box
}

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

const dueOn = (day: string): Entry[] =>
  (byDay().get(day) ?? []).filter((e) => day > today() || !e.start || e.start <= today());

/** laterOn returns the later dates of repeats on a day. A repeat counts in its own zone, whose date may differ. */
function laterOn(day: string): Entry[] {
  if (day <= today()) return [];
  return repeating().flatMap(({ e, first, fits, shift }) => {
    const date = shift ? addDays(day, shift) : day;
    if (day <= first || !fits(date)) return [];
    const assignee = e.rotation ? undefined : e.assignee; // whose turn it will be is open
    return { ...e, date, due: undefined, done: false, assignee };
  });
}

/** daySection returns the heading and the rows of a day. Unlike other sections, it is shown while it is empty. */
function daySection(scroller: HTMLElement, day: string): HTMLElement {
  const items = computed((): RowItem[] => {
    const later = new Set(laterOn(day));
    return byTime([...dueOn(day), ...later]).map((e) => ({ e, withList: true, byTime: true, later: later.has(e) }));
  });
  const kind = (): string => (day === today() ? "now" : items().length ? "" : "free");
  const heading = h("h2", {}, () => longDay(day));
  return h("section", { class: kind }, heading, rowList(items, scroller, longDay(day)));
}

const maxDots = 4;

/** dots stands for the open to-dos of a day. Digits would read as dates. */
function dots(todos: Entry[]): HTMLElement[] {
  const all = todos.slice(0, todos.length > maxDots ? maxDots - 1 : maxDots).map((e) => listDot(() => e.list));
  const props = { class: "day-dots", role: "img", "aria-label": t.toDo(todos.length) };
  return todos.length ? [h("span", props, ...all, todos.length > maxDots && icon("plus"))] : [];
}

/** dayButton returns the cell of a month that chooses a day. */
function dayButton(day: string, month: string, chosen: Signal<string>): HTMLElement {
  const open = computed(() => [...dueOn(day).filter((e) => !e.done), ...laterOn(day)]);
  const marks = h("span");
  const listsOf = (): string => JSON.stringify(open().map((e) => e.list));
  renderKeyed(marks, listsOf, () => dots(open()));
  const props = {
    class: () => (day === today() ? "now" : day.startsWith(month) ? "" : "other"),
    "aria-label": () => (open().length ? `${longDay(day)}, ${t.toDo(open().length)}` : longDay(day)),
    "aria-pressed": () => String(day === chosen()),
    onclick: () => chosen.set(day),
  };
  return h("button", props, h("time", { datetime: day }, dayNumber(day)), marks);
}

const daysFrom = (first: string, length: number): string[] => Array.from({ length }, (_, i) => addDays(first, i));

/** monthCells returns the names of the weekdays, and the days of all weeks that a month touches. */
function monthCells(month: string, chosen: Signal<string>): HTMLElement[] {
  const first = weekStart(`${month}-01`);
  const weeks = [4, 5].find((n) => !addDays(first, 7 * n).startsWith(month)) ?? 6;
  return [
    ...daysFrom(first, 7).map((day) => h("small", { "aria-hidden": "true" }, weekday(day))),
    ...daysFrom(first, 7 * weeks).map((day) => dayButton(day, month, chosen)),
  ];
}

/** pager returns a heading and the buttons that turn the page. They call turn with -1, 0 for today, or 1. */
function pager(title: () => string, turn: (by: number) => void): HTMLElement {
  const nav = h(
    "nav",
    {},
    h("button", { class: "icon", onclick: () => turn(-1), "aria-label": t.earlier }, icon("left")),
    h("button", { class: "link", onclick: () => turn(0) }, t.Today),
    h("button", { class: "icon", onclick: () => turn(1), "aria-label": t.later }, icon("right")),
  );
  const heading = h("h2", {}, title);
  return h("div", { class: "turn" }, heading, nav);
}

function withDays(scroller: HTMLElement, above: HTMLElement[], days: () => string[]): Calendar {
  const list = h("div");
  each(list, days, String, (day) => ({ node: daySection(scroller, day), update() {} }));
  return { nodes: [...above, list], order: () => days().flatMap((day) => byTime(dueOn(day))) };
}

/** week shows seven days from the chosen one. Choosing "" follows today. */
export function week(scroller: HTMLElement, chosen: Signal<string>): Calendar {
  const turn = (by: number): void => chosen.set(by ? addDays(chosen(), 7 * by) : "");
  const title = (): string => {
    const [first, last] = [chosen(), addDays(chosen(), 6)];
    return last.startsWith(first.slice(0, 7)) ? monthName(first) : monthsText(first, last);
  };
  return withDays(scroller, [pager(title, turn)], () => daysFrom(chosen(), 7));
}

/** month shows the rows of the chosen day. Choosing a day of a neighbouring month leaves the grid in place. */
export function month(scroller: HTMLElement, chosen: Signal<string>): Calendar {
  const turned = signal("");
  const shown = stable(() => turned() || today().slice(0, 7));
  const turn = (by: number): void => {
    const to = addDays(`${shown()}-15`, 30 * by).slice(0, 7);
    const isNow = by === 0 || today().startsWith(to);
    turned.set(isNow ? "" : to);
    chosen.set(isNow ? "" : `${to}-01`);
  };
  const grid = h("div", { class: "month-grid" });
  renderKeyed(grid, shown, () => monthCells(shown(), chosen));
  return withDays(scroller, [pager(() => monthName(`${shown()}-01`), turn), grid], () => [chosen()]);
}

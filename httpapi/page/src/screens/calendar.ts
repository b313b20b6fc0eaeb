// A week as seven days of rows, and a month as a grid above the rows of one day.

import "./calendar.css";
import { addDays, dayNumber, longDay, monthName, today, weekday } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { computed, each, effect, flush, h, icon, type Signal, signal, stable } from "../base/view.ts";
import { byTime } from "../data/listed.ts";
import { type RowItem, rowList } from "../ui/row.ts";
import { daysFrom, dueOn, isWide, laterOn } from "./calendar_days.ts";
import { dragBetweenDays } from "./calendar_drag.ts";
import { monthGrid } from "./month_grid.ts";
import { monthsText } from "./when_grid.ts";

/** A Calendar is the content of a week or a month. */
export interface Calendar {
  nodes: HTMLElement[];
  order(): Entry[]; // the to-dos that have a box
}

/** dayHeading returns "Thursday, 17 December", or "Thu 17" above a column. */
function dayHeading(day: string, isColumn: () => boolean): HTMLElement {
  const name = (): string => (isColumn() ? `${weekday(day)} ` : longDay(day));
  const number = h("b", { hidden: () => !isColumn() }, () => (isColumn() ? dayNumber(day) : ""));
  return h("h2", { "aria-label": () => longDay(day) }, name, number);
}

/** daySection returns the heading and the rows of a day. Unlike other sections, it is shown while it is empty. */
function daySection(scroller: HTMLElement, day: string, isColumn: () => boolean): HTMLElement {
  const items = computed((): RowItem[] => {
    const later = new Set(byTime(laterOn(day)));
    const all = isWide() ? [...byTime(dueOn(day)), ...later] : byTime([...dueOn(day), ...later]);
    return all.map((e) => ({ e, withList: true, byTime: true, later: later.has(e) }));
  });
  const section = h("section", { "data-day": day }, dayHeading(day, isColumn), rowList(items, scroller, longDay(day)));
  effect(() => {
    section.classList.toggle("now", day === today());
    section.classList.toggle("free", items().length === 0);
  });
  return section;
}

/** dayList returns the sections of some days. */
function dayList(scroller: HTMLElement, days: () => string[], inColumns: () => boolean): HTMLElement {
  const list = h("div", { class: () => (inColumns() ? "columns" : "day-list") });
  each(list, days, String, (day) => ({ node: daySection(scroller, day, inColumns), update() {} }));
  return list;
}

/** pager returns a heading and the buttons that turn the page. They call turn with -1, 0 for today, or 1. */
function pager(title: () => string, turn: (by: number) => void): HTMLElement {
  const nav = h(
    "nav",
    { "aria-label": title },
    h("button", { class: "icon", onclick: () => turn(-1), "aria-label": t.earlier }, icon("left")),
    h("button", { class: "link", onclick: () => turn(0) }, t.Today),
    h("button", { class: "icon", onclick: () => turn(1), "aria-label": t.later }, icon("right")),
  );
  const heading = h("h2", {}, title);
  return h("div", { class: "turn" }, heading, nav);
}

/** calendarOf puts the parts of a week or a month together. days are the days that have rows. */
function calendarOf(scroller: HTMLElement, parts: HTMLElement[], days: () => string[]): Calendar {
  const node = h("div", { class: "calendar" }, ...parts);
  effect(() => scroller.classList.toggle("spread", isWide()));
  dragBetweenDays(node, scroller);
  return { nodes: [node], order: () => days().flatMap((day) => byTime(dueOn(day))) };
}

/** week shows seven days from the chosen one. Choosing "" follows today. */
export function week(scroller: HTMLElement, chosen: Signal<string>): Calendar {
  const turn = (by: number): void => chosen.set(by ? addDays(chosen(), 7 * by) : "");
  const title = (): string => {
    const [first, last] = [chosen(), addDays(chosen(), 6)];
    return last.startsWith(first.slice(0, 7)) ? monthName(first) : monthsText(first, last);
  };
  const days = (): string[] => daysFrom(chosen(), 7);
  return calendarOf(scroller, [pager(title, turn), dayList(scroller, days, isWide)], days);
}

/** month shows the rows of the chosen day. Choosing a day of a neighbouring month leaves the grid in place. */
export function month(scroller: HTMLElement, chosen: Signal<string>): Calendar {
  const turned = signal("");
  const shownMonth = stable(() => turned() || today().slice(0, 7));
  const shown = Object.assign(() => shownMonth(), { set: turned.set });
  const turn = (by: number): void => {
    const to = addDays(`${shown()}-15`, 30 * by).slice(0, 7);
    const isNow = by === 0 || today().startsWith(to);
    turned.set(isNow ? "" : to);
    chosen.set(isNow ? "" : `${to}-01`);
  };
  const days = (): string[] => [chosen()];
  const list = dayList(scroller, days, () => false);
  const showChosen = (): void => {
    flush();
    list.scrollIntoView({ block: "nearest" });
  };
  const grid = monthGrid({ shown, chosen, showChosen });
  return calendarOf(scroller, [pager(() => monthName(`${shown()}-01`), turn), grid, list], days);
}

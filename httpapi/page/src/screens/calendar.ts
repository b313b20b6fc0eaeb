// A week as seven days of rows, and a month as a grid above the rows of one day.

import "./calendar.css";
import { addDays, dayNumber, due, longDay, monthName, today, weekday } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { computed, each, effect, flush, h, icon, type Signal, setProp, signal, stable } from "../base/view.ts";
import { byTime, dueByToday } from "../data/listed.ts";
import { backgroundPath, entryPath, navigate, route } from "../data/route.ts";
import { type RowItem, rowList } from "../ui/row.ts";
import { fold } from "../ui/screen.ts";
import { daysFrom, dueOn, isWide, laterOn, needLaterDates } from "./calendar_days.ts";
import { dragBetweenDays } from "./calendar_drag.ts";
import { monthGrid } from "./month_grid.ts";
import { monthsText } from "./when_grid.ts";

/** A Calendar is the content of a week or a month. */
export interface Calendar {
  nodes: HTMLElement[];
  order(): Entry[]; // the to-dos that have a box
}

/** A Head returns the parts above the rows of a day. */
type Head = (day: string) => HTMLElement[];

const maxUnfolded = 3; // overdue to-dos

/** weekHeading returns "Thursday, 17 December", or "Thu 17" above a column. It chooses the day of the add field. */
function weekHeading(day: string, chosen: Signal<string>): HTMLElement {
  const name = (): string => (isWide() ? `${weekday(day)} ` : longDay(day));
  const number = h("b", { hidden: () => !isWide() }, () => (isWide() ? dayNumber(day) : ""));
  const onkeydown = (event: KeyboardEvent): void => {
    const by = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (!by || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    const next = document.querySelector<HTMLElement>(`[data-day="${addDays(day, by)}"] h2 button`);
    next?.focus();
    next?.click();
  };
  const props = { "aria-pressed": () => String(day === chosen()), onkeydown };
  return h("h2", { "aria-label": () => longDay(day) }, h("button", props, name, number));
}

/** overdueRows returns the first overdue to-dos, and a fold with the others. */
function overdueRows(scroller: HTMLElement, overdue: () => Entry[], open: Signal<boolean>): HTMLElement[] {
  const items = computed((): RowItem[] => overdue().map((e) => ({ e, withList: true })));
  const folded = computed(() => items().slice(maxUnfolded));
  const first = rowList(() => items().slice(0, maxUnfolded), scroller, t.Overdue);
  effect(() => setProp(first, "hidden", items().length === 0));
  return [first, fold(scroller, { label: t.andMore, count: () => folded().length, items: folded, open })];
}

/** daySection returns the head and the rows of a day. Unlike other sections, it is shown while it is empty. */
function daySection(scroller: HTMLElement, day: string, head: Head): HTMLElement {
  const items = computed((): RowItem[] => {
    const later = new Set(byTime(laterOn(day)));
    const all = isWide() ? [...byTime(dueOn(day)), ...later] : byTime([...dueOn(day), ...later]);
    return all.map((e) => ({ e, withList: true, byTime: true, later: later.has(e) }));
  });
  const props = { class: day === today() && "now", "data-day": day };
  const section = h("section", props, ...head(day), rowList(items, scroller, longDay(day)));
  effect(() => section.classList.toggle("free", items().length === 0));
  return section;
}

/** dayList returns the sections of some days. That of today differs, so midnight renders it again. */
function dayList(scroller: HTMLElement, days: () => string[], head: Head, inColumns?: () => boolean): HTMLElement {
  const list = h("div", { class: () => (inColumns?.() ? "columns" : "day-list") });
  const keyed = (): [day: string, isToday: boolean][] => days().map((day) => [day, day === today()]);
  each(list, keyed, String, ([day]) => ({ node: daySection(scroller, day, head), update() {} }));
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

/** chooseByClicks lets a click beside the to-dos of a day choose that day. After a mouse click, typing goes to the add field. */
function chooseByClicks(calendar: HTMLElement, chosen: Signal<string>): void {
  let isMouse = false; // Safari's click does not tell a finger from a mouse
  calendar.addEventListener("pointerdown", (event) => {
    isMouse = event.pointerType === "mouse";
  });
  calendar.addEventListener("click", (event) => {
    const target = event.target as Element;
    const day = target.closest<HTMLElement>("[data-day]")?.dataset.day;
    if (!day || target.closest("li.row, a, summary")) return;

    chosen.set(day);
    const isKey = event.detail === 0;
    if (isMouse && !isKey) document.querySelector<HTMLElement>("main .add .draft")?.focus();
  });
}

/** calendarOf puts the parts of a week or a month together. */
function calendarOf(
  scroller: HTMLElement,
  chosen: Signal<string>,
  parts: HTMLElement[],
  order: Calendar["order"],
): Calendar {
  const node = h("div", { class: "calendar" }, ...parts);
  chooseByClicks(node, chosen);
  effect(() => scroller.classList.toggle("spread", isWide()));
  dragBetweenDays(node, scroller);
  return { nodes: [node], order };
}

/** firstDayInAddress returns the first day of the page to which the user has turned, or "". The address keeps it. */
function firstDayInAddress(): Signal<string> {
  const first = stable(() => {
    const day = route().query.get("from") ?? "";
    const isDay = /^[12]\d{3}-\d\d-\d\d$/.test(day) && addDays(day, 0) === day;
    return isDay ? day : "";
  });
  const set = (day: string): void => {
    const url = new URL(backgroundPath(), location.origin);
    if (day) url.searchParams.set("from", day);
    else url.searchParams.delete("from");
    const path = url.pathname + url.search;
    const { open } = route();
    if (open) navigate(entryPath(open.list, open.id), { under: path, replace: true });
    else navigate(path, { replace: true });
    flush();
  };
  return Object.assign(() => first(), { set });
}

/** week shows seven days, at first from today. One of them is chosen. Choosing "" follows today. */
export function week(scroller: HTMLElement, chosen: Signal<string>): Calendar {
  const turned = firstDayInAddress();
  effect(() => chosen.set(turned()));
  const first = (): string => turned() || today();
  const days = (): string[] => daysFrom(first(), 7);
  needLaterDates(days);
  const turn = (by: number): void => {
    turned.set(by ? addDays(first(), 7 * by) : "");
    chosen.set(turned());
  };
  effect(() => {
    if (chosen() < first()) chosen.set(""); // midnight has taken the chosen day out of view
  });
  const title = (): string => {
    const last = addDays(first(), 6);
    return last.startsWith(first().slice(0, 7)) ? monthName(first()) : monthsText(first(), last);
  };

  const overdue = computed(() => byTime(dueByToday().filter((e) => due(e).day < first())));
  const isUnfolded = signal(false);
  const head: Head = (day) => [
    weekHeading(day, chosen),
    ...(day === today() ? overdueRows(scroller, overdue, isUnfolded) : []),
  ];
  const shownOverdue = (): Entry[] => (isUnfolded() ? overdue() : overdue().slice(0, maxUnfolded));
  const shownOn = (day: string): Entry[] => [...(day === today() ? shownOverdue() : []), ...byTime(dueOn(day))];
  const list = dayList(scroller, days, head, isWide);
  return calendarOf(scroller, chosen, [pager(title, turn), list], () => days().flatMap(shownOn));
}

/** month shows the rows of the chosen day. Choosing a day of a neighbouring month leaves the grid in place. */
export function month(scroller: HTMLElement, chosen: Signal<string>): Calendar {
  const turned = firstDayInAddress();
  effect(() => chosen.set(turned()));
  const shownMonth = stable(() => (turned() || today()).slice(0, 7));
  const shown = Object.assign(() => shownMonth(), { set: (to: string): void => turned.set(`${to}-01`) });
  const turn = (by: number): void => {
    const to = addDays(`${shown()}-15`, 30 * by).slice(0, 7);
    const isNow = by === 0 || today().startsWith(to);
    turned.set(isNow ? "" : `${to}-01`);
    chosen.set(turned());
  };
  const days = (): string[] => [chosen()];
  const list = dayList(scroller, days, (day) => [h("h2", {}, () => longDay(day))]);
  const showChosen = (): void => {
    flush();
    list.scrollIntoView({ block: "nearest" });
  };
  const grid = monthGrid({ shown, chosen, showChosen });
  return calendarOf(scroller, chosen, [pager(() => monthName(`${shown()}-01`), turn), grid, list], () =>
    byTime(dueOn(chosen())),
  );
}

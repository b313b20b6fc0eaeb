// The grid of a month. A day shows its first titles in a wide window, and dots in a narrow one.

import { addDays, dayNumber, due, longDay, timeText, today, weekday, weekStart } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { computed, flush, h, icon, type Signal, stable } from "../base/view.ts";
import { byTime } from "../data/listed.ts";
import { displayName } from "../data/names.ts";
import { assigneeOf } from "../data/people.ts";
import { entryPath } from "../data/route.ts";
import { avatar } from "../ui/avatar.ts";
import { withLinks } from "../ui/links.ts";
import { listDot, rowEntries } from "../ui/row.ts";
import { renderKeyed } from "../ui/screen.ts";
import { daysFrom, dueOn, isWide, laterOn, needLaterDates } from "./calendar_days.ts";

const maxDots = 4;
const maxLines = 4; // of titles, with the line that counts the others
const steps: Record<string, number> = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -7, ArrowDown: 7 };

/** A Month is the state of a grid. */
export interface Month {
  shown: Signal<string>; // such as 2026-12
  chosen: Signal<string>; // a day
  showChosen(): void; // scrolls to the rows of the chosen day
}

/** dots stands for the open to-dos of a day, and in grey for the later dates of repeats. Digits would read as dates. */
function dots(todos: Entry[], later: number): HTMLElement[] {
  const count = todos.length + later;
  const room = count > maxDots ? maxDots - 1 : count;
  const dotAt = (_: unknown, i: number): HTMLElement =>
    todos[i] ? listDot(() => todos[i].list) : h("i", { class: "dot again" });
  const name = todos.length ? { role: "img", "aria-label": t.toDo(todos.length) } : {};
  const all = Array.from({ length: room }, dotAt);
  return count ? [h("span", { class: "day-dots", ...name }, ...all, count > room && icon("plus"))] : [];
}

/** titleLine returns a title that opens its to-do. It is no tab stop, because the keys reach the rows below the grid. */
function titleLine(e: Entry, isLater: boolean): HTMLElement {
  const time = timeText(due(e).time);
  const who = assigneeOf(e);
  const title = withLinks(e.title)
    .map((piece) => (piece instanceof Node ? piece.textContent : piece))
    .join("");
  const props = { href: e.id ? entryPath(e.list, e.id) : "/", "data-entry": "yes", tabindex: -1, title };
  const link = h(
    "a",
    { ...props, "aria-description": displayName(who) || undefined },
    listDot(() => e.list),
    time && h("small", {}, time),
    h("bdi", { class: () => (!e.done && due(e).day < today() ? "grow cut late" : "grow cut") }, title),
    who && avatar(who),
  );
  const line = h("li", { class: isLater ? "again" : e.done && "done" }, link);
  if (!isLater) rowEntries.set(line, e);
  return line;
}

/** titles returns the first to-dos of a day, and the number of the others. Later dates of repeats come last. */
function titles(day: string, month: Month): HTMLElement {
  const own = computed(() => byTime(dueOn(day)));
  const all = computed(() => [...own(), ...byTime(laterOn(day))]);
  const first = (): Entry[] => all().slice(0, all().length > maxLines ? maxLines - 1 : maxLines);
  const looks = (e: Entry): unknown => [e.list, e.id, e.title, e.done, due(e).time, assigneeOf(e)];
  const key = (): string => JSON.stringify([own().length, all().length, first().map(looks)]);
  const list = h("ul", { class: "day-titles" });
  renderKeyed(list, key, () => {
    const lines = first().map((e, i) => titleLine(e, i >= own().length));
    const others = all().length - lines.length;
    const onclick = (): void => {
      month.chosen.set(day);
      month.showChosen();
    };
    return others > 0 ? [...lines, h("li", { class: "others", onclick }, t.andMore(others))] : lines;
  });
  return list;
}

/** dayCell returns the cell of a day. A click anywhere in it chooses the day. */
function dayCell(day: string, month: Month, tabStop: () => string): HTMLElement {
  const open = computed(() => dueOn(day).filter((e) => !e.done));
  const props = {
    class: () => day === today() && "now",
    tabindex: () => (day === tabStop() ? 0 : -1),
    "aria-label": () => (open().length ? `${longDay(day)}, ${t.toDo(open().length)}` : longDay(day)),
    "aria-pressed": () => String(day === month.chosen()),
    "aria-current": () => day === today() && "date",
  };
  const button = h("button", props, h("time", { datetime: day }, dayNumber(day)));
  if (!isWide()) {
    const listsOf = (): string => JSON.stringify([open().map((e) => e.list), laterOn(day).length]);
    renderKeyed(button.appendChild(h("span")), listsOf, () => dots(open(), laterOn(day).length));
  }
  const onclick = (): void => month.chosen.set(day);
  const cell = { class: day.startsWith(month.shown()) ? "day" : "day other", "data-day": day, onclick };
  return h("div", cell, button, isWide() && titles(day, month));
}

/** daysOf returns the days of all weeks that a month touches. */
function daysOf(month: string): string[] {
  const first = weekStart(`${month}-01`);
  const weeks = [4, 5].find((n) => !addDays(first, 7 * n).startsWith(month)) ?? 6;
  return daysFrom(first, 7 * weeks);
}

/** monthGrid returns the grid. It is one tab stop, and an arrow key that leaves it turns to the next month. */
export function monthGrid(month: Month): HTMLElement {
  const { shown, chosen } = month;
  const days = computed(() => daysOf(shown()));
  const tabStop = stable(() => (days().includes(chosen()) ? chosen() : days()[0]));
  needLaterDates(days);
  const onkeydown = (event: KeyboardEvent): void => {
    const from = (event.target as Element).closest<HTMLElement>("[data-day]")?.dataset.day;
    if (!from || !steps[event.key] || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    event.stopPropagation(); // elsewhere the arrows move through the rows
    const to = addDays(from, steps[event.key]);
    if (!days().includes(to)) shown.set(to.slice(0, 7));
    chosen.set(to);
    flush();
    grid.querySelector<HTMLElement>(`[data-day="${to}"] button`)?.focus();
  };
  const grid = h("div", { class: "month-grid", role: "group", "aria-label": TEXTS("when").days, onkeydown });
  const cells = (): HTMLElement[] => [
    ...daysFrom(days()[0], 7).map((day) => h("small", { "aria-hidden": "true" }, weekday(day))),
    ...days().map((day) => dayCell(day, month, tabStop)),
  ];
  renderKeyed(grid, () => `${shown()} ${isWide()}`, cells);
  return grid;
}

// A week or a month as a grid of days.

import "./calendar.css";
import {
  addDays,
  dayNumber,
  daysBetween,
  due,
  longDay,
  monthName,
  timeText,
  today,
  weekday,
  weekStart,
} from "../base/dates.ts";
import { t } from "../base/messages.ts";
import { regularDate, repeatsOn } from "../base/occurrences.ts";
import type { Entry } from "../base/types.ts";
import { computed, h, icon, signal } from "../base/view.ts";
import { byDay, byTime } from "../data/listed.ts";
import { displayName } from "../data/names.ts";
import { assigneeOf } from "../data/people.ts";
import { entryPath } from "../data/route.ts";
import { avatar } from "../ui/avatar.ts";
import { listDot } from "../ui/row.ts";
import { renderKeyed } from "../ui/screen.ts";

/** A Day has the to-dos that are due on it, and those that will repeat on it. */
interface Day {
  day: string;
  todos: Entry[];
  repeats: Entry[];
}

/** daysFrom returns consecutive days. A repeat counts in the to-do's own zone, whose date may differ from the user's. */
function daysFrom(first: string, count: number): Day[] {
  const repeating = [...byDay().values()]
    .flat()
    .filter((e) => e.repeat && e.repeat_from !== "done" && !e.done)
    .map((e) => {
      const date = e.date ?? "";
      return { e, fits: repeatsOn(e.repeat ?? "", regularDate(e)), shift: daysBetween(due(e).day, date) };
    });
  return Array.from({ length: count }, (_, i) => {
    const day = addDays(first, i);
    const todos = (byDay().get(day) ?? []).filter((e) => day > today() || !e.start || e.start <= today());
    const later = repeating.filter(
      ({ e, fits, shift }) => day > today() && day > due(e).day && fits(shift ? addDays(day, shift) : day),
    );
    return { day, todos: byTime(todos), repeats: later.map(({ e }) => e) };
  });
}

function entry(e: Entry, isRepeat: boolean): HTMLElement {
  const { time } = due(e);
  const who = isRepeat && e.rotation ? "" : assigneeOf(e); // whose turn it will be is open
  const props = { href: entryPath(e.list, e.id), "data-entry": "yes", title: e.title };
  const link = h(
    "a",
    { ...props, "aria-description": displayName(who) || undefined },
    listDot(() => e.list),
    h("span", { class: "grow" }, time && h("small", {}, `${timeText(time)} `), h("bdi", {}, e.title)),
    who && avatar(who),
  );
  return h("li", { class: e.done ? "done" : isRepeat ? "again" : "" }, link);
}

const maxDots = 4;

/** dots stands for the to-dos of a day where a phone has no room for their titles. Digits would read as dates. */
function dots(todos: Entry[]): HTMLElement | false {
  const all = todos.slice(0, todos.length > maxDots ? maxDots - 1 : maxDots).map((e) => listDot(() => e.list));
  const props = { class: "day-dots", role: "img", "aria-label": t.toDo(todos.length) };
  return todos.length > 0 && h("span", props, ...all, todos.length > maxDots && icon("plus"));
}

/** cell shows the first to-dos of a day. Its date links to all that are due on it. */
function cell({ day, todos, repeats }: Day, otherMonth: boolean, limit: number): HTMLElement {
  const all = [...todos, ...repeats];
  const rows = all.slice(0, limit).map((e, i) => entry(e, i >= todos.length));
  const href = `/filter?f=${encodeURIComponent(`!done & due=${day}`)}`;
  const more = todos.length > limit && h("li", { class: "soft" }, h("a", { href }, t.andMore(todos.length - limit)));
  const date = h("time", { datetime: day }, h("span", {}, `${weekday(day)} `), dayNumber(day));
  const link = h("a", { href, title: longDay(day) }, date, dots(todos.filter((e) => !e.done)));
  const kind = (day === today() ? "now" : "") + (otherMonth ? " other" : "");
  return h("li", { class: kind }, link, h("ul", {}, ...rows, more));
}

/** grid shows to-dos on their days. A week begins today. */
export function grid(by: string): HTMLElement[] {
  const isWeek = by === "week";
  const shownDay = signal(today());
  const month = (): string => shownDay().slice(0, 7);
  const pageBy = (to: number) => (): void =>
    shownDay.set(isWeek ? addDays(shownDay(), 7 * to) : addDays(`${month()}-15`, 30 * to));
  const days = computed(() => {
    const first = isWeek ? shownDay() : weekStart(`${month()}-01`);
    return daysFrom(first, isWeek ? 7 : addDays(first, 35).startsWith(month()) ? 42 : 35);
  });
  const cells = h("ul", { class: `grid ${by}` });
  let version = 0;
  const key = (): string => String(days() && ++version);
  renderKeyed(cells, key, () =>
    days().map((one) => cell(one, !isWeek && !one.day.startsWith(month()), isWeek ? 30 : 3)),
  );
  const nav = h(
    "nav",
    {},
    h("button", { onclick: pageBy(-1), "aria-label": t.earlier }, "‹"),
    h("button", { onclick: () => shownDay.set(today()) }, t.Today),
    h("button", { onclick: pageBy(1), "aria-label": t.later }, "›"),
  );
  const heading = h("h2", {}, () => monthName(shownDay()));
  return [h("div", { class: "turn" }, heading, nav), cells];
}

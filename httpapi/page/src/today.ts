// Today, and what comes after it.

import { computed, each, h } from "./view.ts";
import { allToday, lingering } from "./actions.ts";
import { addField } from "./add.ts";
import { entries, rowOf } from "./changes.ts";
import { dayAt, due, fullDay, longDay, monday, plus, today } from "./dates.ts";
import { type Sheet, byTime, empty, fold, openEntries, scroller, section, shows } from "./sheet.ts";
import { route } from "./route.ts";
import { complete, lists } from "./store.ts";
import { grid } from "./grid.ts";
import { t } from "./words.ts";
import type { Entry } from "./types.ts";

const spans = (first: string, path: string, on: string) => [
  { text: first, href: path, on: !on },
  { text: t.Week, href: "/upcoming?by=week", on: on === "week" },
  { text: t.Month, href: "/upcoming?by=month", on: on === "month" },
];

const begun = (e: Entry) => !e.start || e.start <= today();
const withList = (byTime: boolean) => (e: Entry) => ({ e, withList: true, byTime });

/** dueToday returns what is due today or before. */
export const dueToday = computed(() => entries().filter((e) => e.date && shows(e) && begun(e) && due(e).day <= today()).sort(byTime));

/** shared returns what another app shares with the page, to be added. */
function shared(): string {
  const { query } = route();
  const text = ["add", "text", "url"].map((name) => query.get(name)).filter(Boolean).join(" ");
  if (query.has("add")) queueMicrotask(() => document.querySelector<HTMLInputElement>("main .add input")?.focus());
  return text;
}

export function todayScreen(): Sheet {
  const rows = scroller();
  const late = computed(() => dueToday().filter((e) => due(e).day < today()));
  const now = computed(() => dueToday().filter((e) => due(e).day === today()));
  const done = computed(() => entries().filter((e) => e.done && e.completed && dayAt(e.completed) === today() && !lingering().has(rowOf(e))));
  const lateRows = computed(() => late().map(withList(false)));
  const nowRows = computed(() => now().map(withList(true)));
  const doneRows = computed(() => done().map(withList(false)));
  const nothing = () => {
    if (lists().size === 0) return t.first;
    return t.nothingToday(openEntries().filter((e) => due(e).day === plus(today(), 1)).length);
  };
  rows.append(
    section(rows, t.Overdue, lateRows, h("button", { onclick: () => allToday(late().filter((e) => !e.done)) }, t.moveAll)),
    section(rows, t.Today, nowRows),
    empty(() => dueToday().length > 0, nothing),
    fold(rows, t.doneToday, () => done().length, doneRows),
  );
  return {
    title: () => longDay(today()),
    note: () => (dueToday().length ? t.toDo(dueToday().filter((e) => !e.done).length) : ""),
    tabs: spans(t.Day, "/", ""),
    field: addField({ day: today, text: shared() }),
    rows,
    order: () => [...late(), ...now()],
  };
}

/** upcoming returns what is due after today. */
export const upcoming = computed(() => entries().filter((e) => e.date && shows(e) && due(e).day > today()).sort(byTime));

/** The next 14 days have a heading each, and so has the rest of their last week. From this Monday on, each week has one. */
const firstWeek = computed(() => monday(plus(today(), 21)));

export function upcomingScreen(by: string): Sheet {
  const rows = scroller();
  const byDay = (day: string) => day < firstWeek();
  const groups = computed(() => Map.groupBy(upcoming(), (e) => (byDay(due(e).day) ? due(e).day : monday(due(e).day))));
  const label = (day: string) => (byDay(day) ? longDay(day) : `${fullDay(day)} – ${fullDay(plus(day, 6))}`);
  if (by) rows.append(grid(by, () => [...dueToday(), ...upcoming()]));
  else {
    const list = h("div");
    each(list, () => [...groups().keys()], label, (day) => ({ node: section(rows, label(day), computed(() => (groups().get(day) ?? []).map(withList(byDay(day))))), update() {} }));
    rows.append(list, empty(() => groups().size > 0 || !complete(), () => t.nothingDated));
  }
  return {
    title: () => t.Upcoming,
    note: () => t.toDo(upcoming().length),
    tabs: spans(t.List, "/upcoming", by),
    always: true,
    field: by ? undefined : addField({ day: () => plus(today(), 1) }),
    rows,
    order: () => (by ? [] : upcoming()),
  };
}

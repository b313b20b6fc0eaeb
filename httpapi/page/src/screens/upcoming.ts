// The Upcoming screen: the coming days as a list, or as a week or a month.

import { addDays, fullDay, longDay, today, weekStart } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { computed, each, h, signal } from "../base/view.ts";
import { lastTab } from "../data/last_tabs.ts";
import { byDay, byTime, countUpcoming } from "../data/listed.ts";
import { fullyLoaded, lacksPlanned } from "../data/store.ts";
import { addField } from "../ui/add_field.ts";
import { budgetOf } from "../ui/budget.ts";
import { unlessOffline } from "../ui/offline_strip.ts";
import { emptyState, renderKeyed, type ScreenSpec, scroller, section, type Tab } from "../ui/screen.ts";
import { toast } from "../ui/toast.ts";

function upcomingTab(text: string, by: string, shown: string): Tab {
  return { text, href: by ? `/upcoming?by=${by}` : "/upcoming", on: by === shown, onclick: () => lastTab().set(by) };
}

/** calendarTabs returns the tabs that Today and Upcoming share. */
export const calendarTabs = (shown = ""): Tab[] => [
  upcomingTab(t.Week, "week", shown),
  upcomingTab(t.Month, "month", shown),
];

/** The day from which Upcoming groups by week instead of by day. It is more than 14 days away. */
const firstWeek = computed(() => weekStart(addDays(today(), 21)));

const weeks = new Map<string, string>(); // the first day of the week of a day

function weekOf(day: string): string {
  const first = weeks.get(day) ?? weekStart(day);
  weeks.set(day, first);
  return first;
}

/** The coming days that have to-dos, in order, by the first day of their section. */
const sections = computed(() => {
  const [now, weekly] = [today(), firstWeek()];
  const days = [...byDay().keys()].filter((day) => day > now).sort();
  return Map.groupBy(days, (day) => (day < weekly ? day : weekOf(day)));
});

const todosOf = (first: string): Entry[][] => (sections().get(first) ?? []).map((day) => byDay().get(day) ?? []);

const countOf = (first: string): number => todosOf(first).reduce((sum, all) => sum + all.length, 0);

/** firstSections returns the sections that begin within so many lines. A heading counts as a line. */
function firstSections(lines: number): string[] {
  const found: string[] = [];
  let used = 0;
  for (const first of sections().keys()) {
    if (used >= lines) break;
    found.push(first);
    used += 1 + countOf(first);
  }
  return found;
}

/** dayList returns the sections. A year has about 70, so those out of view follow the first paint. */
function dayList(rows: HTMLElement): HTMLElement {
  const list = h("div");
  const budget = budgetOf(rows);
  const rendered = computed(() => firstSections(budget.room()));
  const isDay = (first: string): boolean => first < firstWeek();
  const makeSection = (first: string): HTMLElement =>
    section(rows, isDay(first) ? longDay(first) : `${fullDay(first)} – ${fullDay(addDays(first, 6))}`, {
      items: () => byTime(todosOf(first).flat()).map((e) => ({ e, withList: true, byTime: isDay(first) })),
      count: () => countOf(first),
    });
  // The headings depend on the day, so a new day starts anew.
  renderKeyed(list, today, () => {
    const days = h("div");
    each(
      days,
      rendered,
      (first) => first,
      (first) => ({ node: makeSection(first), update() {} }),
    );
    return [days];
  });
  // The budget counts the rows of the later sections too, because their number decides the height of a row.
  const later = h("div");
  const laterSections = (): string[] => [...sections().keys()].slice(rendered().length);
  budget.join(later, () => laterSections().reduce((sum, first) => sum + countOf(first), 0));
  return h("div", {}, list, later);
}

/** calendar returns the parts of a week or a month, which is loaded on demand. Typed to-dos go to its chosen day. */
function calendar(rows: HTMLElement, by: string): Pick<ScreenSpec, "field" | "order"> {
  const module = signal<typeof import("./calendar.ts") | undefined>(undefined);
  import("./calendar.ts").then(module.set, toast);
  const picked = signal("");
  const chosen = Object.assign(() => picked() || today(), { set: picked.set });
  const shown = signal<import("./calendar.ts").Calendar | undefined>(undefined);
  const box = h("div", { class: "days", "aria-busy": () => String(!module()) });
  const make = (): Node[] => {
    shown.set(module()?.[by === "week" ? "week" : "month"](rows, chosen));
    return shown()?.nodes ?? [];
  };
  renderKeyed(box, () => String(!module()), make);
  rows.append(box);
  return { field: addField({ day: chosen }), order: () => shown()?.order() ?? [] };
}

/** comingDays returns the parts of the list of all coming days. */
function comingDays(rows: HTMLElement): Pick<ScreenSpec, "field" | "order"> {
  const hasDays = (): boolean => sections().size > 0 || !fullyLoaded() || lacksPlanned();
  rows.append(
    dayList(rows),
    emptyState(hasDays, () => unlessOffline(t.nothingDated)),
  );
  return {
    field: addField({ day: () => addDays(today(), 1) }),
    order: () => byTime([...sections().keys()].flatMap(todosOf).flat()),
  };
}

export function upcomingScreen(by: string): ScreenSpec {
  const rows = scroller();
  return {
    title: () => t.Upcoming,
    note: () => (by ? "" : t.toDo(countUpcoming())),
    tabs: [upcomingTab(t.List, "", by), ...calendarTabs(by)],
    tabsOnPhone: true,
    lacksRows: lacksPlanned,
    rows,
    ...(by ? calendar(rows, by) : comingDays(rows)),
  };
}

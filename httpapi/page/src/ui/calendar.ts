// A week or a month as a grid of days.

import { effect, h, signal } from "../base/view.ts";
import { addDays, dayNumber, due, longDay, monthName, timeText, today, weekStart, weekday } from "../base/dates.ts";
import { entryPath } from "../data/route.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";

/** grid shows to-dos on their days. */
export function grid(by: string, entries: () => Entry[]): HTMLElement {
  const shownDay = signal(today());
  const head = h("h2");
  const days = h("ul", { class: `grid ${by}` });
  const pageBy = (to: number) => () => shownDay.set(by === "week" ? addDays(shownDay(), 7 * to) : addDays(shownDay().slice(0, 8) + "15", 30 * to));
  effect(() => {
    const first = weekStart(by === "week" ? shownDay() : shownDay().slice(0, 8) + "01");
    const month = shownDay().slice(0, 7);
    const count = by === "week" ? 7 : addDays(first, 35).slice(0, 7) === month ? 42 : 35;
    const byDay = Map.groupBy(entries(), (e) => due(e).day);
    head.textContent = monthName(shownDay());
    days.replaceChildren(...Array.from({ length: count }, (_, i) => cell(addDays(first, i), by === "month" && addDays(first, i).slice(0, 7) !== month, byDay.get(addDays(first, i)) ?? [], by === "week" ? 30 : 3)));
  });
  const nav = h("nav", {}, h("button", { onclick: pageBy(-1), "aria-label": t.earlier }, "‹"), h("button", { onclick: () => shownDay.set(today()) }, t.Today), h("button", { onclick: pageBy(1), "aria-label": t.later }, "›"));
  return h("div", { class: "days" }, h("div", { class: "turn" }, head, nav), days);
}

/** cell shows the first to-dos of a day. Its date links to all of them. */
function cell(day: string, otherMonth: boolean, entries: Entry[], limit: number): HTMLElement {
  const link = (e: Entry) => h("a", { href: entryPath(e.list, e.id), "data-entry": "yes", title: e.title }, due(e).time && h("small", {}, timeText(due(e).time) + " "), h("bdi", {}, e.title));
  const rows = entries.slice(0, limit).map((e) => h("li", { class: e.done ? "done" : "" }, link(e)));
  const href = "/filter?f=" + encodeURIComponent(`!done & due=${day}`);
  const more = entries.length > limit && h("li", { class: "soft" }, h("a", { href }, t.andMore(entries.length - limit)));
  const date = h("a", { href, title: longDay(day) }, h("time", { datetime: day }, h("span", {}, weekday(day) + " "), dayNumber(day)), h("b", {}, entries.length || ""));
  return h("li", { class: (day === today() ? "now" : "") + (otherMonth ? " other" : "") }, date, h("ul", {}, ...rows, more));
}

// A week or a month as a grid of days.

import { effect, h, signal } from "./view.ts";
import { clock, dayNumber, due, longDay, monday, monthName, plus, today, weekday } from "./dates.ts";
import { entryPath } from "./route.ts";
import { t } from "./words.ts";
import type { Entry } from "./types.ts";

/** grid shows to-dos on their days. */
export function grid(by: string, entries: () => Entry[]): HTMLElement {
  const at = signal(today());
  const head = h("h2");
  const days = h("ul", { class: `grid ${by}` });
  const turn = (to: number) => () => at.set(by === "week" ? plus(at(), 7 * to) : plus(at().slice(0, 8) + "15", 30 * to));
  effect(() => {
    const first = monday(by === "week" ? at() : at().slice(0, 8) + "01");
    const month = at().slice(0, 7);
    const count = by === "week" ? 7 : plus(first, 35).slice(0, 7) === month ? 42 : 35;
    const byDay = Map.groupBy(entries(), (e) => due(e).day);
    head.textContent = monthName(at());
    days.replaceChildren(...Array.from({ length: count }, (_, i) => cell(plus(first, i), by === "month" && plus(first, i).slice(0, 7) !== month, byDay.get(plus(first, i)) ?? [], by === "week" ? 30 : 3)));
  });
  const nav = h("nav", {}, h("button", { onclick: turn(-1), "aria-label": t.earlier }, "‹"), h("button", { onclick: () => at.set(today()) }, t.Today), h("button", { onclick: turn(1), "aria-label": t.later }, "›"));
  return h("div", { class: "days" }, h("div", { class: "turn" }, head, nav), days);
}

/** cell shows the first to-dos of a day. Its date leads to all of them. */
function cell(day: string, other: boolean, entries: Entry[], most: number): HTMLElement {
  const link = (e: Entry) => h("a", { href: entryPath(e.list, e.id), "data-entry": "yes", title: e.title }, due(e).time && h("small", {}, clock(due(e).time) + " "), h("bdi", {}, e.title));
  const rows = entries.slice(0, most).map((e) => h("li", { class: e.done ? "done" : "" }, link(e)));
  const href = "/filter?f=" + encodeURIComponent(`!done & due=${day}`);
  const more = entries.length > most && h("li", { class: "soft" }, h("a", { href }, t.andMore(entries.length - most)));
  const date = h("a", { href, title: longDay(day) }, h("time", { datetime: day }, h("span", {}, weekday(day) + " "), dayNumber(day)), h("b", {}, entries.length || ""));
  return h("li", { class: (day === today() ? "now" : "") + (other ? " other" : "") }, date, h("ul", {}, ...rows, more));
}

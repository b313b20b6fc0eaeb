// Dragging a to-do to another day of a week or a month, with a mouse.

import { due, onDay } from "../base/dates.ts";
import type { Entry } from "../base/types.ts";
import { findEntry } from "../data/changes.ts";
import { mayWrite } from "../data/store.ts";
import { isSelecting, setFields } from "../ui/actions.ts";
import { rowEntries } from "../ui/row.ts";
import { followDrag } from "./drag.ts";

function dragToDay(start: PointerEvent, scroller: HTMLElement, row: HTMLElement, held: Entry): void {
  const dayAt = (x: number, y: number): HTMLElement | undefined => {
    const under = document.elementFromPoint(x, y);
    if (row.contains(under)) return undefined; // an overdue row stands in today's column, and may be put back
    return under?.closest<HTMLElement>(".days [data-day]") ?? undefined;
  };
  let marked: HTMLElement | undefined;
  const mark = (day?: HTMLElement): void => {
    if (day === marked) return;
    marked?.classList.remove("drop-day");
    day?.classList.add("drop-day");
    marked = day;
  };
  const drop = (x: number, y: number): void => {
    const day = dayAt(x, y)?.dataset.day;
    const e = findEntry(held.list, held.id); // somebody else may have changed it meanwhile
    if (day && e && !e.done && day !== due(e).day) setFields([e], onDay(e, day));
  };
  const aim = (x: number, y: number): void => mark(dayAt(x, y));
  followDrag(start, { scroller, row, title: held.title, slips: true, aim, clear: mark, drop });
}

/** dragBetweenDays lets a mouse drag the rows and titles in a calendar. Each day has the attribute data-day. */
export function dragBetweenDays(calendar: HTMLElement, scroller: HTMLElement): void {
  calendar.addEventListener("pointerdown", (event) => {
    const target = event.target as Element;
    if (event.pointerType !== "mouse" || event.button !== 0 || target.closest(".tick") || isSelecting()) return;
    const row = target.closest("li");
    const e = row && rowEntries.get(row); // a later date of a repeat has none
    if (e && !e.done && mayWrite(e.list)) dragToDay(event, scroller, row, e);
  });
  calendar.addEventListener("dragstart", (event) => event.preventDefault()); // a title is a link
}

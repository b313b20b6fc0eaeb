// Tells the user where a typed to-do went.

import { daysBetween, due, fullDay, nearDay, timeText, today } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import type { Fields } from "../base/types.ts";
import { flush } from "../base/view.ts";
import { listTitle } from "./list_names.ts";

/** isInView reports whether the screen shows the row with a key, without scrolling or unfolding. */
export function isInView(key: string): boolean {
  flush();
  const row = document.querySelector(`li.row[data-key="${key}"]:not(details:not([open]) *)`);
  const box = row?.getBoundingClientRect();
  const view = row?.closest(".rows")?.getBoundingClientRect();
  return Boolean(box && view && box.bottom > view.top && box.top + box.height / 2 < view.bottom);
}

/** whereAdded names a new to-do, its list and its date. A weekday alone would mislead while another week is in view. */
export function whereAdded(e: Fields & { list: string; title: string }): string {
  const { day, time } = due(e);
  const dayName = Math.abs(daysBetween(today(), day)) > 1 ? fullDay : nearDay;
  const added = t.addedTo({ list: listTitle(e.list), title: e.title });
  return [added, day && dayName(day), timeText(time)].filter(Boolean).join(", ");
}

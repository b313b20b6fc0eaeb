// An unread line that the user edits is still a line. These pure functions turn such an edit into one of the to-do's fields.

import { same } from "../base/merge.ts";
import type { Fields } from "../base/types.ts";
import type { Edit } from "./queue.ts";

/** The fields that a line can name beside its title and tags, each with the value that clears it. */
const cleared = { date: "", time: "", tz: "", repeat: "", repeat_from: "", priority: 0, remind: [] } satisfies Fields;

/** withReadings returns an edit of the fields whose words have changed. was and now are the node's readings of both texts. */
export function withReadings(edit: Edit, was: Fields, now: Fields, current: Fields = was): Edit {
  const wasOnlyTitle = [was.title, current.title].includes(edit.line?.text);
  if (wasOnlyTitle) return { ...edit, line: undefined }; // then so is the new text

  const set: Fields = { ...edit.set, title: now.title, tags: now.tags ?? [] };
  const old: Fields = { ...edit.old, title: was.title, tags: was.tags };
  for (const name of Object.keys(cleared) as (keyof typeof cleared)[]) {
    const isFromLine = same(current[name], was[name]);
    if (same(was[name], now[name]) || (!now[name] && !isFromLine)) continue; // removing words leaves a value that was chosen
    Object.assign(set, { [name]: now[name] ?? cleared[name] });
    if (isFromLine) Object.assign(old, { [name]: was[name] });
  }

  const { time, repeat } = { ...current, ...set };
  if (set.date === "" && (time || repeat)) delete set.date; // they need a date
  return { ...edit, line: undefined, set, old };
}

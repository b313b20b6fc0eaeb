// The words of a row beside its title.

import { due, instantText, shortDay, timeText } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { signal, untrack } from "../base/view.ts";
import { inList, subtasksOf } from "../data/listed.ts";
import { displayName } from "../data/names.ts";
import { assigneeOf } from "../data/people.ts";
import { signedInAs } from "../data/session.ts";
import { addedRemotely, keyOf } from "../data/store.ts";
import { needDoneSubtasks } from "../data/subtasks.ts";
import { newsMarks } from "../data/unseen.ts";

/** whenText is "Friday 15:30". With onlyTime it leaves out the day, which a heading names. */
export function whenText(e: Entry, onlyTime: boolean): string {
  const { day, time } = due(e);
  if (onlyTime || !day) return timeText(time);
  const name = shortDay(day);
  return `${name[0].toUpperCase()}${name.slice(1)} ${timeText(time)}`.trim();
}

/** turnText is "your turn" or "Tom's turn" for an open to-do with turns. */
export function turnText(e: Entry): string {
  const who = e.rotation?.length && !e.done ? assigneeOf(e) : "";
  return who && (who === signedInAs() ? t.yourTurn : t.turnOf(displayName(who)));
}

/** doneText says who completed a to-do, and when. */
export const doneText = (e: Entry): string =>
  e.done && e.completed ? [displayName(e.completed_by ?? ""), instantText(e.completed)].filter(Boolean).join(", ") : "";

/** subtaskText is "1/3" for a to-do with subtasks. */
export function subtaskText(e: Entry): string {
  const all = subtasksOf(e);
  if (all.length) untrack(() => needDoneSubtasks(e.list));
  return all.length ? `${all.filter((sub) => sub.done).length}/${all.length}` : "";
}

/** commentCount returns the number of comments of a to-do, with its attachments. */
export const commentCount = (e: Entry): number => (e.comment_count ?? 0) + (e.attachment_count ?? 0);

const addedShows = 600_000; // ms
const now = signal(Date.now());
setInterval(() => now.set(Date.now()), 30_000);

/** addedNearlyAll reports whether the person who added a to-do also added four in five of a sample of its list. */
function addedNearlyAll({ list, added_by: by }: Entry): boolean {
  const sample = untrack(() => inList(list)).slice(-50);
  return sample.filter((e) => e.added_by === by).length >= 0.8 * sample.length;
}

/** addedText says who else added a to-do, for one minute. In its own list it is ten, unless nearly all rows would say so. */
export function addedText(e: Entry, inItsList: boolean): string {
  const key = keyOf(e.list, e.id);
  if (newsMarks().has(key)) return ""; // the mark says "from Ann"
  const isNew = addedRemotely().has(key);
  if (!signedInAs()) return isNew ? t.addedElsewhere : ""; // it may have been anybody
  if (!e.added_by || e.added_by === signedInAs()) return "";
  const shows = isNew || (inItsList && now() - Date.parse(e.created ?? "") < addedShows && !addedNearlyAll(e));
  return shows ? t.addedBy(displayName(e.added_by)) : "";
}

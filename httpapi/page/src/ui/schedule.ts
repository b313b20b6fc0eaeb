// Stores the answers of the When and Repeat sheets.

import { due, onDay, zone } from "../base/dates.ts";
import { same } from "../base/merge.ts";
import type { Entry, Fields } from "../base/types.ts";
import { editEntries } from "../data/changes.ts";
import { typedZone } from "../data/zones.ts";
import { fieldsText, postpones, setFields } from "./actions.ts";
import { toast } from "./toast.ts";
import type { When } from "./when_words.ts";

/** moved returns the fields that move a to-do to a day and a time of the user. */
function moved(e: Entry, { day, time, namesDays }: When): Fields {
  // A rule names days of the to-do's zone. If its day is not the user's, the to-do gets the user's zone.
  if (namesDays && e.time && due(e).day !== e.date) return { date: day, time, tz: zone };
  if (time === due(e).time) return onDay(e, day);
  if (!time) return { date: day, time: "", tz: "" };
  return { date: day, time, tz: e.tz ? zone : typedZone(e.list) };
}

function changeOf(e: Entry, when: When): Fields {
  const { remind, rule } = when;
  // The first time of a to-do brings the default reminder, unless the change names the reminders.
  const namesReminders = remind && (!same(remind, e.remind) || !e.time);
  return { ...moved(e, when), ...rule, ...(namesReminders && { remind }) };
}

/** movesOccurrence reports whether fields postpone a repeat. Like a new day, another time moves only the current occurrence. */
function movesOccurrence(e: Entry, set: Fields): boolean {
  if (postpones(e, set)) return true;
  return Boolean(e.repeat && e.repeat_from !== "done" && !set.repeat && e.time && set.time);
}

/** saveWhens gives each to-do its When, in one change, so that one Undo takes all back. */
export function saveWhens(todos: Entry[], whens: When[]): void {
  const [{ day, remark }] = whens;
  if (!day) {
    setFields(todos, { date: "" });
    return;
  }
  const sets = todos.map((e, i) => changeOf(e, whens[i]));
  const isOneDay = whens.every((when) => when.day === day);
  const says = fieldsText(todos, isOneDay ? sets[0] : { ...sets[0], date: undefined });
  const scope = todos.some((e, i) => movesOccurrence(e, sets[i])) ? "occurrence" : undefined;
  editEntries(
    todos.map((e, i) => [e, { set: sets[i] }]),
    says,
    scope,
  );
  if (remark) toast(remark);
}

// Stores the answers of the When and Repeat sheets.

import { due, onDay, zone } from "../base/dates.ts";
import { same } from "../base/merge.ts";
import { ruleStarting } from "../base/repeat.ts";
import type { Entry, Fields } from "../base/types.ts";
import { type Change, editEntries } from "../data/changes.ts";
import { typedZone } from "../data/zones.ts";
import { fieldsText, postpones, setFields } from "./actions.ts";
import type { When } from "./when_words.ts";

/** moved returns the fields that move a to-do to a day and a time of the user. */
function moved(e: Entry, { day, time, namesDays }: When): Fields {
  // A rule names days of the to-do's zone. If its day is not the user's, the to-do gets the user's zone.
  if (namesDays && e.time && due(e).day !== e.date) return { date: day, time, tz: zone };
  if (time === due(e).time) return onDay(e, day);
  if (!time) return { date: day, time: "", tz: "" };
  return { date: day, time, tz: e.tz ? zone : typedZone(e.list) };
}

/** staysPut reports whether a When only brings a rule or a typed reminder. Its day is then the one that the page shows,
 * which after a journey is not the to-do's own. */
function staysPut(e: Entry, when: When): boolean {
  if (when.namesDays || !(when.rule || when.isRemindTyped)) return false;
  return when.day === due(e).day && when.time === due(e).time;
}

/** changeOf returns the fields that give a to-do a When. */
export function changeOf(e: Entry, when: When): Fields {
  const { remind, rule } = when;
  const set: Fields = { ...(!staysPut(e, when) && moved(e, when)), ...rule };
  if (rule && !when.isVerbatim) set.repeat = ruleStarting(rule, set.date ?? e.date ?? "");

  // The first time of a to-do brings the default reminder, unless the change names the reminders.
  const namesReminders = remind && (!same(remind, e.remind) || !e.time);
  return namesReminders ? { ...set, remind } : set;
}

/** movesOccurrence reports whether fields postpone a repeat. Like a new day, another time moves only the current occurrence. */
function movesOccurrence(e: Entry, set: Fields): boolean {
  if (postpones(e, set)) return true;
  return Boolean(e.repeat && e.repeat_from !== "done" && !set.repeat && e.time && set.time);
}

/** changesSeries reports whether fields give all dates of a repeat a time or a rule. */
function changesSeries(e: Entry, set: Fields): boolean {
  if (!e.repeat || e.repeat_from === "done" || movesOccurrence(e, set)) return false;
  return "time" in set || "repeat" in set;
}

/** chosenScope returns the scope of a change for which the user chose one. A reminder or a new rule has none. */
function chosenScope(e: Entry, set: Fields, chosen: Change["scope"]): Change["scope"] {
  if (chosen === "series") return chosen;
  const moves = (set.date ?? e.date) !== e.date || !same(set.time ?? e.time, e.time);
  return moves && (set.repeat ?? e.repeat) === e.repeat ? chosen : undefined;
}

type Patch = [Entry, { set: Fields; keepsDay?: boolean }];

/** patchFor returns the edit that gives a to-do a When. An unread line may name a day, which stays unless another was chosen. */
const patchFor = (e: Entry, when: When): Patch => [e, { set: changeOf(e, when), keepsDay: e.line && when.isSupplied }];

function save(edits: Patch[], isOneDay: boolean, { scope, remark }: When): void {
  const [[, { set: first }]] = edits;
  const todos = edits.map(([e]) => e);
  const says = fieldsText(todos, isOneDay ? first : { ...first, date: undefined });
  const usual = edits.some(([e, { set }]) => movesOccurrence(e, set)) ? "occurrence" : undefined;
  editEntries(edits, says, scope ? chosenScope(todos[0], first, scope) : usual, { remark });
}

/** saveWhens gives each to-do its When, in one change, so that one Undo takes all back. A change has one scope, so it
 * takes two to postpone one repeat and to change the series of another. A new day is for this time only, unless the
 * When of a single to-do names a scope. */
export function saveWhens(todos: Entry[], whens: When[]): void {
  const [{ day }] = whens;
  if (!day) {
    setFields(todos, { date: "" });
    return;
  }
  const edits = todos.map((e, i) => patchFor(e, whens[i]));
  const isOneDay = whens.every((when) => when.day === day);
  const postponesAny = edits.some(([e, { set }]) => movesOccurrence(e, set));
  const changes = Map.groupBy(edits, ([e, { set }]) => postponesAny && changesSeries(e, set));
  for (const some of changes.values()) save(some, isOneDay, whens[0]);
}

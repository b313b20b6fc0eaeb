// Changes of a schedule from typed text. Only the parts that the text names change.

import { addDays, dayText, due, longDay, onDay, readClock, timeText, today, zone } from "../base/dates.ts";
import { readLocalDay } from "../base/local_dates.ts";
import { t } from "../base/messages.ts";
import { simpleRepeat } from "../base/repeat.ts";
import type { Entry, Fields, Quick } from "../base/types.ts";
import { parseLine } from "../data/quick.ts";
import { typedZone } from "../data/zones.ts";
import { setFields } from "./actions.ts";
import { toast } from "./toast.ts";

const wrongWeekday = TEXTS("schedule").wrongWeekday;

/** at moves a to-do to a day and a time of the user. It gets the user's zone if it has one, or its list has another. */
export const at = (e: Entry, day: string, time?: string): Fields =>
  !time || time === due(e).time ? onDay(e, day) : { date: day, time, tz: e.tz ? zone : typedZone(e.list) };

/** A Typed is the change that a text makes, with the node's remark about it. */
type Typed = Fields & { remark?: string };

function setTyped(todos: Entry[], { remark, ...fields }: Typed): void {
  setFields(todos, fields);
  if (remark) toast(remark);
}

/** localDay is readLocalDay, but leaves a day that has just passed to the node, which has a remark about its year. */
function localDay(text: string): string | undefined {
  const day = readLocalDay(text);
  return day && !/\d{4}/.test(text) && day > addDays(today(), 333) ? undefined : day;
}

/** knownDay reads the days that need no node: today, tomorrow, 2026-12-18, and the to-do's day as the page shows it. */
function knownDay(text: string, shown: string): string | undefined {
  const word = text.toLowerCase();
  if (shown && word === dayText(shown).toLowerCase()) return shown;
  if (word === t.today || word === "today") return today();
  if (word === t.tomorrow || word === "tomorrow") return addDays(today(), 1);
  return /^\d{4}-\d\d-\d\d$/.test(text) && addDays(text, 0) === text ? text : localDay(text);
}

/** parse asks the node about a text without a title. It returns undefined unless all of the text is a schedule. */
async function parse(text: string, more: { date?: string; at?: string }): Promise<Quick | undefined> {
  const quick = await parseLine(`x ${text}`, [], more).catch(() => Promise.reject(t.offlineWhen));
  return quick.entry.title === "x" && quick.entry.date ? quick : undefined;
}

async function askNode(text: string, e: Entry): Promise<Typed | undefined> {
  const { day } = due(e);
  const quick = await parse(text, { date: day || undefined });
  if (!quick) return undefined;
  const { repeat, repeat_from = "", time, remind } = quick.entry;
  let date = quick.entry.date;
  if (repeat?.includes("BY") && date === day && !quick.parts.some((part) => part.as === "date")) {
    // The to-do moves on to the first day that the rule names.
    const rule = quick.parts.filter((part) => part.as === "repeat").map((part) => part.text);
    date = (await parse(rule.join(" "), { at: new Date(`${day}T00:00`).toISOString() }))?.entry.date;
  }
  // A rule names days of the to-do's zone. If its day is not the user's, the to-do gets the user's zone.
  const here = repeat?.includes("BY") && e.time && day !== e.date && { date, time: time ?? due(e).time, tz: zone };
  const reminds = quick.parts.some((part) => part.as === "remind"); // otherwise it is the default for new to-dos
  return {
    ...(here || at(e, date ?? day, time)),
    ...(repeat && { repeat, repeat_from }),
    ...(reminds && { remind }),
    remark: quick.remarks?.join(" "),
  };
}

/** readWhen returns the change that a text such as "friday", "5pm" or "friday 9am" makes. It throws a sentence. */
async function readWhen(text: string, e: Entry): Promise<Typed> {
  if (!text) return { date: "" };
  const { day, time } = due(e);
  const [, words = text, clock = ""] = /^(|.*?[, ]+)(\d[\d:.]* ?(?:[ap]m|uhr)?)$/i.exec(text) ?? [];
  const known = words ? knownDay(words.replace(/[, ]+$/, ""), day) : day;
  const whole = knownDay(text, day);
  if (whole) return onDay(e, whole);
  if (known && readClock(clock)) return at(e, known, readClock(clock));
  // The node would take a past day for next year's, and 3:30 for the afternoon.
  const sameTime = time && words && clock === timeText(time);
  const rest = known && words ? `${known} ${clock}` : sameTime ? words.replace(/[, ]+$/, "") : text;
  const fields = await askNode(rest, e);
  if (fields) return fields;
  const hasWeekday = t.repeats.days.some((name) => text.toLowerCase().startsWith(name.toLowerCase()));
  const date = hasWeekday && /\d/.test(rest) ? await parse(rest.replace(/^\S+/, ""), {}) : undefined;
  throw date?.parts.some((part) => part.as === "date")
    ? wrongWeekday(longDay(date.entry.date ?? ""))
    : t.notADate(text);
}

/** setWhen changes the schedule of to-dos as a text says. It throws a sentence, and then changes none. */
export async function setWhen(todos: Entry[], text: string): Promise<void> {
  const changes = new Map<string, Entry[]>(); // by the change as JSON
  for (const alike of Map.groupBy(todos, (e) => [e.list, e.date, e.time, e.tz].join()).values()) {
    const change = JSON.stringify(await readWhen(text.trim(), alike[0]));
    changes.set(change, [...(changes.get(change) ?? []), ...alike]);
  }
  for (const [change, all] of changes) setTyped(all, JSON.parse(change));
}

/** editWhen is setWhen for the field that shows the schedule. Deleting only the time there removes it. */
export function editWhen(text: string, e: Entry): unknown {
  const { day } = due(e);
  return day && text.replace(/[, ]+$/, "") === dayText(day)
    ? setFields([e], { date: day, time: "", tz: "" })
    : setWhen([e], text);
}

/** editRepeat sets the repeat of a to-do, and the day and time that the text names with it. It throws a sentence. */
export async function editRepeat(text: string, e: Entry): Promise<void> {
  if (!text.trim()) return setFields([e], { repeat: "", repeat_from: "" });
  const rule = text.startsWith("FREQ=") ? { repeat: text.trim() } : simpleRepeat(text, e.date ?? today());
  const fields = rule ? { ...rule, ...(!e.date && { date: today() }) } : await askNode(text, e);
  if (!fields?.repeat) throw t.notARepeat(text);
  setTyped([e], fields);
}

// Reads the words of the When and Repeat sheets. Only the parts that a text names change.
// The page reads the names of its own buttons, and simple days and times. The node reads the rest, as in the add field.

import { addDays, dayText, longDay, mondayOf, readClock, timeText, today } from "../base/dates.ts";
import { readLocalDay, readNearDay } from "../base/local_dates.ts";
import { t } from "../base/messages.ts";
import { simpleRepeat } from "../base/repeat.ts";
import type { Quick } from "../base/types.ts";
import { wordsOf } from "../base/words.ts";
import { parseLine, typedReminders } from "../data/quick.ts";

const names = TEXTS("when");
const words = TEXTS("schedule");

/** A Rule is a repeat. An empty one ends it. */
export interface Rule {
  repeat: string;
  repeat_from: string;
}

/** A When is a day and a time in the user's zone, either of which may be "", and what was chosen with them. */
export interface When {
  day: string;
  time: string;
  remind?: string[]; // all reminders; undefined leaves them alone, or to the default
  isRemindTyped?: boolean;
  rule?: Rule;
  namesDays?: boolean; // the rule was typed, and names days of the user's calendar
  isVerbatim?: boolean; // the rule was typed as an RRULE
  isSupplied?: boolean; // nobody has named the day, but a repeat or a time needs one
  scope?: "occurrence" | "series"; // what the user chose to move of a repeat
  remark?: string; // of the node
}

/** commonDays returns the days that have a button. */
export const commonDays = (): [name: string, day: string][] => [
  [t.Today, today()],
  [names.tomorrow, addDays(today(), 1)],
  [names.weekend, addDays(mondayOf(addDays(today(), 2)), 5)], // the first Saturday after today
  [names.nextWeek, mondayOf(addDays(today(), 7))],
];

/** plain returns a text without case, accents, punctuation and soft hyphens. */
const plain = (text: string): string => wordsOf(text.replaceAll("\u00ad", "")).join(" ");

/** namedDays returns the days of the buttons by their plain names, in the page's language and in English. "" is no date. */
function namedDays(): [name: string, day: string][] {
  const common = commonDays();
  const english = ["today", "tomorrow", "weekend", "next week"].map((name, i) => [name, common[i][1]]);
  const all = [...common, [words.nextWeek, common[3][1]], [names.noDate, ""], ...english, ["no date", ""]];
  return all.map(([name, day]) => [plain(name), day]);
}

const namedDay = (text: string): string | undefined => namedDays().find(([name]) => name === plain(text))?.[1];

/** begunDay returns the day of the first button that has a word which begins with a text, such as "tom". */
const begunDay = (text: string): string | undefined =>
  namedDays().find(([name]) => plain(text) && ` ${name}`.includes(` ${plain(text)}`))?.[1];

/** localDay reads French and Spanish dates. It leaves a day that has just passed to the node, which has a remark about its year. */
function localDay(text: string): string | undefined {
  const day = LANGUAGE === "en" || LANGUAGE === "de" ? undefined : readLocalDay(text);
  return day && !/\d{4}/.test(text) && day > addDays(today(), 333) ? undefined : day;
}

/** knownDay reads the days that need no node: the buttons, 2026-12-18, and the to-do's day as the page shows it. */
function knownDay(text: string, shown: string): string | undefined {
  if (shown && text.toLowerCase() === dayText(shown).toLowerCase()) return shown;
  if (/^\d{4}-\d\d-\d\d$/.test(text) && addDays(text, 0) === text) return text;
  return namedDay(text) ?? localDay(text);
}

/** splitClock splits a text into the words for a day and a closing time, which may be "". */
function splitClock(text: string): [day: string, clock: string] {
  const [, day = text, clock = ""] = /^(|.*?[, ]+)(\d[\d:.]* ?(?:[ap]m|uhr|h\d*)?)$/i.exec(text) ?? [];
  return [day.replace(/[, ]+$/, ""), clock];
}

/** withoutNoTime returns the words before the name of the button "No time", or undefined if a text does not end in it. */
function withoutNoTime(text: string): string | undefined {
  const name = [names.noTime, "no time"].find((one) => ` ${text}`.toLowerCase().endsWith(` ${one.toLowerCase()}`));
  return name && text.slice(0, -name.length).replace(/[, ]+$/, "");
}

/** withDate replaces the name of a button at the start of a text by its date, for a text such as "weekend at noon". */
function withDate(text: string): string | undefined {
  for (const { index } of text.matchAll(/[, ]+/g)) {
    const day = namedDay(text.slice(0, index));
    if (day) return day + text.slice(index);
  }
  return undefined;
}

/** parse asks the node about a text without a title. It returns undefined unless all of the text is a schedule. */
async function parse(text: string, more: { date?: string; at?: string }): Promise<Quick | undefined> {
  const quick = await parseLine(`x ${text}`, [], more).catch(() => Promise.reject(words.offline));
  return quick.entry.title === "x" && (quick.entry.date || typedReminders(quick)) ? quick : undefined;
}

async function askNode(text: string, start: When): Promise<When | undefined> {
  const quick = await parse(text, { date: start.day || undefined });
  if (!quick) return undefined;
  const { repeat, repeat_from = "", time = start.time } = quick.entry;
  const namesDays = repeat?.includes("BY");
  let day = quick.entry.date;
  if (namesDays && day === start.day && !quick.parts.some((part) => part.as === "date")) {
    // The to-do moves on to the first day that the rule names.
    const rule = quick.parts.filter((part) => part.as === "repeat").map((part) => part.text);
    day = (await parse(rule.join(" "), { at: new Date(`${day}T00:00`).toISOString() }))?.entry.date;
  }
  const remind = typedReminders(quick);
  return {
    day: day ?? start.day,
    time,
    ...(repeat && { rule: { repeat, repeat_from }, namesDays }),
    ...(remind && { remind, isRemindTyped: true }),
    remark: quick.remarks?.join(" "),
  };
}

/** atTime returns a start with another time. A time needs a date, so one without gets today. */
const atTime = ({ day, isSupplied }: When, time: string): When => ({ day: day || today(), time, isSupplied });

/** readOffline stands in for the node. It reads a weekday, a date or "in 3 days" with a time, and a simple repeat. */
function readOffline(text: string, start: When): When | undefined {
  const rule = simpleRule(text, start);
  if (rule) return rule;
  const dayOf = (day: string): string | undefined =>
    day ? (knownDay(day, start.day) ?? readNearDay(day) ?? readLocalDay(day)) : start.day || today();
  const whole = dayOf(text) ?? begunDay(text);
  if (whole !== undefined) return { day: whole, time: start.time };

  const [before, clock] = splitClock(text);
  const dayWords = before.replace(/(^| )(at|um|à|a las?)$/i, "");
  const day = dayOf(dayWords);
  const [, hour, minutes = "00"] = /^(\d\d?)(?::(\d\d))? ?(?:uhr|h)$/i.exec(clock.replace(/h(\d\d)$/i, ":$1h")) ?? [];
  const time = readClock(hour ? `${hour.padStart(2, "0")}:${minutes}` : clock);
  if (!day || !time) return undefined;
  return dayWords ? { day, time } : atTime(start, time);
}

/** whyNot returns the sentence that refuses a text. */
async function whyNot(text: string): Promise<string> {
  if (/(^|\s)[1-5][:.]\d\d$/.test(text)) {
    const { remarks } = await parseLine(`x ${text}`).catch(() => ({ remarks: undefined }));
    if (remarks) return remarks.join(" "); // it says how to write an early hour
  }
  const hasWeekday = t.repeats.days.some((name) => text.toLowerCase().startsWith(name.toLowerCase()));
  const date = hasWeekday && /\d/.test(text) ? await parse(text.replace(/^\S+/, ""), {}) : undefined;
  const isDate = date?.parts.some((part) => part.as === "date");
  return isDate ? words.wrongWeekday(longDay(date?.entry.date ?? "")) : words.notADate(text);
}

/** readWhen returns where a text such as "friday", "5pm" or "friday 9am" leads from a start. It throws a sentence. */
async function readWhen(text: string, start: When): Promise<When> {
  const untimed = withoutNoTime(text);
  if (untimed === "") return atTime(start, "");
  if (untimed) return { ...(await readWhen(untimed, start)), time: "" };
  const whole = knownDay(text, start.day);
  if (whole !== undefined) return { day: whole, time: start.time };
  const [before, clock] = splitClock(text);
  const known = before ? knownDay(before, start.day) : start.day;
  if (known && readClock(clock)) return atTime(before ? { day: known, time: "" } : start, readClock(clock));

  // The node would take a past day for next year's, and 3:30 for the afternoon.
  const sameTime = start.time && before && clock === timeText(start.time);
  const rest = known && before ? `${known} ${clock}` : sameTime ? before : text;
  const dated = withDate(rest);
  try {
    const when = (await askNode(rest, start)) ?? (dated && (await askNode(dated, start)));
    if (when) return when;
  } catch (reason) {
    return readOffline(text, start) ?? Promise.reject(reason);
  }
  const begun = begunDay(text);
  if (begun === undefined) throw await whyNot(text);
  return { day: begun, time: start.time };
}

/** readWhens reads a text for each of some starts. It throws a sentence. */
export async function readWhens(text: string, starts: When[]): Promise<When[]> {
  const read = new Map<string, When>();
  const key = ({ day, time, isSupplied }: When): string => `${day} ${time} ${isSupplied}`;
  for (const start of starts) if (!read.has(key(start))) read.set(key(start), await readWhen(text, start));
  return starts.map((start) => read.get(key(start)) as When);
}

/** withRule returns a start with a rule. A repeat needs a date, so one without begins today. */
export function withRule({ day, time, isSupplied = !day }: When, rule: Rule): When {
  return { day: day || today(), time, rule, isSupplied: isSupplied && !rule.repeat.includes("BY") };
}

function simpleRule(text: string, start: When): When | undefined {
  const { repeat, repeat_from = "" } = simpleRepeat(text) ?? {};
  return repeat ? withRule(start, { repeat, repeat_from }) : undefined;
}

/** notation matches the form of an RRULE. The node checks its values when it is stored. */
const notation =
  /^FREQ=(DAILY|WEEKLY|MONTHLY|YEARLY)(;(INTERVAL|COUNT|UNTIL|WKST|BY(DAY|MONTH|MONTHDAY|YEARDAY|WEEKNO|SETPOS))=[\w,+-]+)*$/;

/** namesNoDay reports whether a typed repeat would begin on any day. Its rule cannot tell, because on the 31st a monthly
 * rule always names the last day. */
async function namesNoDay(text: string): Promise<boolean> {
  const day = addDays(`${today().slice(0, 8)}28`, 10); // early in the next month
  const when = await askNode(text, { day, time: "" }).catch(() => undefined);
  return when?.day === day && !when.namesDays;
}

/** readRepeat returns the rule of a text, with the day and time that it names. An RRULE keeps repeat_from. It throws a sentence. */
export async function readRepeat(text: string, start: When, repeat_from: string): Promise<When> {
  const repeat = text.toUpperCase();
  if (notation.test(repeat)) return { ...withRule(start, { repeat, repeat_from }), isVerbatim: true };
  const when = simpleRule(text, start) ?? (await askNode(text, start).catch(() => Promise.reject(words.offlineRepeat)));
  if (!when?.rule) throw words.notARepeat(text);
  return { ...when, isSupplied: when.isSupplied ?? (start.isSupplied && (await namesNoDay(text))) };
}

// What a repeat shows of itself: whether it is postponed, and whether it skips months. Only a node works out its dates.

import type { Entry } from "./types.ts";

const dayMs = 86_400_000;
const weekdays = ["MO", "TU", "WE", "TH", "FR", "SA", "SU"];

const numberOf = (day: string): number => Date.parse(day) / dayMs + 3; // 0 is a Monday
const monthOf = (day: string): number => Number(day.slice(0, 4)) * 12 + Number(day.slice(5, 7));
const lengthOf = (month: number): number => new Date(Date.UTC(0, month - 1900 * 12, 0)).getUTCDate(); // month as of monthOf

const partsOf = (rule: string): Record<string, string> =>
  Object.fromEntries(rule.split(";").map((part) => part.split("=")));

/** regularDate returns the date that the rule gives the current occurrence of a to-do, even if that was postponed. */
export function regularDate({ date = "", x }: Entry): string {
  const regular = x?.ical_series?.regular?.date;
  return typeof regular === "string" && x?.ical_series?.moved?.[regular]?.date === date ? regular : date;
}

/** isPostponed reports whether the current occurrence of a repeating to-do has another day or time than its rule gives it. */
export function isPostponed({ date, time, repeat, done, x }: Entry): boolean {
  const moved = x?.ical_series?.moved?.[x.ical_series.regular?.date ?? ""];
  return Boolean(repeat && !done && moved && moved.date === date && moved.time === time);
}

/**
 * firstSkipped returns the first day of the first month that a repeat skips because the month lacks its day, or "".
 * It knows rules that name days of the month or one fifth weekday, and those that name no day.
 */
export function firstSkipped(e: Entry): string {
  const first = regularDate(e);
  const {
    FREQ,
    INTERVAL = 1,
    COUNT = 49,
    UNTIL = "99999999",
    BYMONTH,
    BYMONTHDAY,
    BYDAY,
    ...rest
  } = partsOf(e.repeat ?? "");
  const months = BYMONTH?.split(",").map(Number);
  const isYearly = FREQ === "YEARLY" && (months ? months.length === 1 : !BYMONTHDAY && !BYDAY);
  const fifth = weekdays.findIndex((day) => BYDAY === `5${day}`);
  if (e.done || e.repeat_from === "done" || !(isYearly || FREQ === "MONTHLY")) return "";
  if ((BYDAY && fifth < 0) || rest.BYYEARDAY || rest.BYWEEKNO) return "";
  const least = Math.min(...(BYMONTHDAY ?? first.slice(8)).split(",").map((day) => Math.abs(Number(day))));
  for (let n = 1; n < Math.min(Number(COUNT), 49); n++) {
    const month = monthOf(first) + n * Number(INTERVAL) * (isYearly ? 12 : 1);
    const inYear = ((month - 1) % 12) + 1;
    const day = `${(month - inYear) / 12}-${String(inYear).padStart(2, "0")}-01`;
    if (day.length > 10 || day.replaceAll("-", "") > UNTIL) break;
    const needed = BYDAY ? 29 + ((fifth + 7 - (numberOf(day) % 7)) % 7) : least;
    if (needed > lengthOf(month) && (!months || months.includes(inYear))) return day;
  }
  return "";
}

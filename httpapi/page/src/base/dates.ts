// Date arithmetic and formatting. A day is a string such as 2026-12-18, which sorts chronologically.

import { instantOf } from "./instant.ts";
import { signal } from "./view.ts";
import { dateLocale, dateOrder, firstWeekday, hour12 } from "./locale.ts";
import { language, t } from "./messages.ts";
import type { Entry } from "./types.ts";

const readZone = () => Intl.DateTimeFormat().resolvedOptions().timeZone || "UTC";

/** The time zone of this device. It changes on a journey; deviceZone is the same as a signal. */
export let zone = readZone();
export const deviceZone = signal(zone);

/** The time zone of each list, by its name. data/zones.ts sets them. */
export const listZones = signal<ReadonlyMap<string, string | undefined>>(new Map());

export { dateOrder };

const pad = (n: number) => String(n).padStart(2, "0");
const dayOf = (d: Date) => `${d.getFullYear()}-${pad(d.getMonth() + 1)}-${pad(d.getDate())}`;
const dateOf = (day: string) => new Date(`${day}T12:00:00`);

/** Today. Screens that read it change at midnight. */
export const today = signal(dayOf(new Date()));
function updateToday(): void {
  deviceZone.set((zone = readZone()));
  today.set(dayOf(new Date()));
}
setInterval(updateToday, 10_000);
document.addEventListener("visibilitychange", updateToday); // timers do not run while a phone sleeps

export function addDays(day: string, days: number): string {
  const d = dateOf(day);
  d.setDate(d.getDate() + days);
  return dayOf(d);
}

export const daysBetween = (a: string, b: string) => Math.round((dateOf(b).getTime() - dateOf(a).getTime()) / 86_400_000);

const formats = new Map<string, Intl.DateTimeFormat>();

function format(d: Date, options: Intl.DateTimeFormatOptions): string {
  const key = JSON.stringify(options);
  let f = formats.get(key);
  if (!f) formats.set(key, (f = new Intl.DateTimeFormat(dateLocale, options)));
  return dateLocale === "en-US" ? f.format(d) : f.format(d).replace(",", "");
}

/** dateText formats a day. */
export const dateText = (day: string, options: Intl.DateTimeFormatOptions) => format(dateOf(day), options);

/** weekdayName returns the full name of a weekday. Monday is 0. */
export const weekdayName = (n: number) => dateText(addDays("2024-01-01", n), { weekday: "long" });

/** A Schedule is when a to-do is due. Without a list, a time without a zone is the user's. */
type Schedule = Partial<Pick<Entry, "list" | "date" | "time" | "tz" | "due">>;

/** dueInstant returns the instant at which a to-do is due and rings, in Unix ms. It is NaN without a date and a time. */
export function dueInstant({ list = "", date, time, tz, due }: Schedule): number {
  if (!date || !time) return NaN;
  const here = deviceZone();
  const instant = instantOf(date, time, tz || listZones().get(list) || here);
  return Number.isNaN(instant) && tz && due ? Date.parse(due) : instant; // the node knows a zone that the browser lacks
}

/** due returns the day and time of a to-do in the user's time zone. A date without a time is that date everywhere. */
export function due(e: Schedule): { day: string; time: string } {
  const instant = dueInstant(e);
  if (Number.isNaN(instant)) return { day: e.date ?? "", time: (e.date && e.time) || "" };
  const at = new Date(instant);
  return { day: dayOf(at), time: `${pad(at.getHours())}:${pad(at.getMinutes())}` };
}

/** onDay moves a to-do to a day of the user's calendar, at its time. In the to-do's own zone that may be another date. */
export function onDay(e: Entry, day: string): { date: string } {
  if (!day || !e.date) return { date: day };
  const shift = (date: string, shown: string) => addDays(date, daysBetween(shown, day));
  const date = shift(e.date, due(e).day);
  // Clocks change on different days in different zones, which can put the new time on the other side of midnight.
  return { date: shift(date, due({ ...e, date, due: e.due && date + e.due.slice(10) }).day) };
}

/** timeText is "04:42" or "4:42 AM". */
export function timeText(time: string): string {
  const hour = parseInt(time);
  return hour12 && time ? `${hour % 12 || 12}${time.slice(2)} ${hour < 12 ? "AM" : "PM"}` : time;
}

/** readClock is the inverse of timeText, and also reads "5pm". It returns "" for other text, and if AM or PM is in doubt. */
export function readClock(text: string): string {
  const [, digits, minutes, half] = /^(\d\d?)(?::([0-5]\d))? ?(?:([ap])m)?$/i.exec(text) ?? [];
  const hour = Number(digits);
  if (half) return hour >= 1 && hour <= 12 ? `${pad((hour % 12) + (/p/i.test(half) ? 12 : 0))}:${minutes ?? "00"}` : "";
  return minutes && hour < 24 && (!hour12 || hour > 12 || digits[0] === "0") ? `${pad(hour)}:${minutes}` : "";
}

/** yearOption adds the year to a format if the day is more than 180 days away. */
const yearOption = (day: string, how: "numeric" | "2-digit") => (Math.abs(daysBetween(today(), day)) > 180 ? { year: how } : {});

/** longDay is "Thursday, 17 December". */
export const longDay = (day: string) => format(dateOf(day), { weekday: "long" }) + ", " + format(dateOf(day), { day: "numeric", month: "long", ...yearOption(day, "numeric") });

/** nearDay is "yesterday", "today", "tomorrow", or the weekday up to six days ahead. It is "" for other days, which need a date. */
export function nearDay(day: string): string {
  const days = daysBetween(today(), day);
  return days > 1 && days < 7 ? dateText(day, { weekday: "long" }) : ([t.yesterday, t.today, t.tomorrow][days + 1] ?? "");
}

/** shortDay is nearDay, or else "15 Jan". */
export const shortDay = (day: string) => nearDay(day) || dateText(day, { day: "numeric", month: "short", ...yearOption(day, /en-GB|de/.test(dateLocale) ? "2-digit" : "numeric") });

/** fullDay is "Fri 18 Dec", for a preview. */
export const fullDay = (day: string) => format(dateOf(day), { weekday: "short", day: "numeric", month: "short", ...yearOption(day, "numeric") });

/** dayText is nearDay, or else "Sun 20 Dec". */
export const dayText = (day: string) => nearDay(day) || fullDay(day);

/** dueText is "today, 11:00" or "Sun 20 Dec". */
export function dueText(e: Schedule): string {
  const { day, time } = due(e);
  if (!day) return "";
  return time ? `${dayText(day)}, ${timeText(time)}` : dayText(day);
}

export const weekday = (day: string) => format(dateOf(day), { weekday: "short" });
export const dayNumber = (day: string) => dateOf(day).getDate();
export const monthName = (day: string) => format(dateOf(day), { month: "long", year: "numeric" });

/** mondayOf returns the Monday on or before a day. */
export const mondayOf = (day: string) => addDays(day, -((dateOf(day).getDay() + 6) % 7));

/** weekStart returns the first day of the user's week that has a day. */
export const weekStart = (day: string) => addDays(day, -((dateOf(day).getDay() + 7 - firstWeekday) % 7));

/** dayAt returns the local day of an instant. */
export const dayAt = (instant: string) => dayOf(new Date(instant));

/** instantText formats an instant as a time if it is today, otherwise as a day. */
export function instantText(instant: string): string {
  const d = new Date(instant);
  const day = dayOf(d);
  return day === today() ? timeOf(d) : shortDay(day);
}

export const timeOf = (d: Date) => timeText(`${pad(d.getHours())}:${pad(d.getMinutes())}`);

const units = { W: "week", D: "day", H: "hour", M: "minute", S: "second" } as Record<string, string>;

/** reminderText is "15 minutes before" for -PT15M, and a day and a time for an instant. */
export function reminderText(remind: string): string {
  if (!remind.includes("P")) return `${fullDay(dayAt(remind))}, ${timeOf(new Date(remind))}`;
  const parts = [...remind.matchAll(/([1-9]\d*)(\D)/g)].map(([, n, unit]) => Number(n).toLocaleString(language, { style: "unit", unit: units[unit], unitDisplay: "long" }));
  return parts.length ? `${parts.join(" ")} ${remind[0] === "-" ? t.before : t.after}` : t.whenDue;
}

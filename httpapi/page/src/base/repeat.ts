// Formats repeat rules (RRULE, RFC 5545) in words that the node can read back. Unusual rules are shown verbatim.

import { dateText, due, listZones, weekdayName } from "./dates.ts";
import { t } from "./messages.ts";
import type { Fields } from "./types.ts";

const units = { DAILY: "day", WEEKLY: "week", MONTHLY: "month", YEARLY: "year" } as const;
const monthEnd = /^(FREQ=MONTHLY[^B]*);BYMONTHDAY=(?:-1|28,29(?:,30)?;BYSETPOS=-1)$|^(FREQ=YEARLY[^B]*);BYMONTH=2;BYMONTHDAY=28,29;BYSETPOS=-1$/;
export const codes = ["MO", "TU", "WE", "TH", "FR", "SA", "SU"];

/** daysText words the BY parts of a rule. It returns undefined if it has no words for them. */
function daysText({ FREQ, BYDAY = "", BYMONTHDAY = "", BYMONTH, BYSETPOS }: Record<string, string>): string | undefined {
  const w = t.repeats;
  const nth = (n: string) => (n === "-1" ? w.last : w.nth(Number(n)));
  const inYear = (day: string, more = {}) => dateText(`2000-${BYMONTH.padStart(2, "0")}-${day.padStart(2, "0")}`, { month: "long", ...more });
  const days = BYMONTHDAY.replace(/^28,(29,)?(?=\d+$)/, BYSETPOS === "-1" ? "" : "$&"); // the 30th, or the last day of a shorter month
  const places = [...BYDAY.matchAll(/(-1|\d)(\D\D)/g)].map(([, n, day]) => `${nth(n)} ${weekdayName(codes.indexOf(day))}`);
  if (BYMONTH && (FREQ !== "YEARLY" || BYMONTH.includes(","))) return undefined;
  if (BYDAY === "MO,TU,WE,TH,FR" && /^(-1|\d)$/.test(BYSETPOS) && FREQ === "MONTHLY" && !days) return w.onThe(`${nth(BYSETPOS)} ${w.weekday}`);
  const plain = /^((-1|\d)?[A-Z]{2},)*$|^(-1,|\d+,)*$|^,$/.test(BYDAY + days + ","); // weekdays or days of the month, but not both
  if (!plain || (BYSETPOS && days === BYMONTHDAY)) return undefined;
  if (FREQ === "YEARLY" && BYMONTH) return /^\d+$/.test(days) ? w.on(inYear(days, { day: "numeric" })) : places.length === 1 && !BYDAY.includes(",") ? w.onThe(places[0] + w.of + inYear("1")) : undefined;
  if (!BYDAY && !days) return "";
  if (FREQ === "WEEKLY" || (FREQ === "DAILY" && !days)) return w.on(BYDAY.split(",").map((day) => w.days[codes.indexOf(day)]).join(", "));
  if (FREQ !== "MONTHLY" || (BYDAY && places.length !== BYDAY.split(",").length)) return undefined;
  return w.onThe((days ? days.split(",").map((day) => (day === "-1" ? w.lastDay : w.dayOfMonth(Number(day)))) : places).join(w.and));
}

/** repeatText words a to-do's repeat. It names the to-do's zone if the rule's days are not the user's. */
export function repeatText(e: Fields & { list?: string }): string {
  let { repeat: rule, repeat_from } = e;
  if (!rule) return "";
  if (repeat_from === "done") rule = rule.replace(monthEnd, "$1$2"); // the node ignores it
  const parts: Record<string, string> = Object.fromEntries(rule.split(";").map((part) => part.split("=")));
  const unit = units[parts.FREQ as keyof typeof units];
  const days = unit && !/BYWEEKNO|BYYEARDAY/.test(rule) ? daysText(parts) : undefined;
  if (days === undefined) return rule;
  const until = parts.UNTIL && dateText(parts.UNTIL.replace(/(....)(..)(..).*/, "$1-$2-$3"), { day: "numeric", month: "short", year: "numeric" });
  const end = until ? t.repeats.until(until) : parts.COUNT ? t.repeats.times(Number(parts.COUNT)) : "";
  const where = days && e.time && e.date && due(e).day !== e.date ? ` (${e.tz || listZones().get(e.list ?? "")})` : "";
  return t.repeats.every[unit](Number(parts.INTERVAL ?? 1)) + days + where + end + (repeat_from === "done" ? t.repeats.afterDone : "");
}

/** simpleRepeats returns the repeats of every n days, weeks, months and years. */
const simpleRepeats = (n: number): Fields[] =>
  ["", "done"].flatMap((repeat_from) => Object.keys(units).map((unit) => ({ repeat: `FREQ=${unit}` + (n > 1 ? `;INTERVAL=${n}` : ""), repeat_from })));

/** clamped makes a simple rule that begins on a date use the last day of a shorter month, as recur.Clamp does in Go. */
export function clamped(rule: string, date: string): string {
  if (rule.includes("BY")) return rule;
  const days = { 29: "28,29;BYSETPOS=-1", 30: "28,29,30;BYSETPOS=-1", 31: "-1" }[date.slice(8)];
  if (days && rule.includes("MONTHLY")) return `${rule};BYMONTHDAY=${days}`;
  return rule.includes("YEARLY") && date.endsWith("-02-29") ? `${rule};BYMONTH=2;BYMONTHDAY=${days}` : rule;
}

/** unclamped is the inverse of clamped. */
export function unclamped(rule: string, date: string): string {
  const simple = rule.replace(monthEnd, "$1$2");
  return clamped(simple, date) === rule ? simple : rule;
}

/** ruleStarting returns the rule to store for a repeat that begins on a date of the to-do's own zone. */
export const ruleStarting = ({ repeat = "", repeat_from }: Fields, date: string): string =>
  repeat_from ? repeat : clamped(repeat, date);

/** simpleRepeat is the inverse of repeatText for simple repeats. The node parses all others. */
export function simpleRepeat(text: string): Fields | undefined {
  const all = simpleRepeats(Number(/\d+/.exec(text) ?? 1));
  return all.find((fields) => repeatText(fields).toLowerCase() === text.trim().toLowerCase());
}

/** partOf returns the value of a part of a rule, such as FREQ, or "". */
export const partOf = (rule: string, name: string): string => new RegExp(`(?:^|;)${name}=([^;]*)`).exec(rule)?.[1] ?? "";

/** withInterval returns a rule with another INTERVAL. All its other parts stay. */
export function withInterval(rule: string, n: number): string {
  return rule.replace(/;INTERVAL=\d*/, "").replace(/FREQ=\w+/, n > 1 ? `$&;INTERVAL=${n}` : "$&");
}

/** withUnit returns a rule with another FREQ. It keeps its interval and its end. The days that it names belong to the old unit. */
export function withUnit(rule: string, unit: string): string {
  if (partOf(rule, "FREQ") === unit) return rule;
  return [`FREQ=${unit}`, ...rule.split(";").filter((part) => /^(INTERVAL|COUNT|UNTIL)=/.test(part))].join(";");
}

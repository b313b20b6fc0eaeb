// Formats repeat rules (RRULE, RFC 5545) as text. Unusual rules are shown verbatim.

import { t } from "./messages.ts";
import type { Fields } from "./types.ts";

const units = { DAILY: "day", WEEKLY: "week", MONTHLY: "month", YEARLY: "year" } as const;
const codes = ["MO", "TU", "WE", "TH", "FR", "SA", "SU"];

export function repeatText({ repeat: rule, repeat_from }: Fields): string {
  if (!rule) return "";
  const parts = new Map(rule.split(";").map((part) => part.split("=") as [string, string]));
  const unit = units[parts.get("FREQ") as keyof typeof units];
  const known = ["FREQ", "INTERVAL", "BYDAY", "BYMONTHDAY", "WKST"];
  const days = parts.get("BYDAY")?.split(",") ?? [];
  if (!unit || [...parts.keys()].some((name) => !known.includes(name)) || days.some((d) => !codes.includes(d))) return rule;
  const on = [...days.map((d) => t.repeats.days[codes.indexOf(d)]), ...(parts.get("BYMONTHDAY")?.split(",") ?? []).map((d) => (d === "-1" ? t.repeats.last : d + "."))];
  return t.repeats.every(Number(parts.get("INTERVAL") ?? 1), unit) + (on.length ? t.repeats.on(on.join(", ")) : "") + (repeat_from === "done" ? t.repeats.afterDone : "");
}

/** simpleRepeats returns the repeats of every n days, weeks, months and years. */
export const simpleRepeats = (n: number): Fields[] =>
  ["", "done"].flatMap((repeat_from) => Object.keys(units).map((unit) => ({ repeat: `FREQ=${unit}` + (n > 1 ? `;INTERVAL=${n}` : ""), repeat_from })));

/** simpleRepeat is the inverse of repeatText for simple repeats. The node parses all others, in English only. */
export const simpleRepeat = (text: string) => simpleRepeats(Number(/\d+/.exec(text) ?? 1)).find((fields) => repeatText(fields).toLowerCase() === text.trim().toLowerCase());

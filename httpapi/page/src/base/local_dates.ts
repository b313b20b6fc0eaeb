// Reads a date as the page writes it, in a language that the node may not parse.

import { addDays, dateText, today } from "./dates.ts";

const words = (text: string): string => (text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? []).join(" ");

/** readLocalDay returns the day of a text such as "sam. 3 mars 2040" or "3 mars". Without a year it is the next one that fits. */
export function readLocalDay(text: string): string | undefined {
  const year = /\d{4}/.exec(text)?.[0];
  const number = /\b\d\d?\b/.exec(text)?.[0].padStart(2, "0");
  if (!number) return undefined;
  const typed = words(text);
  for (let i = 0; i < 2 * 366; i++) {
    const day = addDays(year ? `${year}-01-01` : today(), i < 366 ? i : 365 - i); // only a weekday can name a past day
    if (day.slice(8) !== number) continue;
    for (const weekday of [undefined, "short", "long"] as const) {
      for (const month of ["short", "long"] as const) {
        const options = { weekday, day: "numeric", month, year: year ? "numeric" : undefined } as const;
        if (words(dateText(day, options)) === typed) return day;
      }
    }
  }
  return undefined;
}

/** readNearDay returns the day of the next such weekday, or of a text such as "in 3 days" or "in 2 weeks". */
export function readNearDay(text: string): string | undefined {
  const typed = words(text);
  for (let days = 1; days <= 7; days++) {
    const day = addDays(today(), days);
    if ((["short", "long"] as const).some((weekday) => words(dateText(day, { weekday })) === typed)) return day;
  }
  const n = Number(/\b\d{1,3}\b/.exec(text) ?? 0);
  const ahead = new Intl.RelativeTimeFormat(LANGUAGE);
  if (words(ahead.format(n, "day")) === typed) return addDays(today(), n);
  return words(ahead.format(n, "week")) === typed ? addDays(today(), 7 * n) : undefined;
}

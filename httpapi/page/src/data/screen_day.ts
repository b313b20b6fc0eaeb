// The date that a typed line gets from the day of the screen on which it was typed.

import { dayAt, zone } from "../base/dates.ts";
import { instantOf } from "../base/instant.ts";
import { partOf, unclamped } from "../base/repeat.ts";
import type { Quick } from "../base/types.ts";
import { request } from "./client.ts";
import { lineOptions } from "./line_options.ts";
import type { Line } from "./queue.ts";

/** A Parser reads one line again: for a to-do that has a date, or as if it were typed at another time. */
type Parser = (more?: { date?: string; at?: string }) => Promise<Quick | undefined>;

/** A ScreenDay is the day that a screen gives to a line. */
export interface ScreenDay {
  day: string;
  isChosen?: boolean; // in a calendar
  typedOn: string;
  tz: string;
}

/** keepsOwnStart reports whether a repeat ignores the chosen day. rule is read from that day, and ownRule without it. */
function keepsOwnStart({ day, typedOn }: ScreenDay, rule: string, ownRule: string): boolean {
  const typed = unclamped(rule, day);
  if (partOf(typed, "BYMONTH")) return true; // "every 12 January" names its date
  if (day < typedOn && /BY|DAILY/.test(typed)) return true; // it would only be overdue

  const end = partOf(rule, "UNTIL");
  const ownEnd = partOf(ownRule, "UNTIL");
  return end !== ownEnd && end.slice(4) === ownEnd.slice(4); // "until 10 January" would move to another year
}

/**
 * startingOn returns the reading of a line whose time or repeat begins on the day of its screen. A repeat that
 * names its days begins on the first of them from then on. It returns undefined if the line's own reading stands.
 */
export async function startingOn(screen: ScreenDay, own: Quick, parse: Parser): Promise<Quick | undefined> {
  const { day, tz } = screen;
  if (day === screen.typedOn) return undefined; // a time that has passed means tomorrow
  if (own.parts.some(({ as }) => as === "date")) return undefined;
  if (own.entry.repeat && !screen.isChosen) return undefined;
  const quick = await parse({ date: day });
  if (!quick?.entry.repeat) return quick;

  const { entry } = quick;
  const rule = quick.entry.repeat;
  if (keepsOwnStart(screen, rule, own.entry.repeat ?? "")) return undefined;
  if (entry.date === day && rule.includes("BY")) {
    const dayBegins = instantOf(day, "00:00", tz) - (entry.time ? 1 : 0); // a time must lie ahead, even 0:00
    const first = await parse({ at: new Date(dayBegins).toISOString() });
    entry.date = first?.entry.date;
  }
  const end = partOf(rule, "UNTIL") || "99999999";
  return entry.date && entry.date.replaceAll("-", "") <= end ? quick : undefined;
}

/** lineRequest returns the fields of a request with which a node reads a line as of the time of typing. */
export const lineRequest = (line: Line): object => ({
  ...lineOptions(),
  tz: line.zone ?? zone,
  at: line.at,
  literal: line.literal.length ? line.literal : undefined,
});

/** defaultDate returns the date that the text of a line gets from the day of its screen. It is undefined if the text has its own. */
export async function defaultDate(line: Line, text: string): Promise<string | undefined> {
  if (!line.day) return undefined;
  const parse: Parser = async (more) => {
    const reply = await request("POST", "/v1/quick", {
      timeout: 10_000,
      readOnly: true,
      body: { ...lineRequest(line), text, ...more },
    });
    return reply.status === 200 ? (reply.body as Quick) : undefined;
  };
  const quick = await parse();
  if (!quick) return undefined;
  if (!quick.entry.date) return line.day;
  const screen: ScreenDay = {
    day: line.day,
    isChosen: line.isDayChosen,
    typedOn: dayAt(line.at),
    tz: line.zone ?? zone,
  };
  return (await startingOn(screen, quick, parse))?.entry.date;
}

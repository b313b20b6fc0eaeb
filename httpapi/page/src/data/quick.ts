// Parsing of quick-add lines. The node does it, because the page has no parser.

import { request } from "./client.ts";
import { lineOptions } from "./line_options.ts";
import { today } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import type { Quick } from "../base/types.ts";

/** translated returns a remark of the node in the page's language, or "" if the page has no words for it. */
function translated(remark: string, quick: Quick): string {
  if (remark.includes("add the year")) return t.yearRemark;
  return quick.entry.date ? "" : t.remark; // that says that no date was understood
}

/** parseLine parses a quick-add line. date is that of the to-do, and at the time of typing. It throws if no node replies in time. */
export async function parseLine(text: string, literal: string[] = [], more: { date?: string; at?: string } = {}): Promise<Quick> {
  const timeout = 1500; // ms
  const body = { text, ...(await lineOptions(timeout)), literal: literal.length ? literal : undefined, ...more };
  const reply = await request("POST", "/v1/quick", { body, readOnly: true, timeout });
  if (reply.status !== 200) throw reply.body;
  const quick = reply.body as Quick;
  return { ...quick, remarks: quick.remarks?.map((remark) => translated(remark, quick) || remark) };
}

/** typedReminders returns the reminder at the end of a line, if it has one. Any other is the default for new to-dos. */
export const typedReminders = (quick?: Quick): string[] | undefined =>
  quick?.parts.some(({ as }) => as === "remind") ? quick.entry.remind : undefined;

/** timeNeedsDay reports whether a line has a time that may belong to the screen's day. Alone, the node reads it as the next such time. */
export const timeNeedsDay = ({ entry, parts }: Quick, day: string, typedOn: string): boolean =>
  day !== typedOn && Boolean(entry.time) && !parts.some(({ as }) => as === "date" || as === "repeat");

/** parseNewLine parses a line as it will be added. If it names no date it gets day, which a time or a reminder in it needs. */
export async function parseNewLine(text: string, literal: string[], day?: string): Promise<Quick> {
  const quick = await parseLine(text, literal);
  const needsDay = day && (quick.entry.date ? timeNeedsDay(quick, day, today()) : quick.remarks);
  return needsDay ? parseLine(text, literal, { date: day }) : quick;
}

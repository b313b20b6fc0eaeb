// Parsing of quick-add lines. The node does it, because the page has no parser.

import { request } from "./client.ts";
import { dateOrder, zone } from "./dates.ts";
import { toast } from "./toast.ts";
import { t } from "./messages.ts";
import type { Fields, Quick } from "./types.ts";

/** parseLine parses a quick-add line. It throws if no node replies in time. */
export async function parseLine(text: string, literal: string[] = []): Promise<Quick> {
  const body = { text, tz: zone, date_order: dateOrder, literal: literal.length ? literal : undefined };
  const reply = await request("POST", "/v1/quick", { body, readOnly: true, timeout: 1500 });
  if (reply.status !== 200) throw reply.body;
  const quick = reply.body as Quick;
  return { ...quick, remarks: quick.remarks?.map(t.remark) };
}

/** parseSchedule parses "friday 9am" or "every 2 weeks". On failure it shows a toast and returns undefined. */
export async function parseSchedule(text: string): Promise<Fields | undefined> {
  if (/^(\d{4}-\d\d-\d\d)?$/.test(text.trim())) return { date: text.trim() };
  const quick = await parseLine("x " + text).catch(() => undefined);
  if (!quick) return void toast(t.offlineWhen);
  const { title, date, time, tz, repeat, repeat_from } = quick.entry;
  if (title !== "x" || !date) return void toast(t.notADate(text));
  return { date, time: time ?? "", tz: tz ?? "", ...(repeat && { repeat, repeat_from: repeat_from ?? "" }) };
}

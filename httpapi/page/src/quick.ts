// The node reads typed lines: the page has no parser of its own.

import { ask } from "./nodes.ts";
import { dateOrder, zone } from "./dates.ts";
import { say } from "./say.ts";
import { t } from "./words.ts";
import type { Fields, Quick } from "./types.ts";

/** read says what a line means. It fails when no node answers soon. */
export async function read(text: string, literal: string[] = [], signal?: AbortSignal): Promise<Quick> {
  const body = { text, tz: zone, date_order: dateOrder, literal: literal.length ? literal : undefined };
  const answer = await ask("POST", "/v1/quick", { body, reads: true, signal, patience: 1500 });
  if (answer.status !== 200) throw answer.body;
  const quick = answer.body as Quick;
  return { ...quick, remarks: quick.remarks?.map(t.remark) };
}

/** readWhen reads "friday 9am" or "every 2 weeks". If it cannot, it tells the person why and returns undefined. */
export async function readWhen(text: string): Promise<Fields | undefined> {
  if (/^(\d{4}-\d\d-\d\d)?$/.test(text.trim())) return { date: text.trim() };
  const quick = await read("x " + text).catch(() => undefined);
  if (!quick) return void say(t.offlineWhen);
  const { title, date, time, tz, repeat, repeat_from } = quick.entry;
  if (title !== "x" || !date) return void say(t.notADate(text));
  return { date, time: time ?? "", tz: tz ?? "", ...(repeat && { repeat, repeat_from: repeat_from ?? "" }) };
}

// Completes a waiting change with what only a node knows: the meaning of an edited line, and the ids of moved subtasks.

import { listZones, zone } from "../base/dates.ts";
import type { Entry, Fields, Quick } from "../base/types.ts";
import { request } from "./client.ts";
import { withReadings } from "./line_edits.ts";
import type { Change, Edit, Line } from "./queue.ts";
import { defaultDate, lineRequest } from "./screen_day.ts";
import { readWholeList, storedEntries, storedEntry } from "./store.ts";

/** readLine returns the fields that a text would have given a to-do of a list, if it had been typed as the line. */
async function readLine(list: string, line: Line, text = ""): Promise<Fields> {
  const body = { ...lineRequest(line), text };
  const reply = await request("POST", "/v1/quick", { timeout: 10_000, readOnly: true, body });
  if (reply.status !== 200) throw reply.body;

  const { entry } = reply.body as Quick;
  const typedIn = line.zone ?? zone;
  const needsZone = entry.time && (listZones().get(list) ?? typedIn) !== typedIn;
  return { ...entry, date: (await defaultDate(line, text)) ?? entry.date, tz: needsZone ? typedIn : undefined };
}

/** readEditedLine lets a node read an edited line and the line before it. Other edits stay as they are. It throws as get does. */
export async function readEditedLine(edit: Edit): Promise<Edit> {
  const { line, list, id, set } = edit;
  if (!line) return edit;
  const was = await readLine(list, line, line.text);
  const now = await readLine(list, line, set?.title);
  return withReadings(edit, was, now, storedEntry(list, id));
}

/** isMoved reports whether a stored to-do is the one that a subtask has become. A move gives it a uid that begins with its id. */
const isMoved = (e: Entry, { uid, formerId, created }: Entry): boolean =>
  uid ? e.uid === uid : e.created === created && Boolean(e.uid?.startsWith(`${formerId}-`));

/** findMovedSubtasks returns the stored to-do for each provisional id of a subtask that went along with a move. It throws as get does. */
export async function findMovedSubtasks({ saw = [], lists = [] }: Change): Promise<[id: number, stored?: Entry][]> {
  const names = lists.map(([name]) => name);
  for (const name of names) await readWholeList(name, true);
  const candidates = storedEntries().filter((e) => names.includes(e.list));
  return saw.filter((sub) => sub.formerId).map((sub) => [sub.id, candidates.find((e) => isMoved(e, sub))]);
}

// Drops a waiting add if somebody else has added the same to-do meanwhile.

import { dbGetAll } from "../base/storage.ts";
import type { Entry } from "../base/types.ts";
import { blockedChanges, dequeue, outcomeHandlers, pending, rememberForUndo } from "../data/changes.ts";
import { get, Unreachable } from "../data/client.ts";
import type { Waiting } from "../data/outbox.ts";
import { type Change, followed, isNeeded, isTwin, type QuickAdd, uidOf } from "../data/queue.ts";
import { storedLists } from "../data/store.ts";
import { hasDetails } from "../data/suggestions.ts";

const words = TEXTS("adding");

const maxCandidates = 100; // open to-dos that contain the words of the title

const isBare = (e: Entry): boolean => !(hasDetails(e) || e.date || e.start || e.tags?.length || e.remind?.length);

/** twinsOf asks a node, because the queue is sent before the stream has brought the store up to date. It throws only Unreachable. */
async function twinsOf(typed: QuickAdd): Promise<Entry[]> {
  const text = /[\p{L}\p{N}]/u.test(typed.text) ? ` & "${typed.text.replace(/["\\]/g, "\\$&")}"` : "";
  const query = { filter: `open & no:sub${text}`, limit: String(maxCandidates) };
  try {
    const page = await get<{ entries: Entry[] }>(`/v1/lists/${encodeURIComponent(typed.list)}/entries`, query);
    return page.entries.filter((e) => isTwin(e, typed));
  } catch (error) {
    if (error instanceof Unreachable) throw error;
    return [];
  }
}

/** dropIfTwin removes an add without details from the queue if its list has a twin of it, and nothing else waits for it. */
export async function dropIfTwin(c: Change): Promise<void> {
  const { typed } = followed(c, storedLists());
  if (!typed || typed.day || Object.values(typed.fields ?? {}).some(Boolean)) return;
  const [twins, uid] = [await twinsOf(typed), uidOf(c)];
  const twin = twins.find(isBare);
  if (!twin || twins.some((e) => e.uid === uid)) return; // an earlier attempt may have stored it
  const comments = await dbGetAll<Waiting>("outbox");
  const queue = [...pending(), ...blockedChanges()];
  if (isNeeded(c, queue) || !queue.includes(c) || comments.some((w) => w?.to?.uid === uid)) return;
  outcomeHandlers.numbered(-c.n, twin);
  dequeue(c);
  rememberForUndo(c.says, { revert(): void {} }); // otherwise Undo would take back the change before it
  outcomeHandlers.dropped(c, words.twin(twin.title));
}

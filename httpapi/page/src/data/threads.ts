// Reads the comments of to-dos and their files. The browser keeps them, so that they show offline. See threads_ahead.ts.

import { dbDelete, dbGet, dbGetAll, dbPut } from "../base/storage.ts";
import type { Attachment, Comment } from "../base/types.ts";
import { type Signal, signal, untrack } from "../base/view.ts";
import { get, newKey, request } from "./client.ts";
import { download } from "./file_requests.ts";
import { historyId, lists, storedEntry, storedLists } from "./store.ts";

const maxKept = 50e6; // bytes of threads and pictures
const rowBytes = 4096; // counted for each of them, which also limits their number
const timeout = 10_000; // ms

/** An Address names a stored to-do. */
export interface Address {
  list: string;
  id: number;
}

export const pathOf = ({ list, id }: Address): string => `/v1/lists/${encodeURIComponent(list)}/entries/${id}`;

/** threadKey names the thread of a to-do. It outlasts a new name of the list, but not a restore or a rollback. */
export function threadKey({ list, id }: Address): string {
  const known = untrack(() => storedLists().get(list) ?? lists().get(list)); // a new name may still wait
  return `${historyId()}/${known?.id ?? list}/${id}`;
}

/** The last comment that this page stored or deleted. An open thread shows that before it is read again. */
export const ownChange: Signal<{ thread: string; comment: Comment; deleted?: boolean } | undefined> =
  signal<ReturnType<typeof ownChange>>(undefined);

/** A Use describes a kept thread or picture. The key of a picture is its SHA-256. Release 0.3.0 writes only the first three fields. */
export interface Use {
  key: string;
  size: number;
  at: number; // when it was last opened or fetched
  saved?: boolean; // the value is stored too
  rev?: number; // of a thread: it is at least as new as this revision of its to-do
  pictures?: { id: number; file: Attachment }[]; // of a thread
}

/** roomFor returns what a value of some bytes counts towards the limit. */
export const roomFor = (size: number): number => size + rowBytes;

/** The keys of the values that are fetched ahead. They are deleted last, or they would be fetched again and again. */
export const wantedAhead: Signal<ReadonlySet<string>> = signal<ReadonlySet<string>>(new Set());

/** Whether the browser has refused to keep the last value. */
export const keepFailed: Signal<boolean> = signal(false);

let writes: Promise<unknown> = Promise.resolve();

/** inTurn runs one write after the other, so that a value and its Use match. */
function inTurn<T>(write: () => Promise<T>): Promise<T> {
  const done = writes.then(write);
  writes = done.catch(() => {});
  return done;
}

const remove = (key: string): Promise<unknown> => dbDelete("opened", key).then(() => dbDelete("uses", key));

/** forget deletes a kept value. */
export const forget = (key: string): Promise<unknown> => inTurn(() => remove(key));

/** allUses describes all kept values, by their keys. */
export const allUses = async (): Promise<Map<string, Use>> =>
  new Map((await inTurn(() => dbGetAll<Use>("uses"))).map((use) => [use.key, use]));

/** keep saves a value, and deletes those that were opened longest ago until all fit. The page may close between any two steps. */
async function keep(use: Omit<Use, "at">, value: unknown): Promise<void> {
  const { key, size, pictures } = use;
  const isListed = await dbPut("uses", key, { key, size, pictures, at: Date.now() });
  const rank = (one: Use): number => (one.key === key ? 2 : Number(wantedAhead().has(one.key)));
  let total = 0;
  for (const one of (await dbGetAll<Use>("uses")).sort((a, b) => rank(b) - rank(a) || b.at - a.at)) {
    total += roomFor(one.size);
    if (total > maxKept) await remove(one.key);
  }
  keepFailed.set(!(isListed && (await dbPut("opened", key, value))));
  await (keepFailed() ? remove(key) : dbPut("uses", key, { ...use, at: Date.now(), saved: true }));
}

/** isPicture reports whether the page may show a type. Any other file could run scripts, so it is only saved. */
export const isPicture = (type = ""): boolean => /^image\/(jpeg|png|gif|webp)$/.test(type);

async function keepPicture({ type, sha256: key, size }: Attachment, bytes: ArrayBuffer): Promise<void> {
  if (isPicture(type)) await inTurn(() => keep({ key, size }, bytes));
}

/** keptThread returns the comments of a to-do as they were last seen here. */
export const keptThread = async (e: Address): Promise<Comment[]> =>
  (await dbGet<Comment[]>("opened", threadKey(e))) ?? [];

function keepThread(key: string, comments: Comment[], rev?: number): Promise<unknown> {
  const pictures = comments.flatMap(({ id, attachment: file }) => (file && isPicture(file.type) ? { id, file } : []));
  return comments.length
    ? keep({ key, size: 2 * JSON.stringify(comments).length, rev, pictures }, comments)
    : remove(key);
}

/** keepOwnComment adds a comment that this page has stored to the kept thread. bytes are those of its file. */
export async function keepOwnComment(e: Address, comment: Comment, bytes?: ArrayBuffer): Promise<void> {
  await inTurn(async () => {
    const others = (await keptThread(e)).filter((c) => c.id !== comment.id);
    await keepThread(
      threadKey(e),
      [...others, comment].sort((a, b) => a.id - b.id),
    );
  });
  if (bytes && comment.attachment) await keepPicture(comment.attachment, bytes);
}

const revOf = ({ list, id }: Address): number => storedEntry(list, id)?.rev ?? 0;

/** readThread returns the comments of a to-do, oldest first, and keeps them. It throws as get does. */
export async function readThread(e: Address): Promise<Comment[]> {
  const [key, rev] = [threadKey(e), revOf(e)];
  const { comments } = await get<{ comments: Comment[] }>(`${pathOf(e)}/comments`);
  void inTurn(() => keepThread(key, comments, rev));
  return comments;
}

/** keptUse describes a kept value, once the earlier writes are done. */
export const keptUse = (key: string): Promise<Use | undefined> => inTurn(() => dbGet<Use>("uses", key));

/** deleteComment deletes a comment permanently. It throws the node's Problem, or Unreachable. */
export async function deleteComment(e: Address, comment: Comment): Promise<void> {
  const [thread, list] = [threadKey(e), lists().get(e.list)?.id];
  const reply = await request("DELETE", `${pathOf(e)}/comments/${comment.id}`, { key: newKey(), lists: list, timeout });
  if (reply.status >= 300 && (reply.body as { reason?: string })?.reason !== "no_comment") throw reply.body;
  ownChange.set({ thread, comment, deleted: true });
}

async function keptFile({ sha256: key, size }: Attachment): Promise<ArrayBuffer | undefined> {
  const bytes = await dbGet<ArrayBuffer>("opened", key);
  if (bytes) void inTurn(() => dbPut("uses", key, { key, size, at: Date.now(), saved: true }));
  return bytes;
}

let downloads: Promise<unknown> = Promise.resolve();

/** readFile returns the bytes of an attachment. Downloads run one at a time, so that ticks find a free connection. */
export async function readFile(e: Address, id: number, file: Attachment): Promise<ArrayBuffer> {
  const kept = await keptFile(file);
  if (kept) return kept;
  const fetchFile = async (): Promise<ArrayBuffer> => {
    const bytes = await download(`${pathOf(e)}/attachments/${id}?consistency=stale`);
    await keepPicture(file, bytes);
    return bytes;
  };
  const bytes = downloads.then(async () => (await keptFile(file)) ?? fetchFile()); // the one before may be the same file
  downloads = bytes.catch(() => {});
  return bytes;
}

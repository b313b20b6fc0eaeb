// Keeps the browser's threads and pictures in step with the store. It fetches those of open to-dos ahead, and deletes those that are gone.
//
// Each pass compares what is kept with the store, and follows no events. So it also covers what happened while the page was closed.

import { maxSmallBytes } from "../base/photo.ts";
import type { Entry } from "../base/types.ts";
import { effect, scope, signal, until } from "../base/view.ts";
import { pending } from "./changes.ts";
import { sleep, Unreachable } from "./client.ts";
import { unsentComments } from "./comment_counts.ts";
import { storedEntries, storedLists } from "./store.ts";
import { connected } from "./stream.ts";
import {
  allUses,
  forget,
  keepFailed,
  keptUse,
  readFile,
  readThread,
  roomFor,
  threadKey,
  type Use,
  wantedAhead,
} from "./threads.ts";

const maxThreads = 300; // of the to-dos that changed last
const maxTextBytes = 10e6; // the thread that passes it is the last
const maxBytes = 40e6; // with the pictures; the rest of the 50 MB is for what the user opens
const minDelay = 1000; // ms from a change to the next pass
const retryDelay = 5000; // ms

type Todos = Map<string, Entry>; // by the key of the thread

/** Whether another pass should begin. That also ends the running one, so deleting does not wait for downloads. */
const due = signal(false);

const savesData = (): boolean => Boolean((navigator as { connection?: { saveData?: boolean } }).connection?.saveData);

const isSending = (): boolean => pending().length > 0 || unsentComments() > 0;

/** mayGoOn waits until the browser is idle, and reports whether the pass may make another request. */
async function mayGoOn(): Promise<boolean> {
  await new Promise((resolve) => window.requestIdleCallback?.(resolve, { timeout: minDelay }) ?? setTimeout(resolve));
  return !due() && connected();
}

/** commented returns the stored to-dos that have comments. The one that changed last comes first. */
function commented(): Todos {
  const all = storedEntries().filter((e) => (e.comment_count || e.attachment_count) && storedLists().has(e.list));
  return new Map(all.sort((a, b) => b.rev - a.rev).map((e) => [threadKey(e), e]));
}

/** prune deletes all but the threads of some to-dos and their pictures. It returns the rest. */
async function prune(todos: Todos): Promise<Map<string, Use>> {
  const uses = await allUses();
  const pictures = [...uses.values()].flatMap((use) => (todos.has(use.key) && use.pictures) || []);
  const hashes = new Set(pictures.map(({ file }) => file.sha256));
  for (const key of uses.keys()) if (!todos.has(key) && !hashes.has(key) && uses.delete(key)) await forget(key);
  return uses;
}

/** fetchInto runs a read that keeps its result, and notes that in uses. It throws Unreachable. */
async function fetchInto(uses: Map<string, Use>, key: string, read: () => Promise<unknown>): Promise<void> {
  await read().catch((error) => (error instanceof Unreachable ? Promise.reject(error) : forget(key)));
  const use = await keptUse(key);
  if (use) uses.set(key, use);
  else uses.delete(key);
}

/** refresh reads the kept threads whose to-do has changed, because a comment may be deleted. It reports whether it has finished. */
async function refresh(todos: Todos, uses: Map<string, Use>): Promise<boolean> {
  for (const [key, e] of todos) {
    if (!uses.has(key) || (uses.get(key)?.rev ?? 0) >= e.rev) continue;
    if (!(await mayGoOn())) return false;
    const before = uses.get(key)?.pictures ?? [];
    await fetchInto(uses, key, () => readThread(e));
    if (before.some(({ id }) => !uses.get(key)?.pictures?.some((now) => now.id === id))) await prune(todos);
  }
  return true;
}

/** fetchAhead fetches the missing threads of open to-dos, and then their small pictures. */
async function fetchAhead(todos: Todos, uses: Map<string, Use>): Promise<void> {
  const open = [...todos].filter(([, e]) => !e.done).slice(0, maxThreads);
  const wanted = new Set<string>();
  const has = async (key: string, read: () => Promise<unknown>): Promise<boolean> => {
    if (uses.get(key)?.saved) return true;
    if (!(await mayGoOn()) || keepFailed() || isSending()) return false;
    await fetchInto(uses, key, read);
    return true;
  };
  let total = 0;
  for (const [key, e] of open) {
    if (total > maxTextBytes) break;
    if (!(await has(key, () => readThread(e)))) return;
    total += roomFor(uses.get(key)?.size ?? 0);
    wanted.add(key);
  }
  const pictures = open
    .filter(([key]) => wanted.has(key))
    .flatMap(([key, e]) => (uses.get(key)?.pictures ?? []).map((picture) => ({ e, ...picture })).reverse())
    .filter(({ file }) => {
      if (file.size > maxSmallBytes || wanted.has(file.sha256)) return false;
      total += roomFor(file.size);
      return total <= maxBytes && wanted.add(file.sha256);
    });
  wantedAhead.set(wanted);
  for (const { e, id, file } of pictures) if (!(await has(file.sha256, () => readFile(e, id, file)))) return;
}

async function pass(): Promise<void> {
  const todos = commented();
  const uses = await prune(todos);
  if ((await refresh(todos, uses)) && !savesData()) await fetchAhead(todos, uses);
}

/** keepThreads runs a pass after each change. Call it once the to-dos are loaded, because it deletes the threads of all others. */
export async function keepThreads(): Promise<never> {
  let isPlanned = false;
  const plan = (): void => {
    const [{ length }] = [storedEntries(), storedLists(), connected(), isSending()]; // each of them asks for a pass
    if (isPlanned) return;
    isPlanned = true;
    const begin = (): void => {
      isPlanned = false;
      due.set(true);
    };
    setTimeout(begin, Math.max(minDelay, length / 5)); // a larger store takes longer to compare
  };
  scope(() => effect(plan));
  for (;;) {
    await until(() => due() && connected()); // the store is emptied and read again only while there is no stream
    due.set(false);
    await pass().catch(() => void sleep(retryDelay).then(plan));
  }
}

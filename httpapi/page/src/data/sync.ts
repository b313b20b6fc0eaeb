// Starts the page's copy of the data and keeps it current. It needs no screen.

import { today, zone } from "../base/dates.ts";
import { selectDatabase } from "../base/storage.ts";
import type { InitialData, Item } from "../base/types.ts";
import { effect, type Signal, signal, until } from "../base/view.ts";
import { isOwnUid, resumeQueue } from "./changes.ts";
import { initToken, person, renewToken, sleep } from "./client.ts";
import { keepWriters } from "./people.ts";
import { preferences, readPreferences } from "./preferences.ts";
import { initRole } from "./role.ts";
import { signedInAs } from "./session.ts";
import { readFirstRows, readSnapshot, saveSnapshots } from "./snapshots.ts";
import {
  applyEvent,
  awaitCheck,
  awaitSnapshot,
  canResumeFrom,
  dropEntries,
  holdsValues,
  initStore,
  isSkipped,
  lastEventId,
  loadSnapshot,
  markRollback,
  readAll,
  readDone,
  readLists,
  readNewLists,
  readPosition,
  reload,
  resumeFrom,
  type Snapshot,
  setLastEventId,
  setResumedLists,
  storedLists,
} from "./store.ts";
import { connected, subscribe } from "./stream.ts";
import "./zones.ts";

/** initData takes the user and the first rows from the data that is embedded in the document. */
export function initData(start: InitialData): void {
  selectDatabase(start.person?.id ?? "");
  initToken(start.token ?? "", start.person?.id ?? "");
  signedInAs.set(start.person?.name ?? "");
  initRole(start.person);
  initStore(start);
  if (start.preferences) preferences.set(start.preferences);
}

/** Whether the page has started from its copy, and has not got all that it missed. */
export const isCatchingUp: Signal<boolean> = signal(false);

/** The lists whose open to-dos all came with that copy. */
export const copiedLists: Signal<string[]> = signal<string[]>([]);

/** lacksCopy reports whether the page has started without saved to-dos, and no node has answered yet. */
export const lacksCopy = (): boolean => isCatchingUp() && storedLists().size === 0;

const maxWait = 1000; // ms for which a start waits for a page token, or for the stream

interface Listener {
  show?(): Promise<unknown>; // called when the copy's first rows are in the store; it resolves when they are painted
  inBackground(): boolean; // whether it needs changes while the page is hidden
  onItem(item: Item): void;
  subscribed(): void;
}

/** Rest reads the to-dos that the stream does not bring. */
type Rest = () => Promise<unknown>;

/** insist repeats a read until it succeeds. */
async function insist<T>(read: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await read();
    } catch {
      await sleep(1000);
    }
  }
}

/** newLists returns the Rest of a snapshot from which the stream resumes. Call it before the stream changes the lists. */
function newLists(saved: Snapshot): Rest {
  const names = saved.known ?? saved.lists.map((l) => l.name);
  const known = new Set(names.filter((name) => storedLists().has(name)));
  for (const l of saved.lists) if (l.values && !holdsValues(l.name)) known.delete(l.name); // it was saved without its entries
  setResumedLists(known);
  return () => readNewLists(saved, known);
}

/** fromDocument adds the saved to-dos to the rows of a node's document, if the stream can bring them up to date. */
async function fromDocument(isWanted: () => boolean): Promise<Rest> {
  const position = lastEventId;
  const copy = readSnapshot();
  const reading = copy.then((saved) => (saved && canResumeFrom(saved) ? saved : undefined));
  // The saved to-dos wait for the stream's first changes, so that none shows which is done by now. A slow stream does not hold them up.
  const resumed = reading.then(async (saved) => {
    if (saved) await Promise.race([until(connected), sleep(maxWait)]);
    if (saved && isWanted()) resumeFrom(saved);
  });
  awaitSnapshot(resumed);
  const saved = await reading;
  if (saved) setLastEventId(saved.last);
  const rest = saved ? newLists(saved) : readAll;
  const unused = saved ? undefined : await copy; // the stream does not start from it, and so cannot reveal a rollback
  await resumeQueue(unused && insist(async () => (await isSkipped(unused.last, position)) && markRollback()));
  return () => resumed.then(() => rest());
}

function showSnapshot(saved: Snapshot): void {
  loadSnapshot(saved);
  copiedLists.set(saved.complete ? saved.lists.map((l) => l.name) : (saved.known ?? []));
  if (saved.preferences) preferences.set(saved.preferences);
}

/** showCopy shows the saved to-dos, those of the first screen before the others. It returns all of them. */
async function showCopy(listener: Listener, queued: Promise<void>): Promise<Snapshot | undefined> {
  const [first] = await Promise.all([readFirstRows(), queued]);
  if (first) showSnapshot(first);
  if (first) await listener.show?.();
  const saved = await readSnapshot();
  if (first && saved && saved.last !== first.last) dropEntries(() => true);
  if (saved) showSnapshot(saved);
  await listener.show?.();
  return saved;
}

/** check compares the copy with the cluster. It reads everything if the stream cannot bring the copy up to date. */
async function check(saved?: Snapshot): Promise<Rest> {
  const [position] = saved ? await Promise.all([readPosition(), readLists()]) : [];
  if (!saved || !canResumeFrom(saved, position)) {
    const copied = new Set(saved?.entries);
    await reload((e) => !e.done || copied.has(e)); // another done to-do was just read, because its address was opened
    return async () => {};
  }
  dropEntries((e) => !storedLists().has(e.list));
  return newLists(saved);
}

/** fromCopy starts the page without a request. It resolves once a node has answered, which may be much later. */
async function fromCopy(listener: Listener): Promise<Rest> {
  isCatchingUp.set(true);
  let release = (): void => {};
  const checked = new Promise<void>((resolve) => (release = resolve));
  awaitCheck(checked);
  const shown = showCopy(listener, resumeQueue(checked));
  const token = person && Promise.race([renewToken(), sleep(maxWait)]); // it leaves if the copy is no longer the user's
  const saved = await shown;
  await token;
  listener.subscribed();
  const rest = await insist(() => check(saved));
  saveSnapshots();
  release();
  return rest;
}

/** synchronize sends the changes of an earlier visit and follows the cluster's. It resolves when all open to-dos are loaded. */
export async function synchronize(start: InitialData, listener: Listener): Promise<void> {
  let hasReloaded = false;
  void keepWriters();
  const rest = await (start.last ? fromDocument(() => !hasReloaded) : fromCopy(listener));
  subscribe({
    lastEventId: () => lastEventId,
    inBackground: listener.inBackground,
    onEvent(change, id) {
      if (change) applyEvent(change, isOwnUid);
      for (const item of change?.items ?? []) listener.onItem(item);
      setLastEventId(id);
    },
    restart() {
      hasReloaded = true;
      return insist(() => reload());
    },
  });
  if (start.last) listener.subscribed();
  effect(() => void (connected() && readPreferences()));
  await insist(async () => {
    await until(connected);
    if (!hasReloaded) await rest();
    await readDone(today(), zone);
  });
  isCatchingUp.set(false);
  if (start.last) saveSnapshots(); // before now, the document's few rows would have replaced a whole copy
}

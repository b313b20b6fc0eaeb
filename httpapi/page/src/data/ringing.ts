// The reminders that have rung in this browser. They stay until the user answers them, also over a reload.

import { dbGet, dbPut } from "../base/storage.ts";
import type { Entry } from "../base/types.ts";
import { computed, signal } from "../base/view.ts";
import { findEntry } from "./changes.ts";
import { person } from "./client.ts";
import { type Snooze, snoozes } from "./snoozes.ts";
import { lists, storedEntry } from "./store.ts";

type Occurrence = Pick<Entry, "list" | "id" | "date" | "completed">;

/** A Ring is the latest reminder of a to-do. An answered one is kept, because the stream may deliver it again after a reload. */
export interface Ring extends Occurrence {
  at: string;
  time?: string; // of the to-do, "" for none; releases up to 0.13.0 save none
  listId?: string; // it outlasts a rename
  answered?: boolean;
}

const maxRings = 100;

const stored = signal<Ring[]>([]);

/** rings returns the reminders with the present names of their lists. */
const rings = computed(() =>
  stored().map((ring) => {
    const list = ring.listId && [...lists().values()].find(({ id }) => id === ring.listId);
    return list ? { ...ring, list: list.name } : ring;
  }),
);

let tabs: BroadcastChannel | undefined;
let loaded: Promise<void> | undefined;

const isOf = (a: Occurrence, b: Occurrence): boolean => a.list === b.list && a.id === b.id;

function store(all: Ring[]): void {
  stored.set(all);
  tabs?.postMessage(all);
  void dbPut("picture", "rings", all);
}

/** loadRings reads the saved reminders, and follows those of the user's other tabs. */
export function loadRings(): Promise<void> {
  loaded ??= dbGet<Ring[]>("picture", "rings").then((saved) => {
    if (Array.isArray(saved)) stored.set(saved);
    tabs = new BroadcastChannel(`rings ${person}`);
    tabs.onmessage = (event): void => stored.set(event.data);
  });
  return loaded;
}

/** addRing records a reminder, unless the same or a later one of its to-do has rung. */
export async function addRing(todo: Occurrence & Pick<Entry, "time">, at: string): Promise<void> {
  const { list, id, date, time = "", completed } = todo;
  await loadRings();
  const ring = { list, id, date, time, completed, at, listId: lists().get(list)?.id };
  if (rings().some((r) => isOf(r, ring) && Date.parse(r.at) >= Date.parse(at))) return;
  store([...rings().filter((r) => !isOf(r, ring)), ring].slice(-maxRings));
}

/** ringEndedSnoozes records the saved snoozes that have ended. No timer rings them while the page is closed or asleep. */
export async function ringEndedSnoozes(): Promise<void> {
  const saved = (await dbGet<Ring[]>("picture", "snoozes")) ?? [];
  for (const ring of saved) if (Date.parse(ring.at) <= Date.now()) await addRing(ring, ring.at);
}

/** saveSnoozes replaces the saved snoozes. The node lists none that has ended, so those ring first. */
export async function saveSnoozes(all: Snooze[]): Promise<void> {
  const ringOf = (snooze: Snooze): Ring => {
    const { list, id, date, time, completed, until } = { ...snooze, ...storedEntry(snooze.list, snooze.id) };
    return { list, id, date, time, completed, at: until };
  };
  const coming = all.map(ringOf);
  await ringEndedSnoozes();
  await dbPut("picture", "snoozes", coming);
}

/** answer ends a reminder. */
export const answer = (ring: Ring): void => store(rings().map((r) => (isOf(r, ring) ? { ...r, answered: true } : r)));

/** isOpen reports whether a reminder needs an answer. A tick, a new date or time, or a snooze from elsewhere is one. */
function isOpen(ring: Ring): boolean {
  const e = ring.answered ? undefined : findEntry(ring.list, ring.id);
  if (!e || e.done || e.date !== ring.date || e.completed !== ring.completed) return false;
  if (ring.time !== undefined && ring.time !== (e.time ?? "")) return false;
  return !snoozes().some((s) => isOf(s, ring) && Date.parse(s.until) > Date.parse(ring.at));
}

/** ringing returns the reminders that wait for an answer, the oldest first. */
export const ringing: () => Ring[] = computed(() => rings().filter(isOpen));

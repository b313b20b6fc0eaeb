// Holds: a row that was just ticked stays in place and ticked, whoever ticked it. So does a row that the user has tapped to untick
// or remove it. All leave together after the last tick or tap.

import { completedAt } from "../base/completion.ts";
import type { Entry } from "../base/types.ts";
import { computed, signal } from "../base/view.ts";
import { keyOf } from "./queue.ts";
import { steady } from "./steady.ts";

const holdTime = { mine: 5000, theirs: 3000 }; // ms
const maxHeld = 100; // rows; beyond that, the ticks of others delay nothing, because a program may tick without end

/** The uids of the to-dos that this page added. */
export const ownUids = new Set<string | undefined>();

/** The row keys of the to-dos whose tick waits in the queue. They are shown as done already. */
export const waitingTicks = new Set<string>();

/** A Shown is a to-do as a row shows it. A repeating to-do stays open, so its completed occurrence is a copy. */
export interface Shown extends Entry {
  copy?: "held" | "past"; // in place of the to-do, or among the done ones
}

/** rowKey identifies a row before and after its to-do gets its id. */
export const rowKey = (e: Shown): string =>
  (e.uid && ownUids.has(e.uid) ? e.uid : keyOf(e.list, e.id)) + (e.copy === "past" ? "/done" : "");

/** todoKey is the rowKey of a to-do itself, also for the row of a past occurrence. */
export const todoKey = (e: Shown): string => rowKey(e.copy ? { ...e, copy: undefined } : e);

interface Hold {
  before: Entry; // the to-do before the tick
  mine: boolean;
}

/** The holds, by row key. */
export const holds = signal<ReadonlyMap<string, Hold>>(new Map());

/** heldTest returns a test for whether a to-do is held. It is quick for those that are not. */
export const heldTest: () => (e: Entry) => boolean = computed(() => {
  const all = holds();
  const ids = new Set([...all.values()].map(({ before }) => before.id));
  const hasDrafts = [...ids].some((id) => id < 0); // they may have got another id since
  return (e) => (hasDrafts || ids.has(e.id)) && all.has(rowKey(e));
});

/** The keys of the rows that the user has just tapped on this screen. See inPlace. */
export const tappedKeys = signal<ReadonlySet<string>>(new Set());

let timers = 0; // one for each recent tick or tap

/** releaseRows lets all held and tapped rows leave. */
export function releaseRows(): void {
  holds.set(new Map());
  tappedKeys.set(new Set());
}

function releaseAfter(ms: number): void {
  const release = async (): Promise<void> => {
    await steady();
    timers--;
    if (timers === 0) releaseRows();
  };
  timers++;
  setTimeout(release, ms);
}

/** holdTapped keeps the row with a key where it is. */
export function holdTapped(key: string): void {
  tappedKeys.set(new Set(tappedKeys()).add(key));
  releaseAfter(holdTime.mine);
}

/**
 * inPlace returns items in which the rows with heldKeys stay where they were: each follows the row that was above it, and one that
 * was absent stays absent. latest returns the present state of a row that items no longer has, or undefined to let it go.
 */
export function inPlace<T>(
  items: () => T[],
  keyOfItem: (item: T) => string,
  latest = (item: T): T | undefined => item,
  heldKeys: () => ReadonlySet<string> = tappedKeys,
): () => T[] {
  let shown: T[] = [];
  const withHeld = (fresh: T[], held: ReadonlySet<string>): T[] => {
    const rows = fresh.filter((item) => !held.has(keyOfItem(item)));
    const freshByKey = new Map(fresh.map((item) => [keyOfItem(item), item]));
    const above = new Set<string>();
    for (const item of shown) {
      const key = keyOfItem(item);
      const row = held.has(key) && (freshByKey.get(key) ?? latest(item));
      if (row) rows.splice(rows.findLastIndex((other) => above.has(keyOfItem(other))) + 1, 0, row);
      above.add(key);
    }
    return rows;
  };
  return computed(() => {
    shown = heldKeys().size > 0 ? withHeld(items(), heldKeys()) : items();
    return shown;
  });
}

/** hold keeps the rows of to-dos that are being completed. */
export function hold(todos: Entry[], mine: boolean): void {
  if (todos.length === 0) return;
  const added = todos.map((before): [string, Hold] => [rowKey(before), { before, mine }]);
  holds.set(new Map([...holds(), ...added]));
  if (!mine && timers > 0 && holds().size > maxHeld) return;
  releaseAfter(mine ? holdTime.mine : holdTime.theirs);
}

/** withHold returns the occurrence that was just completed in place of a repeating to-do, and otherwise the to-do. */
export function withHold(e: Shown): Shown {
  const before = holds().size > 0 && e.repeat && !e.done && holds().get(rowKey(e))?.before;
  if (!before || completedAt(e) <= completedAt(before)) return e;
  const { date, time, tz, due, start } = before;
  return { ...e, date, time, tz, due, start, done: true, copy: "held" };
}

/** withDoneRow returns the to-dos that have a row among the done ones. */
export function withDoneRow(all: Entry[]): Entry[] {
  const isHeld = heldTest();
  return all.filter((e) => (e.done || (e.repeat && e.completed && !e.reopened)) && !isHeld(e));
}

/** doneRows returns the rows of done to-dos, newest first. That of a repeating to-do is its last occurrence. */
export const doneRows = (all: Entry[]): Shown[] =>
  all
    .toSorted((a, b) => completedAt(b) - completedAt(a))
    .map((e) => (e.done ? e : { ...e, done: true, date: undefined, time: undefined, copy: "past" }));

/** isTheirTick reports whether somebody else has just ticked a to-do. A tap on it was meant to tick it too. */
export const isTheirTick = (e: Shown): boolean => e.done && holds().get(rowKey(e))?.mine === false;

// The to-dos by list, day, assignee and parent, and their counts. Screens read these groups, so that no change sorts all to-dos.

import { dayAt, deviceZone, due, listZones, today } from "../base/dates.ts";
import { type Groups, grouper } from "../base/groups.ts";
import type { Entry } from "../base/types.ts";
import { computed, untrack } from "../base/view.ts";
import { entries, findEntry, positionOf } from "./changes.ts";
import { heldTest, holds, inPlace, rowKey, type Shown, todoKey, withHold } from "./holds.ts";
import { keyOf } from "./store.ts";

/** grouped keeps the groups of source. It starts anew when a signal changes that basis reads. */
function grouped(source: () => Shown[], key: (e: Shown) => string, basis?: () => unknown): () => Groups<Shown> {
  const group = computed(() => {
    basis?.();
    return grouper(key);
  });
  return computed(() => {
    const [update, all] = [group(), source()];
    return untrack(() => update(all));
  });
}

const zones = (): unknown => [deviceZone(), listZones()];

/** listed has the to-dos with a row: the open ones and those that were just completed. held has only the latter. */
const rows = computed(() => {
  const isHeld = heldTest();
  const listed: Shown[] = [];
  const held: Shown[] = [];
  for (const e of entries()) {
    const shown = isHeld(e) ? withHold(e) : undefined;
    if (shown?.done) held.push(shown);
    if (shown || !e.done) listed.push(shown ?? e);
  }
  return { listed, held };
});

const listed = (): Shown[] => rows().listed;
const lists = grouped(entries, (e) => e.list);
const openLists = grouped(entries, (e) => (e.done ? "" : e.list));
const parents = grouped(entries, (e) => (e.parent ? keyOf(e.list, e.parent) : ""));
const assignees = grouped(listed, (e) => e.assignee ?? "");
const completions = grouped(entries, (e) => (e.completed ? dayAt(e.completed) : ""), deviceZone);

/** byDay has the listed to-dos by the day on which they are due. */
export const byDay: () => Groups<Shown> = grouped(listed, (e) => (e.date ? due(e).day : ""), zones);

/** inList returns the loaded to-dos of a list, in no order. */
export const inList = (list: string): Entry[] => lists().get(list) ?? [];
/** openIn returns the open to-dos of a list, in no order. */
export const openIn = (list: string): Entry[] => openLists().get(list) ?? [];
/** subtasksOf returns the loaded subtasks of a to-do. */
export const subtasksOf = (e: Entry): Entry[] => parents().get(keyOf(e.list, e.id)) ?? [];
/** completedOn returns the loaded to-dos that were last completed on a day. */
export const completedOn = (day: string): Entry[] => completions().get(day) ?? [];

/** beforeTick returns a to-do as it was before a tick that has just passed its turn on. */
export const beforeTick = (e: Entry): Entry => (holds().size > 0 && holds().get(rowKey(e))?.before) || e;

/** assignedTo returns the listed to-dos of an account. One that was just ticked stays, although its turn has passed. */
export function assignedTo(account: string): Shown[] {
  const passed = rows().held.filter((e) => e.assignee !== account && beforeTick(e).assignee === account);
  return [...(assignees().get(account) ?? []), ...passed];
}

/** countOpen returns the number of open to-dos in all lists. */
export const countOpen = (): number => listed().length - rows().held.length;

/** countUpcoming returns the number of open to-dos that are due after today. */
export function countUpcoming(): number {
  const now = today();
  let count = -rows().held.filter((e) => due(e).day > now).length;
  for (const [day, all] of byDay()) if (day > now) count += all.length;
  return count;
}

/** dueByToday has the listed to-dos that have started, and are due today or overdue. They are in no order. */
export const dueByToday: () => Shown[] = computed(() => {
  const now = today();
  const days = [...byDay().keys()].filter((day) => day <= now);
  return days.flatMap((day) => byDay().get(day) ?? []).filter((e) => !e.start || e.start <= now);
});

/** todosInPlace is inPlace for to-dos. A row that has left them shows its to-do as it is now. */
export function todosInPlace(todos: () => Shown[], heldKeys?: () => ReadonlySet<string>): () => Shown[] {
  const latest = ({ list, id, copy }: Shown): Shown | undefined => {
    const e = findEntry(list, id);
    return e && copy === "past" ? { ...e, copy } : e;
  };
  return inPlace(todos, todoKey, latest, heldKeys);
}

/** inOrder returns to-dos in the manual order of their list. */
export const inOrder = <T extends Entry>(all: T[]): T[] =>
  all
    .map((e) => ({ e, position: positionOf(e) }))
    .sort((a, b) => a.position - b.position)
    .map(({ e }) => e);

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

/** byTime returns to-dos by day, time, priority, list and manual order. A missing day, time or priority sorts last. */
export function byTime<T extends Entry>(all: T[]): T[] {
  const keyed = all.map((e) => {
    const { day, time } = due(e);
    return {
      e,
      key: `${day || "9999"} ${time || "99"} ${e.priority || "x"} ${e.list.toLowerCase()}`,
      position: positionOf(e),
    };
  });
  return keyed.sort((a, b) => compare(a.key, b.key) || a.position - b.position).map(({ e }) => e);
}

// What one does with the to-dos that are chosen. Keys, menus and buttons all end here.

import { computed, once, signal } from "./view.ts";
import { type Step, entries, place, rowOf, steps } from "./changes.ts";
import { today } from "./dates.ts";
import { say } from "./say.ts";
import { keyOf, storedEntry } from "./store.ts";
import { t } from "./words.ts";
import { route } from "./route.ts";
import type { Entry, Fields } from "./types.ts";

/** The row that has or had the focus, and further rows that were chosen with it. */
export const chosen = signal("");
export const several = signal<ReadonlySet<string>>(new Set());
/** Whether the person pressed Select. A click on a row then selects it instead of opening it. */
export const selecting = signal(false);
/** To-dos that were just done here. They stay in their place for a moment, so that a slip can be seen and undone. */
export const lingering = signal<ReadonlySet<string>>(new Set());

/** The to-dos of the screen in the order in which they stand there. */
export const onScreen = signal<() => Entry[]>(() => []);

export const isSelecting = () => selecting() || several().size > 0;

export function endSelection(): void {
  selecting.set(false);
  several.set(new Set());
}

/** outermost leaves out subtasks of the others, which are deleted and moved with their parent. */
function outermost(some: Entry[]): Entry[] {
  const keys = new Set(some.map((e) => keyOf(e.list, e.id)));
  const inside = (e?: Entry): boolean => Boolean(e?.parent && (keys.has(keyOf(e.list, e.parent)) || inside(storedEntry(e.list, e.parent))));
  return some.filter((e) => !inside(e));
}

/** picked returns the to-dos that an action is for. */
export function picked(): Entry[] {
  return once(() => {
    const rows = onScreen()();
    if (isSelecting()) return rows.filter((e) => several().has(rowOf(e)));
    const { open } = route();
    const one = rows.find((e) => rowOf(e) === chosen()) ?? (open && entries().find((e) => e.list === open.list && e.id === open.id));
    return one ? [one] : [];
  });
}

export function toggleDone(some: Entry[]): void {
  if (!some.length) return;
  const done = some.some((e) => !e.done);
  const keys = some.map(rowOf);
  if (done) {
    lingering.set(new Set([...lingering(), ...keys]));
    setTimeout(() => lingering.set(new Set([...lingering()].filter((k) => !keys.includes(k)))), 5000);
  }
  const one = some[0].title;
  steps(some.map((e) => [e, { set: { done } }]), !done ? t.reopened(one) : some.length === 1 ? t.did(one) : t.didMany(some.length));
}

export function remove(some: Entry[]): void {
  steps(outermost(some).map((e) => [e, { op: "delete" }]), some.length === 1 ? t.deleted(some[0].title) : t.deletedMany(some.length));
}

/** withoutDate returns the fields that remove a date with all that depends on it. Reminders at a fixed instant stay. */
const withoutDate = (e: Entry): Fields => ({ date: "", time: "", tz: "", repeat: "", repeat_from: "", remind: (e.remind ?? []).filter((r) => !r.includes("P")) });

export function set(some: Entry[], fields: Fields): void {
  steps(some.map((e) => [e, { set: fields.date === "" ? withoutDate(e) : fields }]), some.length === 1 ? t.changed(some[0].title) : t.changedMany(some.length));
}

export function moveToList(some: Entry[], to: string): void {
  const there = outermost(some).filter((e) => e.list !== to);
  steps(there.map((e) => [e, { op: "move", to }]), t.movedTo(there.length === 1 ? there[0].title : t.toDo(there.length), to));
  endSelection();
}

export function allToday(late: Entry[]): void {
  steps(late.map((e) => [e, { set: { date: today() } }]), t.movedAll(late.length));
}

/** moveTo puts a to-do beside another one, and below the same parent. */
export function moveTo(e: Entry, beside: Entry, where: "before" | "after"): void {
  const parent = beside.parent ?? 0;
  const lift: Step[] = parent === (e.parent ?? 0) ? [] : [[e, { set: { parent } }]];
  steps([...lift, [e, { op: "place", place: { [where]: beside.id } }]], t.changed(e.title));
}

/** siblings returns the open to-dos beside one, in their order. */
function siblings(e: Entry): Entry[] {
  return entries().filter((o) => o.list === e.list && !o.done && (o.parent ?? 0) === (e.parent ?? 0) && o.id).sort((a, b) => place(a) - place(b));
}

/** step moves a to-do up or down among its siblings. */
export function step(e: Entry, by: 1 | -1): void {
  const all = siblings(e);
  const other = all[all.findIndex((o) => o.id === e.id) + by];
  if (other) moveTo(e, other, by > 0 ? "after" : "before");
}

const depth = computed(() => {
  const byKey = new Map(entries().map((e) => [`${e.list}/${e.id}`, e]));
  return (e: Entry): number => {
    let n = 1;
    for (let p = byKey.get(`${e.list}/${e.parent}`); p && n < 9; p = byKey.get(`${p.list}/${p.parent}`)) n++;
    return n;
  };
});

/** indent makes a to-do a subtask of the one above it. */
export function indent(e: Entry): void {
  const all = siblings(e);
  const above = all[all.findIndex((o) => o.id === e.id) - 1];
  const below = (of: Entry): number => 1 + Math.max(0, ...entries().filter((o) => o.list === of.list && o.parent === of.id).map(below));
  if (!above) return say(t.noAbove);
  if (depth()(above) + below(e) > 5) return say(t.deepest);
  set([e], { parent: above.id });
}

/** outdent takes a to-do out of its parent and puts it behind it. */
export function outdent(e: Entry): void {
  const parent = entries().find((o) => o.list === e.list && o.id === e.parent);
  if (parent) moveTo(e, parent, "after");
}

// Three-way merge, field by field, of a queued change with remote changes.

import type { Entry, Fields } from "./types.ts";

type Name = keyof Fields;

/** These fields are merged as a unit: a conflict in one is a conflict in all. */
const scheduleFields: Name[] = ["date", "time", "tz", "repeat", "repeat_from"];
/** So are these, which a swap of turns sets together. */
const turnFields: Name[] = ["assignee", "rotation"];

const canonical = (value: unknown): string => (value === undefined || value === "" || value === 0 || value === false || (Array.isArray(value) && value.length === 0) ? "" : JSON.stringify(value));

export const same = (a: unknown, b: unknown): boolean => canonical(a) === canonical(b);

/** oldValues returns the current values of the fields that a change sets. They are the base of the merge. */
export function oldValues(e: Entry, set: Fields): Fields {
  const names = Object.keys(set) as Name[];
  if (set.done && e.repeat) names.push("date", "start", "assignee"); // completing advances them
  return Object.fromEntries(names.map((name) => [name, e[name]])) as Fields;
}

/** mergedTags adds to the current tags those that a change has added, and removes those that it has removed. */
function mergedTags(current: string[] = [], set: string[], old: string[] = []): string[] {
  const kept = current.filter((tag) => set.includes(tag) || !old.includes(tag));
  const added = set.filter((tag) => !old.includes(tag));
  return [...new Set([...kept, ...added])].sort();
}

interface Merged {
  set: Fields; // the fields to send
  conflict: Fields; // the fields that both sides changed, with the local values
}

/**
 * merge splits a change into fields to send and fields in conflict. It drops fields that already have the new value. A tick of a
 * repeating to-do names its occurrence by the completion before it. Older pages named it by its date.
 */
export function merge(current: Entry, set: Fields, old: Fields, occurrence?: string): Merged {
  const out: Merged = { set: {}, conflict: {} };
  if (set.done && (occurrence === undefined ? old.date !== undefined && !same(current.date, old.date) : !same(current.completed, occurrence))) {
    const { done: _, ...rest } = set;
    set = rest; // this occurrence was completed elsewhere
  }
  if (set.tags) {
    set = { ...set, tags: mergedTags(current.tags, set.tags, old.tags) };
    old = { ...old, tags: current.tags }; // so they never conflict
  }
  const conflicts = (name: Name) => name in set && !same(current[name], old[name]) && !same(current[name], set[name]);
  const inConflict = [scheduleFields, turnFields].filter((unit) => unit.some(conflicts)).flat();
  for (const name of Object.keys(set) as Name[]) {
    if (same(current[name], set[name])) continue;
    const into = conflicts(name) || inConflict.includes(name) ? out.conflict : out.set;
    Object.assign(into, { [name]: set[name] });
  }
  if (out.set.time && set.remind && !current.remind) out.set.remind = set.remind; // an empty one declines the default reminder
  return out;
}

// Conflicts between a change that waited and what others changed in the meantime, settled by field.

import type { Entry, Fields } from "./types.ts";

type Name = keyof Fields;

/** These belong together: setting a day also sets its time. */
const when: Name[] = ["date", "time", "tz", "repeat", "repeat_from"];

const plain = (value: unknown): string => (value === undefined || value === "" || value === 0 || value === false || (Array.isArray(value) && value.length === 0) ? "" : JSON.stringify(value));

export const same = (a: unknown, b: unknown): boolean => plain(a) === plain(b);

/** before returns the old values of the fields that a change sets. */
export function before(e: Entry, set: Fields): Fields {
  const names = Object.keys(set) as Name[];
  if (set.done && e.repeat) names.push("date"); // done moves it to its next date, and must not do so twice
  return Object.fromEntries(names.map((name) => [name, e[name]])) as Fields;
}

interface Merged {
  set: Fields; // what is still to be sent
  clash: Fields; // what both have changed: the stored value stays, and this one is offered
}

/** merge compares a change with the to-do as it is now. */
export function merge(now: Entry, set: Fields, old: Fields): Merged {
  const out: Merged = { set: {}, clash: {} };
  if (set.done && old.date !== undefined && !same(now.date, old.date)) {
    const { done: _, ...rest } = set;
    set = rest; // somebody else has done this date
  }
  const differs = (name: Name) => name in set && !same(now[name], old[name]) && !same(now[name], set[name]);
  const otherDay = when.some(differs);
  for (const name of Object.keys(set) as Name[]) {
    if (same(now[name], set[name])) continue;
    const into = differs(name) || (otherDay && when.includes(name)) ? out.clash : out.set;
    Object.assign(into, { [name]: set[name] });
  }
  return out;
}

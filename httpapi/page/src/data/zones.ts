// The time zones of lists. A time without a zone is meant in its list's, and rings by it.

import { deviceZone, followingLists, listZones, zone } from "../base/dates.ts";
import type { Fields, List } from "../base/types.ts";
import { effect } from "../base/view.ts";
import { pending } from "./changes.ts";
import { preferences } from "./preferences.ts";
import { lists, readLists, storedLists } from "./store.ts";

/** follows reports whether a list takes this device's zone with the next change. A new list does. */
const follows = (list?: List): boolean => !list?.owner && !list?.shared && !list?.tz_chosen;

/** zoneOf returns the zone of a list. It is undefined until a node has named it. */
function zoneOf({ tz, owner, zone: effective }: List): string | undefined {
  if (tz || owner) return tz || effective;
  return preferences().tz ?? (effective === "UTC" ? zone : effective); // a user without a zone gets this device's
}

/** typedZone returns the zone to store with a time that the user typed into a list. It is "" if the list's fits. */
export const typedZone = (list: string): string =>
  follows(lists().get(list)) || listZones().get(list) === zone ? "" : zone;

/** withTypedZone returns the fields of a new to-do of a list, with the zone in which its time was typed. */
export const withTypedZone = <T extends Fields>(list: string, fields: T): T =>
  fields.time && !fields.tz && typedZone(list) ? { ...fields, tz: zone } : fields;

const changedHere = new Set<string>(); // lists that this page changed since they were read
let lastRead = storedLists();

effect(() => {
  if (lastRead !== storedLists()) changedHere.clear();
  lastRead = storedLists();
  for (const c of pending()) for (const [name] of c.typed || c.edits ? (c.lists ?? []) : []) changedHere.add(name);
  const zones = new Map<string, string | undefined>();
  let guessed = false;
  followingLists.clear();
  for (const list of lists().values()) {
    if (follows(list)) followingLists.add(list.name);
    const adopts = follows(list) && changedHere.has(list.name) && zoneOf(list) !== deviceZone();
    zones.set(list.name, adopts ? zone : zoneOf(list));
    guessed ||= adopts;
  }
  if (guessed && pending().length === 0) void readLists().catch(() => {});
  if (JSON.stringify([...zones]) !== JSON.stringify([...listZones()])) listZones.set(zones);
});

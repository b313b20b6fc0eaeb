// The time zones of lists. A time without a zone is meant in its list's, and rings by it.

import { listZones, zone } from "../base/dates.ts";
import type { Fields, List } from "../base/types.ts";
import { effect } from "../base/view.ts";
import { preferences } from "./preferences.ts";
import { lists } from "./store.ts";

/** zoneOf returns the zone of a list. It is undefined until a node has named it. */
function zoneOf({ tz, owner, zone: effective }: List): string | undefined {
  if (tz || owner) return tz || effective;
  return preferences().tz ?? (effective === "UTC" ? zone : effective); // a user without a zone gets this device's
}

/** typedZone returns the zone to store with a time that the user typed into a list. It is "" if the list's fits. */
export function typedZone(list: string): string {
  const zoneOfNewList = lists().get(list)?.owner ? "" : (preferences().tz ?? zone);
  return (listZones().get(list) ?? zoneOfNewList) === zone ? "" : zone;
}

/** withTypedZone returns the fields of a new to-do of a list, with the zone in which its time was typed. */
export const withTypedZone = <T extends Fields>(list: string, fields: T): T =>
  fields.time && !fields.tz && typedZone(list) ? { ...fields, tz: zone } : fields;

effect(() => {
  const zones = new Map([...lists().values()].map((list) => [list.name, zoneOf(list)]));
  if (JSON.stringify([...zones]) !== JSON.stringify([...listZones()])) listZones.set(zones);
});

// The next dates of a repeat. Only a node can work them out.

import { listZones, today, zone } from "../base/dates.ts";
import type { Entry, Fields } from "../base/types.ts";
import { effect, signal } from "../base/view.ts";
import { get } from "./client.ts";
import { storedEntry } from "./store.ts";
import { connected } from "./stream.ts";

/** Dates are the fields that say when a to-do of a list is due. */
export type Dates = Pick<Entry, "list" | "date" | "time" | "tz">;

/** scheduleOf returns a text that is equal for to-dos with the same date and rule. */
export const scheduleOf = (e: Fields): string => [e.date, e.time, e.tz, e.repeat, e.repeat_from].join();

async function read(list: string, path: string, query: Record<string, string>): Promise<Dates[]> {
  const { occurrences } = await get<{ occurrences: Fields[] }>(path, query);
  return occurrences.map((one) => ({ ...one, list }));
}

const readStored = ({ list, id }: Entry): Promise<Dates[]> =>
  read(list, `/v1/lists/${encodeURIComponent(list)}/entries/${id}/occurrences`, { tz: zone });

/** readFollowing returns the dates that follow the first of a repeat, which need not be saved. It throws if no node has the route. */
export function readFollowing(e: Entry): Promise<Dates[]> {
  const stored = storedEntry(e.list, e.id);
  if (stored && scheduleOf(stored) === scheduleOf(e)) return readStored(stored); // it may be postponed
  const { date = "", time, repeat = "", repeat_from = "" } = e;
  const tz = (time && (e.tz || listZones().get(e.list))) || zone;
  return read(e.list, "/v1/occurrences", { date, ...(time && { time }), tz, repeat, repeat_from });
}

/** nextDates returns the next dates of a stored to-do that passes a test. There are none until a node has named them. */
export function nextDates(e: () => Entry, isWanted: (stored: Entry) => unknown): () => Dates[] {
  const known = signal<{ schedule: string; dates: Dates[] } | undefined>(undefined);
  let asked = ""; // the rev and the day, because the dates after an overdue one follow today
  effect(() => {
    const stored = storedEntry(e().list, e().id);
    const state = `${stored?.rev} ${today()}`;
    if (!connected() || !stored || !isWanted(stored) || state === asked) return;
    asked = state;
    readStored(stored).then(
      (dates) => asked === state && known.set({ schedule: scheduleOf(stored), dates }),
      () => (asked = ""), // so that it asks again
    );
  });
  return () => {
    const now = known();
    return now?.schedule === scheduleOf(e()) ? now.dates : [];
  };
}

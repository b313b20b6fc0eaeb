// Reads the answers of the saved filters ahead, so that one that was never opened has rows without a connection.

import { oneAtATime } from "../base/one_at_a_time.ts";
import { effect, untrack } from "../base/view.ts";
import { get, sleep } from "./client.ts";
import { preferences } from "./preferences.ts";
import { type Answer, filterQuery, keepAnswer } from "./searches.ts";
import { storedEntries } from "./store.ts";
import { connected } from "./stream.ts";

const maxRows = 500; // of an answer, as on its screen
const pause = 2000; // ms between two rounds

async function readAhead(filter: string): Promise<void> {
  const query = { ...filterQuery(filter), limit: String(maxRows), fields: "list,id" };
  keepAnswer(filter, await get<Answer>("/v1/entries", query));
}

const readAllAhead = oneAtATime(async () => {
  for (const { filter } of preferences().filters) await readAhead(filter).catch(() => {});
  await sleep(pause);
});

/** keepFiltersAhead reads them after each change of the to-dos or the preferences, while isWanted is true. */
export function keepFiltersAhead(isWanted: () => boolean): void {
  effect(() => {
    if (!isWanted() || preferences().filters.length === 0) return; // each new connection reads the preferences
    storedEntries();
    if (untrack(connected)) void untrack(readAllAhead);
  });
}

// Reads the answers of the saved filters ahead, so that one that was never opened has rows without a connection.

import { effect, untrack } from "../base/view.ts";
import { get } from "./client.ts";
import { preferences } from "./preferences.ts";
import { type Answer, filterQuery, keepAnswer } from "./searches.ts";
import { connected } from "./stream.ts";

const maxRows = 500; // of an answer, as on its screen

async function readAhead(filter: string): Promise<void> {
  const query = { ...filterQuery(filter), limit: String(maxRows), fields: "list,id" };
  keepAnswer(filter, await get<Answer>("/v1/entries", query));
}

/** keepFiltersAhead reads them whenever the preferences are read, which each new connection does, and isWanted is true. */
export function keepFiltersAhead(isWanted: () => boolean): void {
  effect(() => {
    const { filters } = preferences();
    if (!isWanted() || !untrack(connected)) return;
    for (const { filter } of filters) untrack(() => readAhead(filter)).catch(() => {});
  });
}

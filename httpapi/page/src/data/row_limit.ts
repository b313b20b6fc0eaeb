// Chooses the to-dos that the page loads and saves if there are too many. A huge list must not hide the others.

import type { Entry, List } from "../base/types.ts";

/** How many to-dos are loaded in advance, and saved. The rest of a list is loaded when it is opened. */
export const maxEntries = 20_000;

const maxListQueries = 50; // each takes at least one request

/** Gaps says which open to-dos were left out because of maxEntries. */
export interface Gaps {
  lists: string[]; // the lists that lack some
  planned: boolean; // some of them may have a date or an assignee
}

export const noGaps: Gaps = { lists: [], planned: false };

/** isPlanned reports whether Today, Upcoming or Mine may show a to-do. */
const isPlanned = (e: Entry): boolean => Boolean(e.date || e.assignee);

interface Query {
  path: string;
  params?: Record<string, string>;
}

/** queriesFor returns the queries for the to-dos of some lists, the most needed first. Their results may overlap.
 * The first query finds all planned to-dos, and the last finds everything. */
export function queriesFor(lists: List[]): Query[] {
  const everything = { path: "/v1/entries" };
  const total = lists.reduce((sum, l) => sum + l.open, 0);
  if (total <= maxEntries) return [everything];

  const planned = { ...everything, params: { filter: "has:date | has:assignee" } };
  const smallestFirst = lists.filter((l) => l.open > 0).sort((a, b) => a.open - b.open);
  const byList = smallestFirst.map((l) => ({ path: `/v1/lists/${encodeURIComponent(l.name)}/entries` }));
  return [planned, ...byList.slice(0, maxListQueries), everything];
}

/** countByList returns a function that says how many of some to-dos are in a list. */
function countByList(todos: Iterable<Entry>): (list: string) => number {
  const groups = Map.groupBy(todos, (e) => e.list);
  return (list) => groups.get(list)?.length ?? 0;
}

/** partlyRead returns the names of the lists that have more open to-dos than were read. */
export function partlyRead(lists: List[], read: Iterable<Entry>): string[] {
  const countIn = countByList(read);
  return lists.filter((l) => countIn(l.name) < l.open).map((l) => l.name);
}

/** withinLimit keeps the most needed to-dos, in the order of queriesFor. It adds the others to the earlier gaps. */
export function withinLimit(todos: Entry[], earlier: Gaps): { entries: Entry[]; gaps: Gaps } {
  if (todos.length <= maxEntries) return { entries: todos, gaps: earlier };

  const countIn = countByList(todos);
  const partial = new Set(earlier.lists);
  const rank = (e: Entry): number => {
    if (isPlanned(e)) return 0;
    return partial.has(e.list) ? todos.length : countIn(e.list); // a list with a gap gives way to the whole ones
  };
  const sorted = todos.toSorted((a, b) => rank(a) - rank(b));

  const leftOut = sorted.slice(maxEntries).filter((e) => !e.done);
  for (const e of leftOut) partial.add(e.list);
  const gaps = { lists: [...partial], planned: earlier.planned || leftOut.some(isPlanned) };
  return { entries: sorted.slice(0, maxEntries), gaps };
}

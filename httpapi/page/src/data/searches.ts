// The queries that a node runs for the search and filter screens. Only a node reads a filter.

import { zone } from "../base/dates.ts";
import { dbGet, dbPut } from "../base/storage.ts";
import type { Entry } from "../base/types.ts";
import { effect, onCleanup, type Signal, signal, stable } from "../base/view.ts";
import { outage, Unreachable } from "./client.ts";
import { byTime } from "./listed.ts";
import { getUpTo } from "./pages.ts";
import { preferences } from "./preferences.ts";
import { problemText } from "./problems.ts";
import { onRefresh } from "./refresh.ts";
import { putEntry, storedEntries, storedEntry } from "./store.ts";
import { tagFilter } from "./tags.ts";

const typingPause = 150; // ms
const maxRows = 500; // of a filter

export interface SearchResult {
  entries: Entry[];
  near?: boolean;
  next?: string;
  isOld?: boolean; // no node answers, so this is the last answer
  isLocal?: boolean; // no node answers, so only the loaded to-dos were searched
}

export interface Search {
  found: Signal<SearchResult | undefined>;
  errorText: Signal<string>;
  search(text: string, immediately?: boolean): void;
}

/** debouncedSearch runs a query after a pause in typing, and aborts the previous one. */
export function debouncedSearch(query: (text: string, stop: AbortSignal) => Promise<SearchResult>): Search {
  const found = signal<SearchResult | undefined>(undefined);
  const errorText = signal("");
  let timer = 0;
  let stop = new AbortController();
  const cancel = (): void => {
    clearTimeout(timer);
    stop.abort();
  };
  const show = (result?: SearchResult, problem = ""): void => {
    found.set(result);
    errorText.set(problem);
  };
  const run = async (text: string, { signal }: AbortController): Promise<void> => {
    try {
      const result = await query(text, signal);
      if (signal.aborted) return;
      result.entries.forEach(putEntry);
      show(result);
    } catch (error) {
      // The rows stay while a half-typed filter is refused.
      if (!signal.aborted) show(error instanceof Unreachable ? undefined : found(), problemText(error));
    }
  };
  const search = (text: string, immediately = false): void => {
    cancel();
    stop = new AbortController();
    if (text.trim()) timer = window.setTimeout(run, immediately ? 0 : typingPause, text, stop);
    else show();
  };
  onCleanup(cancel);
  return { found, errorText, search };
}

/** An Answer names the to-dos that a filter has found. */
export interface Answer {
  entries: Pick<Entry, "list" | "id">[];
  next?: string;
}

/** filterQuery returns the parameters that ask for the to-dos of a filter, in the order of its screen. */
export const filterQuery = (filter: string): Record<string, string> => ({ filter, tz: zone, sort: "due,order" });

/** keepAnswer saves the answer of a saved filter for the times without a connection. */
export function keepAnswer(filter: string, { entries, next }: Answer): void {
  if (!preferences().filters.some((saved) => saved.filter === filter)) return;
  void dbPut("picture", `filter ${filter}`, { entries: entries.map(({ list, id }) => ({ list, id })), next });
}

/** followFilter keeps the result of a filter current. more has further parameters. Offline, the result is the last answer. */
export function followFilter(filter: () => string, more: () => Record<string, string>): Search {
  let last: [filter: string, answer: Answer] | undefined;
  const ask = async (text: string, signal: AbortSignal): Promise<SearchResult> => {
    if (outage() === "offline") throw new Unreachable();
    const query = { ...filterQuery(text), ...more() };
    const answer = await getUpTo<"entries", Entry>(maxRows, "entries", "/v1/entries", query, { signal, timeout: 3000 });
    last = [text, answer];
    keepAnswer(text, answer);
    return answer;
  };
  const recall = async (text: string, error: unknown): Promise<SearchResult> => {
    if (!(error instanceof Unreachable)) throw error;
    const isTagged = tagFilter(text);
    if (isTagged) return { entries: byTime(storedEntries().filter(isTagged)).slice(0, maxRows), isLocal: true };

    const answer = last?.[0] === text ? last[1] : await dbGet<Answer>("picture", `filter ${text}`);
    if (!answer) throw error;
    const entries = answer.entries.flatMap(({ list, id }) => storedEntry(list, id) ?? []);
    return { entries, next: answer.next, isOld: true };
  };

  const result = debouncedSearch((text, stop) => ask(text, stop).catch((error) => recall(text, error)));
  const run = (): void => result.search(filter());
  const isOffline = stable(() => outage() === "offline");
  effect(() => {
    storedEntries(); // any change may alter the result
    isOffline();
    more();
    run();
  });
  onRefresh(run);
  return result;
}

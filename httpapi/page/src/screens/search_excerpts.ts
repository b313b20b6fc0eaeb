// The excerpts of search hits whose words are in a comment.

import type { Entry } from "../base/types.ts";
import { matchOf, spaced } from "../base/words.ts";
import { keptThread, readThread } from "../data/threads.ts";

const maxThreads = 10; // that one search reads
const lead = 2; // words before the match
const maxWords = 12;

/** excerptOf returns the part of a text around the first of some folded words, or "". */
function excerptOf(text: string, words: string[]): string {
  const all = text.trim().split(/\s+/);
  const at = all.findIndex((one) => words.some((word) => matchOf(spaced(one), [word])));
  if (at < 0) return "";
  const from = Math.max(0, at - lead);
  return [from > 0 && "…", ...all.slice(from, from + maxWords), all.length > from + maxWords && "…"]
    .filter(Boolean)
    .join(" ");
}

/** readExcerpts reads the threads of the first hits, one at a time, and passes on an excerpt of each. */
export async function readExcerpts(
  hits: [e: Entry, missing: string[]][],
  stop: AbortSignal,
  show: (e: Entry, excerpt: string) => void,
): Promise<void> {
  for (const [e, words] of hits.slice(0, maxThreads)) {
    const thread = await readThread(e).catch(() => keptThread(e));
    if (stop.aborted) return;
    show(e, thread.map((c) => excerptOf(c.attachment?.name ?? c.text ?? "", words)).findLast(Boolean) ?? "");
  }
}

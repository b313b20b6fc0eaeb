// The rules of typed tags as pure functions.

import type { Entry } from "../base/types.ts";

const maxTags = 32; // of a to-do
const maxTagLength = 64; // code points

/** tagsIn returns the tags of a text such as "#shop, urgent", sorted. */
export function tagsIn(text: string): string[] {
  const typed = text.split(/[\s,]+/).map((tag) => tag.replace(/^#/, ""));
  return [...new Set(typed.filter(Boolean))].sort();
}

/** tagFilter returns the test for a filter that only joins tags, "open" and "!done" by "and". For others it returns undefined. */
export function tagFilter(filter: string): ((e: Pick<Entry, "done" | "tags">) => boolean) | undefined {
  const terms = filter.toLowerCase().split(/\s*&\s*|\s+/);
  const tags = terms.filter((term) => term !== "open" && term !== "!done");
  if (tags.length === 0 || !tags.every((tag) => /^#[^|()"]+$/.test(tag))) return undefined;

  const wantsOpen = tags.length < terms.length;
  return (e) => {
    if (wantsOpen && e.done) return false;
    return tags.every((tag) => e.tags?.some((own) => `#${own.toLowerCase()}` === tag));
  };
}

/** exceedsLimits reports whether a node would refuse the tags of a to-do. */
export const exceedsLimits = (tags: string[]): boolean =>
  tags.length > maxTags || tags.some((tag) => [...tag].length > maxTagLength);

/** withTags adds tags, except those that are there already in any case. */
export function withTags(old: string[], added: string[]): string[] {
  const known = new Set(old.map((tag) => tag.toLowerCase()));
  return [...old, ...added.filter((tag) => !known.has(tag.toLowerCase()))].sort();
}

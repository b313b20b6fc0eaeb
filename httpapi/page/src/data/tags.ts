// The rules of typed tags as pure functions.

const maxTags = 32; // of a to-do
const maxTagLength = 64; // code points

/** tagsIn returns the tags of a text such as "#shop, urgent", sorted. */
export function tagsIn(text: string): string[] {
  const typed = text.split(/[\s,]+/).map((tag) => tag.replace(/^#/, ""));
  return [...new Set(typed.filter(Boolean))].sort();
}

/** exceedsLimits reports whether a node would refuse the tags of a to-do. */
export const exceedsLimits = (tags: string[]): boolean =>
  tags.length > maxTags || tags.some((tag) => [...tag].length > maxTagLength);

/** withTags adds tags, except those that are there already in any case. */
export function withTags(old: string[], added: string[]): string[] {
  const known = new Set(old.map((tag) => tag.toLowerCase()));
  return [...old, ...added.filter((tag) => !known.has(tag.toLowerCase()))].sort();
}

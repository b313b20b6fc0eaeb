// What the page shows while the reversal of a stored change waits, as pure functions. The node's result replaces it.

import type { Entry } from "../base/types.ts";
import { type Change, keyOf } from "./queue.ts";

/** withDescendants returns some to-dos, and those of all that are below them. */
export function withDescendants<T extends Entry>(some: T[], all: T[]): T[] {
  const keyOfParent = (e: T): string => keyOf(e.list, e.parent ?? 0);
  const children = Map.groupBy(
    all.filter((e) => e.parent),
    keyOfParent,
  );
  const found = new Set(some);
  for (const e of found) for (const child of children.get(keyOf(e.list, e.id)) ?? []) found.add(child);
  return [...found];
}

/**
 * undone returns what the undo of a stored change shows: the to-dos from before it, and those that it has brought into a list.
 * It returns neither if only a node knows the result, as after a change of the order, of a list, or by somebody else.
 */
export function undone(c: Change, shown: Entry[]): Pick<Change, "before" | "removes"> {
  const { edits = [], results = [], rev } = c;
  const byKey = new Map(shown.map((e) => [keyOf(e.list, e.id), e]));
  const now = (e: Pick<Entry, "list" | "id">): Entry | undefined => byKey.get(keyOf(e.list, e.id));
  const isAsLeft = results.every((e) => !e || e.rev !== rev || now(e)?.rev === rev);
  if (c.whole || !isAsLeft || edits.some(({ op }) => op === "place")) return {};

  const hasRemoved = edits.some(({ op }) => op === "delete" || op === "move");
  const bases = [...(c.before ?? []), ...(c.bases ?? [])];
  const before = bases.filter((e) => (now(e) ? now(e)?.rev === rev : hasRemoved));
  const removes = results.flatMap((e, i) => {
    const op = c.typed ? "add" : edits[i]?.op;
    return e && /add|move|restore/.test(op) ? { list: e.list, id: e.id, isTrashed: op !== "move" } : [];
  });
  return before.length + removes.length > 0 ? { before, removes } : {};
}

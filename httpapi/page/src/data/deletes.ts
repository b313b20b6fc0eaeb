// The rules for deletes that have waited, as pure functions. A delete names the ETag that the user saw, and is dropped if the
// to-do has another one by then. The user's own earlier changes pass their ETags on to it.

import type { Entry } from "../base/types.ts";
import { type Change, keyOf } from "./queue.ts";

/** OwnTags has the ETags that a stored change of this browser gave to-dos, by their keys. from is the If-Match of a command. */
export type OwnTags = Record<string, { from?: string; to?: string } | undefined>;

interface Body {
  commands?: { list: string; id: number; if_match?: string }[];
}

/** ownTags describes a stored change by the to-dos that it has changed. */
export function ownTags(c: Change, changed: Entry[]): OwnTags {
  const tags: OwnTags = Object.fromEntries(changed.map((e) => [keyOf(e.list, e.id), { to: e.etag }]));
  for (const { list, id, if_match } of (c.body as Body | undefined)?.commands ?? []) {
    const tag = tags[keyOf(list, id)];
    if (tag) tag.from ??= if_match;
  }
  return tags;
}

/** withOwnTags returns a change whose deletes have seen an earlier change of the user. If it has no such delete, that is c itself. */
export function withOwnTags(c: Change, tags: OwnTags): Change {
  const edits = c.edits?.map((edit) => {
    const tag = edit.op === "delete" && edit.etag !== undefined && tags[keyOf(edit.list, edit.id)];
    if (!tag) return edit;
    const othersCameFirst = edit.etag && tag.from && tag.from !== `"${edit.etag}"`;
    return othersCameFirst ? edit : { ...edit, etag: tag.to };
  });
  return edits?.some((edit, i) => edit !== c.edits?.[i]) ? { ...c, edits } : c;
}

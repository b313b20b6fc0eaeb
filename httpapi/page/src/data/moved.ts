// Recognises a to-do after a move to another list, where it has another id.

import type { Entry } from "../base/types.ts";
import { untrack } from "../base/view.ts";
import { entries } from "./changes.ts";
import { draftKey, draftKeys, keepTyped, readDraft } from "./drafts.ts";
import { targetOf } from "./outbox.ts";

/** firstName returns the uid of a to-do, or else its first id. A move gives it a uid that begins with that id. */
const firstName = (e: Entry): string => e.uid?.replace(/^(\d+)-\w+@todod$/, "$1") ?? String(targetOf(e).id);

/** markOf returns a text that no move changes. To-dos that were added to several lists at once may share it. */
const markOf = (e: Entry): string => `${firstName(e)} ${e.created ?? ""}`;

/** findMoved returns a to-do that has just left its list, if the page has it in another. */
export function findMoved(left: Entry): Entry | undefined {
  return entries().find((e) => e.uid && e.title === left.title && e.rev > left.rev && markOf(e) === markOf(left));
}

/** ownDraftKey is draftKey, unless a to-do that had the same id before a restore has left its draft there. */
function ownDraftKey(field: string, e: Entry): string {
  const usual = draftKey(field, e);
  const spare = `${usual} ${e.created}`;
  const created = readDraft(usual)?.base?.split(" ").at(-1);
  const isTaken = created && e.created && created !== e.created;
  return isTaken || readDraft(spare) ? spare : usual;
}

/** followedDraftKey is draftKey, unless the to-do has left the draft of that field in an earlier list. */
export function followedDraftKey(field: string, e: Entry): string {
  const own = ownDraftKey(field, e);
  const mayHaveMoved = Boolean(e.uid) || e.id < 0;
  if (readDraft(own) || !mayHaveMoved) return own;

  const marks = [markOf(e), markOf({ ...e, created: undefined })]; // it may have waited to be added
  const hasMark = (key: string): boolean => marks.includes(readDraft(key)?.base ?? "");
  const isLeft = (key: string): boolean => !untrack(entries).some((other) => draftKey(field, other) === key);
  return draftKeys().find((key) => key.startsWith(`${field} `) && hasMark(key) && isLeft(key)) ?? own;
}

/** keepTypedFor is keepTyped for a field of a to-do. The draft follows the to-do to other lists. */
export function keepTypedFor(input: HTMLInputElement | HTMLTextAreaElement, field: string, e: Entry): () => void {
  return keepTyped(input, followedDraftKey(field, e), markOf(e));
}

// Puts a done to-do on its list again.

import { t } from "../base/messages.ts";
import type { Entry, Fields } from "../base/types.ts";
import { editEntries, findEntry, lastAdded, rowKey } from "../data/changes.ts";
import { newKey } from "../data/client.ts";
import type { QuickAdd } from "../data/queue.ts";

/** reopenSuggestion opens a to-do and sets some fields. If the to-do is gone when the change is sent, the page adds instead. */
export function reopenSuggestion(e: Entry, set: Fields, instead: QuickAdd): void {
  const before = findEntry(e.list, e.id) ? undefined : [e];
  editEntries([[e, { set: { ...set, done: false } }]], t.reopened(e.title), undefined, {
    before,
    instead,
    uid: newKey(),
  });
  lastAdded.set(rowKey(e));
}

// Text that was typed and is not saved yet. It belongs to the user, and outlives closing the app and the end of the session.
// localStorage writes at once, which matters when a phone closes the app. Signing out deletes the drafts.

import { deleteDrafts, draftPrefix } from "../base/storage.ts";
import type { Entry, Fields } from "../base/types.ts";
import { untrack } from "../base/view.ts";
import { signedInAs } from "./session.ts";
import { lists } from "./store.ts";

/** A Draft is the text of a field, and the stored text that it replaces. */
export interface Draft {
  text: string;
  base?: string; // of a new comment or subtask: the mark of its to-do
  created?: string; // of a property: when its to-do was created. After a restore, another one may have the id
  picks?: Fields; // of a new to-do: what was chosen beside its line
  list?: string; // of a new to-do: the id of the chosen list
}

const maxAge = 30 * 86_400_000; // ms; the field of a draft may be gone
const keyInTab = (key: string): string => `draft ${untrack(signedInAs)} ${key}`; // as release 0.3.0 writes it

/** listDraftKey names a field of a list. It stays the same when the list gets another name. */
export function listDraftKey(field: string, list = "", suffix = ""): string {
  const keyIn = (name: string): string => `${field} ${name}${suffix}`;
  const byName = keyIn(list); // a new list has no id yet, and its drafts keep this key
  return readDraft(byName) ? byName : keyIn(untrack(lists).get(list)?.id ?? list);
}

/** draftKey names a field of a to-do. It stays the same when the to-do gets its id or its list gets another name. */
export const draftKey = (field: string, e: Entry): string => listDraftKey(field, e.list, `/${e.uid ?? e.id}`);

/** The drafts that localStorage did not take, because it is blocked or full. */
export const memory: Map<string, Draft | undefined> = new Map();

export function readDraft(key: string): Draft | undefined {
  try {
    if (memory.has(key)) return memory.get(key);
    return JSON.parse(localStorage.getItem(draftPrefix() + key) ?? sessionStorage.getItem(keyInTab(key)) ?? "");
  } catch {
    return undefined;
  }
}

/** writeDraft saves a draft, or removes it. */
export function writeDraft(key: string, draft?: Draft): void {
  memory.set(key, draft);
  try {
    sessionStorage.removeItem(keyInTab(key));
    if (draft) localStorage.setItem(draftPrefix() + key, JSON.stringify({ ...draft, at: Date.now() }));
    else localStorage.removeItem(draftPrefix() + key);
    memory.delete(key); // another tab may send it
  } catch {
    // It stays in memory.
  }
}

/** deleteOldDrafts deletes the drafts that nobody has touched for maxAge. */
export const deleteOldDrafts = (): void =>
  deleteDrafts((key) => Date.now() - JSON.parse(localStorage[key]).at > maxAge);

/** keepTyped restores the draft of a field and saves what is typed. It returns a function that drops the draft. */
export function keepTyped(field: HTMLInputElement | HTMLTextAreaElement, key: string, base?: string): () => void {
  field.value = readDraft(key)?.text ?? field.value;
  field.addEventListener("input", () => writeDraft(key, field.value ? { text: field.value, base } : undefined));
  return () => writeDraft(key);
}

// Text that was typed and is not saved yet. It belongs to the user, and outlives closing the app and the end of the session.
// localStorage writes at once, which matters when a phone closes the app. Signing out deletes the drafts.

import { deleteDrafts, draftPrefix, localKeys, storageProblem } from "../base/storage.ts";
import type { Entry, Fields } from "../base/types.ts";
import { effect, type Signal, signal, stable, untrack } from "../base/view.ts";
import { signedInAs } from "./session.ts";
import { lists } from "./store.ts";

/** A Draft is the text of a field, and the stored text that it replaces. */
export interface Draft {
  text: string;
  base?: string; // of a new comment or subtask: the mark of its to-do
  created?: string; // of a property: when its to-do was created. After a restore, another one may have the id
  picks?: Fields; // of a new to-do: what was chosen beside its line
  list?: string; // of a new to-do: the id of the chosen list
  listName?: string; // its name, for a page that starts without lists
  idKey?: string; // of an add field: the field and the id of its list, which outlast a rename
  isHint?: boolean; // the user has not typed it, so its loss needs no warning
  at?: number; // when it was saved, in ms since 1970
}

const maxAge = 30 * 86_400_000; // ms; the field of a draft may be gone
const keyInTab = (key: string): string => `draft ${untrack(signedInAs)} ${key}`; // as release 0.3.0 writes it

const idOrName = (list: string): string => untrack(lists).get(list)?.id ?? list;

/** draftKey names a field of a to-do. It stays the same when the to-do gets its id or its list gets another name. */
export function draftKey(field: string, e: Entry): string {
  const keyIn = (list: string): string => `${field} ${list}/${e.uid ?? e.id}`;
  const byName = keyIn(e.list); // a new list has no id yet, and its drafts keep this key
  return readDraft(byName) ? byName : keyIn(idOrName(e.list));
}

/** The drafts that localStorage did not take, because it is blocked or full. */
const memory: Map<string, Draft | undefined> = new Map();

/** A sentence that says why typed text is only in memory, or "". */
export const draftError: Signal<string> = signal("");

/** draftKeys returns the keys of the user's drafts. */
export function draftKeys(): string[] {
  const saved = localKeys(draftPrefix()).map((key) => key.slice(draftPrefix().length));
  return [...memory.keys(), ...saved];
}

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
  let problem = untrack(draftError);
  memory.set(key, draft);
  try {
    sessionStorage.removeItem(keyInTab(key));
    if (draft) localStorage.setItem(draftPrefix() + key, JSON.stringify({ at: Date.now(), ...draft }));
    else localStorage.removeItem(draftPrefix() + key);
    memory.delete(key); // another tab may send it
  } catch (error) {
    problem = storageProblem(error); // it stays in memory
  }
  const hasUnsavedText = [...memory.values()].some((unsaved) => unsaved && !unsaved.isHint);
  draftError.set(hasUnsavedText ? problem : "");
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

/** writeListDraft saves or removes a draft of an add field. Its key has the list's name, as a page may start without lists. */
export function writeListDraft(field: string, list: string, draft?: Draft): void {
  const key = `${field}:${list}`;
  const id = untrack(lists).get(list)?.id;
  const idKey = id ? `${field} ${id}` : readDraft(key)?.idKey;
  writeDraft(key, draft && { ...draft, idKey });
}

/** readListDraft returns the newest draft of a list's add field. It moves that to the present key, and removes the others. */
export function readListDraft(field: string, list: string): Draft | undefined {
  const key = `${field}:${list}`;
  const idKey = `${field} ${idOrName(list)}`;
  const releasedKeys = [idKey, `${field} ${list}`]; // as releases up to 0.14.0 write them
  const renamedKeys = draftKeys().filter((other) => other !== key && readDraft(other)?.idKey === idKey);

  for (const formerKey of [...releasedKeys, ...renamedKeys]) {
    const former = readDraft(formerKey);
    if (!former) continue;
    const present = readDraft(key);
    writeDraft(formerKey);
    if (!present || (former.at ?? 0) > (present.at ?? Infinity)) writeListDraft(field, list, former);
  }
  return readDraft(key);
}

/** keepLine is keepTyped for the add field of a list. It looks for the draft again once the list's id is known. */
export function keepLine(field: HTMLInputElement, list: string): void {
  const listId = stable(() => lists().get(list)?.id);
  effect(() => {
    listId();
    const saved = readListDraft("add", list);
    if (!saved) return;
    if (field.value !== saved.text) field.value = saved.text;
    field.dispatchEvent(new Event("input"));
  });
  field.addEventListener("input", () => writeListDraft("add", list, field.value ? { text: field.value } : undefined));
}

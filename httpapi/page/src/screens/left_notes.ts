// Saves the notes that were being typed when a tab ended. Otherwise they would stay a draft until their to-do is opened.

import { draftPrefix, localKeys } from "../base/storage.ts";
import type { Entry } from "../base/types.ts";
import { isValue } from "../base/values.ts";
import { effect, untrack } from "../base/view.ts";
import { entries } from "../data/changes.ts";
import { draftKey, readDraft, writeDraft } from "../data/drafts.ts";
import { route } from "../data/route.ts";
import { fullyLoaded, mayWrite } from "../data/store.ts";
import { saveNotes } from "./details_notes.ts";

function saveDraftOf(e: Entry): void {
  const key = draftKey("notes", e);
  const draft = readDraft(key);
  const { open } = route();
  const hasEditor = open?.list === e.list && open.id === e.id;
  if (!draft || draft.created !== e.created || hasEditor || isValue(e) || !mayWrite(e.list)) return;
  try {
    saveNotes(draft.text, { ...e, notes: draft.base });
    writeDraft(key);
  } catch {
    // The editor says what is wrong with them.
  }
}

/** saveLeftNotes saves the drafts of notes as their to-dos are loaded. */
export function saveLeftNotes(): void {
  let keys = localKeys(`${draftPrefix()}notes `);
  effect(() => {
    if (keys.length === 0) return;
    const mayHaveDraft = (e: Entry): boolean => keys.some((key) => key.endsWith(`/${e.uid ?? e.id}`));
    for (const e of entries().filter(mayHaveDraft)) untrack(() => saveDraftOf(e));
    if (fullyLoaded()) keys = [];
  });
}

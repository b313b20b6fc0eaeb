// A text field for one property of a to-do. Its text stays a draft until it is accepted.

import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { effect, h, onCleanup, setProp, signal, untrack } from "../base/view.ts";
import { pendingKeys, rowKey } from "../data/changes.ts";
import { draftKey, readDraft, writeDraft } from "../data/drafts.ts";
import { historyId, storedEntry, storedLists } from "../data/store.ts";
import { toast } from "./toast.ts";
import "./editor.css";

export interface Property {
  name: "title" | "notes" | "tags";
  label: string;
  hint?: string;
  show(e: Entry): string;
  /** save stores the text. from is the to-do as it was when editing began. It throws a sentence to refuse the text. */
  save(text: string, from: Entry): unknown;
  /** mustBeFinished reports whether half of the text would be wrong. Only the user then decides when it is saved. */
  mustBeFinished?(e: Entry): boolean;
}

const saveAfter = 2000; // ms without typing, after which notes are saved
const notSaved = TEXTS("editor").notSaved;

/** fitHeight lets a text area grow with its text, in browsers that cannot do it with CSS. */
function fitHeight(field: HTMLElement): void {
  if (!field.matches("textarea") || CSS.supports("field-sizing", "content")) return;
  requestAnimationFrame(() => {
    const panel = field.closest("aside");
    const top = panel?.scrollTop;
    field.style.height = "0";
    field.style.height = `${field.scrollHeight}px`;
    panel?.scrollTo({ top });
  });
}

/** leaveField moves the focus from a field to the part around it. Shortcuts work there, and Tab goes on from there. */
export const leaveField = (field: HTMLElement): void => field.closest<HTMLElement>('[tabindex="-1"]')?.focus();

/** watchName returns a function that reports whether a to-do's list has been renamed since. That replaces all its fields. */
function watchName(entry: () => Entry): () => boolean {
  const { list } = entry();
  const id = untrack(storedLists).get(list)?.id;
  const hasNewName = (): boolean => [...untrack(storedLists).values()].some((l) => l.id === id && l.name !== list);
  return () => Boolean(id) && entry().list === list && hasNewName(); // the to-do may have left that list
}

/** passFocusOn gives the focus and the selection of a field to the field that is about to replace it. */
function passFocusOn(field: HTMLInputElement | HTMLTextAreaElement, name: string): void {
  if (document.activeElement !== field) return;
  const { selectionStart, selectionEnd } = field;
  queueMicrotask(() => {
    const successor = document.querySelector<HTMLInputElement>(`[aria-describedby="why-${name}"]`);
    successor?.focus();
    successor?.setSelectionRange(selectionStart, selectionEnd);
  });
}

/** editor returns a field that saves when it loses the focus, and the line that says why its text is not saved. */
export function editor(entry: () => Entry, p: Property): [field: HTMLElement, problem: HTMLElement] {
  const { name } = p;
  const prose = name === "title" || name === "notes";
  const props = { "aria-label": p.label, placeholder: p.hint, dir: "auto", autocomplete: "off" };
  const field = h(prose ? "textarea" : "input", { ...props, class: prose && name, "aria-describedby": `why-${name}` });
  const now = (): Entry => untrack(entry);
  const savesEarly = (): boolean => !p.mustBeFinished?.(now());
  const key = draftKey(name, now());
  const isListRenamed = watchName(now);
  const history = historyId();
  const isLost = (e: Entry): boolean => history !== historyId() && storedEntry(e.list, e.id)?.created !== e.created;
  const problem = signal("");
  let base: Entry | undefined; // set while there is a draft; conflicts are detected against it
  let saving = false;
  let queued: string | undefined;
  let timer = 0;

  const show = (): void => {
    if (!base && field.value !== p.show(now())) field.value = p.show(now());
    fitHeight(field);
  };
  const dropDraft = (): void => {
    base = undefined;
    writeDraft(key);
    problem.set("");
    if (document.activeElement !== field) show();
  };
  const save = async (): Promise<void> => {
    const text = field.value;
    if (!base || isLost(base)) return; // after a restore, another to-do may have its id
    if (saving) {
      queued = text; // it builds on the result of the running save
      return;
    }
    saving = true;
    try {
      const result = text !== p.show(base) && p.save(text, base);
      if (result instanceof Promise) await result;
      if (field.value === text) dropDraft();
      else base &&= now();
    } catch (reason) {
      if (!field.isConnected) toast(String(reason));
      else if (field.value === text) problem.set(String(reason));
    }
    const again = queued !== text && queued === field.value;
    saving = false;
    queued = undefined;
    if (again) void save();
  };
  // A save while typing waits for the one before it, and leaves a conflict to the last one. So nothing piles up.
  const saveNotes = (): void => {
    if (!base || !savesEarly() || p.show(now()) !== p.show(base)) return;
    if (untrack(pendingKeys).has(rowKey(now()))) timer = window.setTimeout(saveNotes, saveAfter);
    else void save();
  };

  const draft = readDraft(key);
  if (draft && (draft.created ?? now().created) === now().created) {
    base = prose ? { ...now(), [name]: draft.base } : now();
    field.value = draft.text;
    if (savesEarly()) queueMicrotask(save);
    else problem.set(notSaved);
  }
  effect(() => {
    entry();
    show();
  });
  effect(() => setProp(field, "aria-invalid", problem() && problem() !== notSaved ? "true" : undefined));
  field.addEventListener("input", () => {
    base ??= now();
    writeDraft(key, { text: field.value, base: p.show(base), created: base.created });
    problem.set("");
    fitHeight(field);
    clearTimeout(timer);
    if (name === "notes") timer = window.setTimeout(saveNotes, saveAfter);
  });
  const leave = (): void => {
    clearTimeout(timer);
    if (isListRenamed()) return; // the new field restores the draft
    if (!base) show();
    else if (!untrack(problem)) void save();
  };
  // A field that keeps the focus while the window loses it is still being edited.
  field.addEventListener("blur", () => (savesEarly() || document.activeElement !== field) && leave());
  onCleanup(leave); // not every browser sends blur when the panel closes
  onCleanup(() => isListRenamed() && passFocusOn(field, name));
  field.addEventListener("keydown", (event) => {
    const { key, ctrlKey, metaKey } = event as KeyboardEvent;
    const enter = key === "Enter" && (name !== "notes" || ctrlKey || metaKey);
    if (!enter && key !== "Escape") return;
    event.preventDefault();
    event.stopPropagation();
    if (enter) problem.set("");
    leaveField(field);
  });
  const discard = h("button", { class: "link", onclick: dropDraft }, t.discard);
  const keep = h("button", { class: "link", hidden: () => problem() !== notSaved, onclick: save }, t.save);
  const why = h("span", { id: `why-${name}`, role: "alert" }, problem);
  return [field, h("p", { class: "unsaved", hidden: () => !problem() }, why, " ", discard, keep)];
}

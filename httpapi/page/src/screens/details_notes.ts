// The notes in the details of a to-do. If its title is its key, they are a value that programs read.

import { hasMixedLineEnds, withLineEndsOf } from "../base/line_ends.ts";
import { language } from "../base/locale.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { isValue } from "../base/values.ts";
import { effect, h, setProp } from "../base/view.ts";
import { mayWrite } from "../data/store.ts";
import { setFields } from "../ui/actions.ts";
import { ask } from "../ui/ask.ts";
import { editor } from "../ui/editor.ts";
import { type Fact, textFact } from "./fact.ts";

const words = TEXTS("details");

const notesOf = (e: Entry): string => e.notes ?? "";

/** mayRename asks before a value gets another title, because it is edited as ordinary notes from then on. */
export async function mayRename(e: Entry, title: string): Promise<boolean> {
  if (!isValue(e) || title === e.title) return true;
  return ask(words.renameValue, words.renameValueHelp(e.title), words.rename);
}

/** saveNotes stores typed notes. from is the to-do as it was when typing began. It throws a sentence if they are too long. */
export function saveNotes(typed: string, from: Entry): void {
  const notes = withLineEndsOf(notesOf(from), typed);
  if (notes === notesOf(from)) return;
  if (new Blob([notes]).size > 16 << 10) throw isValue(from) ? words.valueTooLong : words.notesTooLong;
  setFields([from], { notes: notes.replace(/(?![\t\n\r])\p{Cc}/gu, " ") });
}

/** adaptField sets up the field for a value or for ordinary notes. A new title can turn one into the other. */
function adaptField(field: HTMLElement, holdsValue: boolean): void {
  field.classList.toggle("verbatim", holdsValue);
  setProp(field, "aria-label", holdsValue ? words.value : t.notes);
  setProp(field, "placeholder", !holdsValue && words.addNotes);
  setProp(field, "spellcheck", holdsValue && "false");
  setProp(field, "autocorrect", holdsValue && "off");
  setProp(field, "autocapitalize", holdsValue && "off");
}

/** durationText words some seconds, for example as "1 hour, 30 minutes". */
function durationText(seconds: number): string {
  const amounts = { hour: Math.floor(seconds / 3600), minute: Math.floor(seconds / 60) % 60, second: seconds % 60 };
  const parts = Object.entries(amounts)
    .filter(([, n]) => n > 0)
    .map(([unit, n]) => n.toLocaleString(language, { style: "unit", unit, unitDisplay: "long" }));
  return new Intl.ListFormat(language, { type: "unit" }).format(parts);
}

/** lifetimeNote says how long a value lives after a put. Only the leader knows how much of that is left. */
export function lifetimeNote(e: () => Entry): HTMLElement {
  const text = (): string => {
    const { ttl } = e();
    return ttl ? words.lifetime(durationText(ttl)) : "";
  };
  return h("p", { class: "skips", hidden: () => !text() }, text);
}

/** notesFact returns the row or the chip for the notes. A value has a row even while it is empty. */
export function notesFact(e: () => Entry): HTMLElement {
  const [field, problem] = editor(e, {
    name: "notes",
    label: t.notes,
    show: notesOf,
    save: saveNotes,
    mustBeFinished: isValue,
  });
  effect(() => adaptField(field, isValue(e())));

  const isMixed = (): boolean => isValue(e()) && hasMixedLineEnds(notesOf(e()));
  const whyLocked = h("p", { class: "skips", hidden: () => !isMixed() }, words.mixedLineEnds);
  const fact: Fact = {
    name: "notes",
    icon: "note",
    chip: t.notes,
    isSet: () => isValue(e()) || notesOf(e()),
    isLocked: () => !mayWrite(e().list) || isMixed(),
  };
  const caption = h("span", { class: "caption", "aria-hidden": "true" }, () => (isValue(e()) ? words.value : ""));
  return textFact(fact, field, caption, field, problem, lifetimeNote(e), whyLocked);
}

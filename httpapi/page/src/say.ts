// The line at the bottom that says what happened, with a button to undo it. Screen readers read it out.

import { effect, h, icon, signal } from "./view.ts";
import { nameOf, signInAt, trouble } from "./nodes.ts";
import { full } from "./kept.ts";
import { type Change, onStored, pending, undo } from "./changes.ts";
import { fullDay, due, when } from "./dates.ts";
import { lateBy, members } from "./group.ts";
import { t } from "./words.ts";
import type { Entry } from "./types.ts";

interface Said {
  text: string;
  key?: string; // of the change that can be undone
}

const said = signal<Said | undefined>(undefined);
let timer = 0;

export function say(text: string, key?: string): void {
  said.set({ text, key });
  clearTimeout(timer);
  timer = window.setTimeout(() => said.set(undefined), 6000);
}

onStored.wrong = (text) => say(text);
onStored.tell = (change: Change, entry?: Entry) => {
  if (change.undo) return say(t.undid(change.says));
  const repeats = change.edits?.length === 1 && change.edits[0].set?.done && entry?.repeat && !entry.done;
  if (repeats) return say(t.didNext(entry.title, fullDay(due(entry).day)), change.key);
  if (change.typed) return change.typed.day && entry && entry.date !== change.typed.day ? say(`${t.added(entry.title)}, ${when(entry)}`, change.key) : undefined;
  if (change.whole) return change.whole.op === "delete" || change.whole.op === "restore" ? say(change.says, change.key) : undefined;
  const edits = change.edits ?? [];
  const plain = edits.length < 2 && edits.every((e) => e.op === "place" || (e.op === "patch" && e.set?.done === undefined));
  if (!plain) say(change.says, change.key); // what is plain to see is not worth a word
};

export function undoLast(): void {
  if (!undo()) say(t.nothingToUndo);
}

/** bar makes the line, and the one that says why changes wait. */
export function sayBar(): HTMLElement {
  const text = h("span");
  const button = h("button", { onclick: () => { const key = said()?.key; said.set(undefined); undo(key); } }, t.Undo);
  const line = h("div", { class: "say", role: "status" }, text, button);
  effect(() => {
    const now = said();
    line.classList.toggle("on", now !== undefined);
    if (now) text.textContent = now.text;
    button.hidden = !now?.key;
  });
  const why = () => {
    const n = lateBy(1000) ? pending().length : 0;
    if (full() && n) return t.full;
    if (trouble() === "minority") return t.minority(members().length);
    return trouble() === "offline" ? t.offline(n) : "";
  };
  const elsewhere = h("a", { href: signInAt, target: "_blank", hidden: () => !signInAt() }, () => t.signInAt(nameOf(signInAt())));
  const off = h("div", { class: () => "say off" + (why() ? " on" : ""), role: "status" }, icon("off"), h("span", {}, why, " ", elsewhere));
  return h("div", { class: "says" }, off, line);
}

// The keys, the same as those of todo ui. None of them works while one types.

import { flush } from "./view.ts";
import { setting } from "./kept.ts";
import { chosen, endSelection, indent, isSelecting, onScreen, outdent, picked, remove, set, several, step, toggleDone } from "./actions.ts";
import { askTitle, askWhen, chooseList, help, palette } from "./palette.ts";
import { closeEntry, go, openEntry, route } from "./route.ts";
import { focusRow, moveFocus } from "./row.ts";
import { undoLast } from "./say.ts";
import { selectByClicks, toggleSelected } from "./selection.ts";
import type { Entry } from "./types.ts";

const keysSetting = setting("keys");

/** Whether keys without Ctrl do something. People who dictate switch them off. */
export const singleKeys = () => keysSetting() !== "off";
export const setSingleKeys = (on: boolean) => keysSetting.set(on ? "on" : "off");

const focusField = (selector: string) => document.querySelector<HTMLElement>(selector)?.focus();

/** thenNext does something that takes to-dos off the screen, and goes to the next row. */
function thenNext(act: (some: Entry[]) => void): void {
  const some = picked();
  const all = onScreen()();
  const rest = all.slice(all.findLastIndex((e) => some.includes(e)) + 1);
  const next = rest[0] ?? all.findLast((e) => !some.includes(e));
  act(some);
  endSelection();
  if (next) focusRow(next, all);
}

const one = (act: (e: Entry) => void) => () => {
  const some = picked();
  if (some.length === 1) act(some[0]);
  flush();
};

const keys: Record<string, () => void> = {
  j: () => moveFocus(1),
  k: () => moveFocus(-1),
  a: () => focusField("main .add input"),
  e: one((e) => (route().open ? focusField("aside .title") : askTitle(e))),
  x: () => thenNext(remove),
  u: undoLast,
  m: () => picked().length && chooseList(picked()),
  J: one((e) => step(e, 1)),
  K: one((e) => step(e, -1)),
  "]": one(indent),
  "[": one(outdent),
  "/": () => go("/search"),
  f: () => go("/filter"),
  "?": help,
  t: () => picked().length && askWhen(picked()),
  v: () => toggleSelected(chosen()),
  n: () => focusField("aside .notes"),
  s: () => focusField("aside .small input"),
  "#": () => focusField('aside [data-field="tags"] input'),
  "g t": () => go("/"),
  "g u": () => go("/upcoming"),
  "g l": () => go("/lists"),
  ...Object.fromEntries([..."0123456789"].map((n) => [n, () => picked().length && set(picked(), { priority: Number(n) })])),
};

let before = "";

function pressed(event: KeyboardEvent): void {
  const target = event.target as HTMLElement;
  if ((event.ctrlKey || event.metaKey) && event.key === "k") return event.preventDefault(), document.querySelector("dialog[open]") ? undefined : palette();
  const box = target.matches("input[type=checkbox]");
  if (event.ctrlKey || event.metaKey || event.altKey || event.isComposing || document.querySelector("dialog[open]")) return;
  if (target.matches("input, textarea, select") && !box) return void (event.key === "Escape" && target.blur());
  const row = target.closest("li.row");
  if (event.key === "ArrowDown" || event.key === "ArrowUp") {
    event.preventDefault();
    return moveFocus(event.key === "ArrowDown" ? 1 : -1, event.shiftKey);
  }
  if (event.key === "Home" || event.key === "End") {
    const e = onScreen()().at(event.key === "Home" ? 0 : -1);
    if (e) event.preventDefault(), focusRow(e);
    return;
  }
  if (event.key === "Escape") {
    if (isSelecting()) return endSelection();
    if (route().open) closeEntry();
    return;
  }
  if (event.key === "Enter" && row && box) {
    const [e] = picked();
    if (e?.id) openEntry(e.list, e.id);
    return;
  }
  if (event.key === " " && row && box && several().size > 1) {
    event.preventDefault();
    return thenNext(toggleDone);
  }
  if (!singleKeys()) return;
  const key = before === "g" ? `g ${event.key}` : event.key;
  before = before === "g" ? "" : event.key;
  const act = keys[key];
  if (!act) return;
  event.preventDefault();
  act();
}

export function listen(): void {
  document.addEventListener("keydown", pressed);
  selectByClicks();
}

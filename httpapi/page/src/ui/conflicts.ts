// Prompts for blocked changes: conflicting edits, edits of deleted to-dos, changes from before a restore, and refused changes.

import { effect, h } from "../base/view.ts";
import { type Change, blockedChanges, dequeue, findEntry, retry } from "../data/changes.ts";
import { dueText, reminderText } from "../base/dates.ts";
import { repeatText } from "../base/repeat.ts";
import { fieldLabels } from "./field_labels.ts";
import { t } from "../base/messages.ts";
import type { Fields } from "../base/types.ts";

const isLongField = (name: string) => name === "notes" || name === "title";

/** fieldText formats a field as the detail panel does. */
function fieldText(name: string, e: Fields): string {
  if (name === "date" || name === "time") return dueText(e);
  if (name === "repeat") return repeatText(e);
  if (name === "remind") return (e.remind ?? []).map(reminderText).join(", ");
  const value = e[name as keyof Fields];
  return Array.isArray(value) ? value.join(" ") : String(value ?? "");
}

/** typedText shows the titles and notes in a blocked change, so that the user can copy them before discarding it. */
function typedText(c: Change): HTMLElement | undefined {
  const text = c.edits?.flatMap(({ set }) => [set?.title, set?.notes]).filter(Boolean).join("\n");
  return text ? h("pre", { dir: "auto", tabindex: 0 }, text) : undefined;
}

function conflictPrompt(c: Change): HTMLElement {
  const box = (title: string, message: string, no: string, yes: string) =>
    h("section", { class: "conflict" }, h("h3", {}, title), h("p", { dir: "auto" }, message), c.kind !== "clash" && typedText(c), h("button", { class: "main", onclick: () => dequeue(c) }, no), h("button", { onclick: () => retry(c) }, yes));
  if (c.kind === "clash") {
    const { list, id, set } = c.edits![0];
    const current = findEntry(list, id);
    const name = Object.keys(set!).find((n) => fieldLabels[n]) ?? "title";
    const [theirs, mine] = [fieldText(name, current ?? {}), fieldText(name, set!)];
    const short = isLongField(name) ? [t.theirText, t.myText] : [theirs || t.none, mine || t.none];
    return box(t.conflict, t.conflictText(fieldLabels[name], theirs, mine), t.keepTheirs(short[0]), t.useMine(short[1]));
  }
  if (c.kind === "lost") return box(t.deletedElsewhere, c.says, t.letGo, t.putBackChanged);
  if (c.kind === "backup") return box(t.restored, c.says, t.discard, t.retry);
  return box(t.failed, `${c.says}: ${c.stuck}`, t.discard, t.retry);
}

/** conflictPrompts shows a prompt for each blocked change that passes the filter. */
export function conflictPrompts(filter: (c: Change) => boolean): HTMLElement {
  const box = h("div", { class: "conflicts" });
  effect(() => box.replaceChildren(...blockedChanges().filter(filter).map(conflictPrompt)));
  return box;
}

// Prompts for blocked changes: conflicting edits, edits of deleted to-dos, changes from before a restore, and refused changes.

import { dueText, reminderText } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import { repeatText } from "../base/repeat.ts";
import type { Entry, Fields } from "../base/types.ts";
import { isValue } from "../base/values.ts";
import { type Child, effect, h } from "../base/view.ts";
import { changedBy } from "../data/changed_by.ts";
import { blockedChanges, type Change, dequeue, findEntry, outcomeHandlers } from "../data/changes.ts";
import { get } from "../data/client.ts";
import { dropped, loadDropped, setDropped } from "../data/dropped.ts";
import { displayName } from "../data/names.ts";
import { problemText } from "../data/problems.ts";
import type { Edit } from "../data/queue.ts";
import { entryPath } from "../data/route.ts";
import { signedInAs } from "../data/session.ts";
import { holdsValues, putEntry } from "../data/store.ts";
import { fieldLabels } from "./field_labels.ts";
import { listTitle } from "./row.ts";
import "./conflicts.css";

/** fieldText formats a field as the detail panel does. */
function fieldText(name: string, e: Fields): string {
  if (name === "date" || name === "time") return dueText(e);
  if (name === "repeat") return repeatText(e);
  if (name === "remind") return (e.remind ?? []).map(reminderText).join(", ");
  if (name === "assignee") return displayName(e.assignee ?? "");
  if (name === "rotation") return (e.rotation ?? []).map(displayName).join(", ");
  const value = e[name as keyof Fields];
  return Array.isArray(value) ? value.join(" ") : String(value ?? "");
}

/** typedText shows the titles and notes in a blocked change, so that the user can copy them before discarding it. */
function typedText(c: Change): HTMLElement | undefined {
  const typed = (c.edits ?? []).flatMap(({ set }) => [set?.title, set?.notes]).filter(Boolean);
  return typed.length ? h("pre", { dir: "auto", tabindex: 0 }, typed.join("\n")) : undefined;
}

const line = (...parts: Child[]): HTMLElement => h("p", { dir: "auto" }, ...parts);

function retry(c: Change): void {
  import("../screens/retry.ts")
    .then((module) => module.retry(c))
    .catch((error) => outcomeHandlers.failed(problemText(error)));
}

function prompt(c: Change, title: string, no: string, yes: string, ...lines: Child[]): HTMLElement {
  const discard = h("button", { class: "main", onclick: () => dequeue(c) }, no);
  const insist = yes && h("button", { onclick: () => retry(c) }, yes);
  return h("section", { class: "conflict" }, h("h3", {}, title), ...lines, discard, insist);
}

/** clashPrompt names the to-do and, for each field that both sides changed, the other person and both values. */
function clashPrompt(c: Change, edit: Edit): HTMLElement {
  const { list, id, set = {} } = edit;
  const current = findEntry(list, id);
  if (!current && holdsValues(list))
    get<Entry>(`/v1/lists/${encodeURIComponent(list)}/entries/${id}`).then(putEntry, () => {});
  const names = Object.keys(set).filter((name) => fieldLabels[name] && !(name === "time" && "date" in set));
  const values = (name: string): [string, string] => [
    fieldText(name, current ?? {}),
    fieldText(name, { ...current, ...({ due: undefined } as Fields), ...set }),
  ];
  const sentence = (name: string): HTMLElement => {
    const by = changedBy(c, name);
    const [theirs, mine] = values(name).map((value) => value || t.noValue);
    const who = !by ? t.somebodyElse : by === signedInAs() ? t.yourOtherDevice : displayName(by);
    const field = name === "notes" && current && isValue(current) ? t.value : fieldLabels[name];
    return line(t.conflictText({ by: who, field, theirs, mine }));
  };
  const isShort = names.length === 1 && names[0] !== "notes" && names[0] !== "title";
  const [theirs, mine] = isShort ? values(names[0]).map((text) => text || t.none) : [t.theirText, t.myText];
  const link = h("a", { class: "link", href: entryPath(list, id), "data-entry": "yes" }, current?.title ?? c.says);
  const about = line(link, ` · ${listTitle(list)}`);
  if (current?.bytes && "notes" in set)
    return prompt(c, t.conflict, t.discard, "", about, line(TEXTS("conflicts").binary), typedText(c));
  return prompt(c, t.conflict, t.keepTheirs(theirs), t.useMine(mine), about, ...names.map(sentence));
}

function conflictPrompt(c: Change): HTMLElement {
  if (c.kind === "clash" && c.edits) return clashPrompt(c, c.edits[0]);
  const hasExpired = c.kind === "lost" && c.saw?.some((e) => e.ttl && e.id === c.edits?.[0].id);
  if (hasExpired) return prompt(c, TEXTS("conflicts").expired, t.letGo, "", line(c.says), typedText(c));
  if (c.kind === "lost") return prompt(c, t.deletedElsewhere, t.letGo, t.putBackChanged, line(c.says), typedText(c));
  if (c.kind === "backup") return prompt(c, t.restored, t.discard, t.retry, line(c.says), typedText(c));
  return prompt(c, t.failed, t.discard, t.retry, line(`${c.says}: ${c.stuck}`), typedText(c));
}

/** droppedNote names the waiting changes that were dropped, until the user closes it. */
export function droppedNote(): HTMLElement {
  const box = h("div", { class: "conflicts dropped", role: "status" });
  const heading = h("h3", {}, TEXTS("queue").dropped);
  const close = h("button", { onclick: () => setDropped([]) }, t.Close);
  effect(() => {
    const lines = dropped().map((text) => line(text));
    box.replaceChildren(...(lines.length ? [h("section", { class: "conflict" }, heading, ...lines, close)] : []));
  });
  void loadDropped();
  return box;
}

/** conflictPrompts shows a prompt for each blocked change that passes the filter. */
export function conflictPrompts(filter: (c: Change) => boolean): HTMLElement {
  const box = h("div", { class: "conflicts" });
  effect(() => {
    const all = blockedChanges().filter(filter).map(conflictPrompt);
    for (const [i, one] of all.length > 1 ? all.entries() : [])
      one.firstElementChild?.append(h("small", {}, TEXTS("conflicts").place({ at: i + 1, all: all.length })));
    box.replaceChildren(...all);
  });
  return box;
}

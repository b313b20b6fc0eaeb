// The subtasks in the details of a to-do, and the link to its parent.

import { dueText } from "../base/dates.ts";
import type { Entry } from "../base/types.ts";
import { computed, each, effect, h, icon, type Row, untrack } from "../base/view.ts";
import { findEntry, quickAdd } from "../data/changes.ts";
import { get } from "../data/client.ts";
import { inOrder, subtasksOf } from "../data/listed.ts";
import { keepTypedFor } from "../data/moved.ts";
import { onRefresh } from "../data/refresh.ts";
import { entryPath } from "../data/route.ts";
import { keyOf, putEntry } from "../data/store.ts";
import { toggleDone } from "../ui/actions.ts";
import { onPastedLines } from "../ui/add_field.ts";
import { withLinks } from "../ui/links.ts";
import { checkbox } from "../ui/row.ts";
import { factOf } from "./details_facts.ts";
import { delayRequests } from "./details_request_delay.ts";
import { textFact } from "./fact.ts";

const words = TEXTS("details");

const entriesPath = ({ list }: Entry): string => `/v1/lists/${encodeURIComponent(list)}/entries`;

/** parentLink names the parent of a subtask. It reads a parent that the page lacks, such as a done one. */
export function parentLink(e: () => Entry): HTMLElement {
  const parent = computed(() => (e().parent ? findEntry(e().list, e().parent ?? 0) : undefined));
  let asked = 0;
  const read = (): void => {
    const id = e().parent ?? 0;
    if (id <= 0 || id === asked || parent()) return;
    asked = id;
    get<Entry>(`${entriesPath(e())}/${id}`).then(putEntry, () => {});
  };
  effect(read);
  onRefresh(() => {
    asked = 0;
    read();
  });
  const props = {
    class: "parent",
    "data-entry": "yes",
    href: () => entryPath(e().list, e().parent ?? 0),
    hidden: () => !parent(),
    "aria-label": () => words.subtaskOf(parent()?.title ?? ""),
  };
  const title = h("bdi", { class: "cut" }, () => parent()?.title ?? "");
  return h("a", props, icon("left"), title);
}

function subtaskRow(first: Entry): Row<Entry> {
  let current = first;
  const tick = checkbox(() => toggleDone([current]));
  const link = h("a", { "data-entry": "subtask", dir: "auto" });
  const when = h("small");
  const node = h("li", {}, tick.node, link, when);
  const update = (e: Entry): void => {
    current = e;
    tick.update(e);
    link.replaceChildren(...withLinks(e.title));
    link.href = entryPath(e.list, e.id);
    when.textContent = e.done ? "" : dueText(e);
    node.className = e.done ? "done" : "";
  };
  return { node, update };
}

/** readDoneSubtasks adds the done subtasks of a to-do to the store, which holds mostly open to-dos. */
function readDoneSubtasks(parent: Entry): void {
  if (parent.id <= 0) return; // the node does not have it yet
  get<{ entries: Entry[] }>(entriesPath(parent), { parent: String(parent.id), done: "true" }).then(
    (page) => page.entries.forEach(putEntry),
    () => {},
  );
}

/** subtasks returns the subtasks of a to-do, done ones too, and the field that adds one. */
export function subtasks(e: () => Entry): HTMLElement {
  const mayRequest = delayRequests();
  effect(() => {
    if (mayRequest()) untrack(() => readDoneSubtasks(e()));
  });
  onRefresh(() => readDoneSubtasks(e()));

  const all = computed(() => inOrder(subtasksOf(e())));
  const list = h("ul", { class: "sub" });
  each(list, all, (o) => keyOf(o.list, o.uid ?? o.id), subtaskRow);
  const input = h("input", {
    class: "draft",
    placeholder: words.addSubtask,
    "aria-label": words.addSubtask,
    autocomplete: "off",
  });
  const dropDraft = keepTypedFor(input, "subtask", e());
  onPastedLines(input, () => ({ list: e().list, parent: e() }));
  const onsubmit = (event: Event): void => {
    event.preventDefault();
    const text = input.value.trim();
    if (text) quickAdd({ list: e().list, text, literal: [], shown: { title: text, parent: e().id }, parent: e().id });
    input.value = "";
    dropDraft();
  };
  const f = factOf(e, "subtasks", "select", words.subtask, () => all().length);
  const count = (): string => words.someDone({ done: all().filter((o) => o.done).length, all: all().length });
  const heading = h("h3", {}, words.subtasks, h("small", { hidden: () => !all().length }, count));
  return textFact(f, input, heading, list, h("form", { class: "small", hidden: f.isLocked, onsubmit }, input));
}

// The actions on several to-dos that are loaded on demand: assigning, choosing a section, and moving up and down.

import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { type EntryEdit, editEntries, positionOf } from "../data/changes.ts";
import { openIn } from "../data/listed.ts";
import { displayName } from "../data/names.ts";
import { writersOf } from "../data/people.ts";
import { endSelection, setFields, titleOrCount } from "../ui/actions.ts";
import { sectionNames } from "../ui/section_edits.ts";
import { isShared } from "../ui/sharing.ts";
import { toast } from "../ui/toast.ts";
import { commandDialog } from "./palette.ts";

const words = TEXTS("selection");

/** inAllLists returns the values that every list of some to-dos has. */
function inAllLists(todos: Entry[], valuesOf: (list: string) => string[]): string[] {
  const [first = [], ...others] = [...new Set(todos.map((e) => e.list))].map(valuesOf);
  return first.filter((value) => others.every((values) => values.includes(value)));
}

function choose(label: string, todos: Entry[], field: "assignee" | "section", choices: string[][]): void {
  const run = (value: string) => (): void => {
    setFields(todos, { [field]: value });
    endSelection();
  };
  commandDialog(
    label,
    choices.map(([value, text]) => ({ text, run: run(value) })),
  );
}

/** chooseAssignee offers the people who may write the lists of all to-dos. */
export function chooseAssignee(todos: Entry[]): void {
  const people = inAllLists(todos, (list) => (isShared(list) && writersOf(list)) || []);
  const choices = [...people.map((name) => [name, displayName(name)]), ["", words.nobody]];
  if (people.length) choose(words.assignee, todos, "assignee", choices);
  else toast(words.notShared);
}

/** chooseSection offers the sections that the lists of all to-dos have. Subtasks stay with their parents. */
export function chooseSection(todos: Entry[]): void {
  const tops = todos.filter((e) => !e.parent);
  const names = inAllLists(tops, sectionNames);
  const choices = [...names.map((name) => [name, name]), ["", words.noSection]];
  if (names.length) choose(words.section, tops, "section", choices);
  else toast(tops.length ? words.noSections : words.onlySubtasks);
}

/** moveAllBy moves to-dos up or down among their siblings, in one change. The neighbour of each run jumps over it. */
export function moveAllBy(todos: Entry[], by: 1 | -1): void {
  const moving = new Set(todos.map((e) => e.id));
  const inOrder = openIn(todos[0]?.list).toSorted((a, b) => by * (positionOf(b) - positionOf(a)));
  const edits: EntryEdit[] = [];
  for (const siblings of Map.groupBy(inOrder, (e) => e.parent || (e.section ?? "")).values()) {
    let neighbour: Entry | undefined;
    siblings.forEach((e, i) => {
      if (!moving.has(e.id)) neighbour = e;
      else if (neighbour && !moving.has(siblings[i + 1]?.id)) {
        edits.push([neighbour, { op: "place", place: by < 0 ? { after: e.id } : { before: e.id } }]);
      }
    });
  }
  editEntries(edits, t.reordered(titleOrCount(todos)));
}

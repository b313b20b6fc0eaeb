// The actions on several to-dos that are loaded on demand: assigning, tagging, choosing a section, and moving up and down.

import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { type EntryEdit, editEntries, entries, positionOf } from "../data/changes.ts";
import { openIn } from "../data/listed.ts";
import { displayName } from "../data/names.ts";
import { writersOf } from "../data/people.ts";
import { exceedsLimits, tagsIn, withTags } from "../data/tags.ts";
import { actual, endSelection, setFields, titleOrCount } from "../ui/actions.ts";
import { sectionNames } from "../ui/section_edits.ts";
import { isShared } from "../ui/sharing.ts";
import { toast } from "../ui/toast.ts";
import { type Command, commandDialog } from "./palette.ts";
import { areToDos } from "./value_rules.ts";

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
  if (!areToDos(todos)) return;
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

/** addTags gives tags to the to-dos that lack them, in one change. */
function addTags(rows: Entry[], added: string[]): void {
  const tagged = rows.map(actual).map((e) => ({ e, tags: withTags(e.tags ?? [], added) }));
  const changed = tagged.filter(({ e, tags }) => tags.length > (e.tags?.length ?? 0));
  if (changed.some(({ tags }) => exceedsLimits(tags))) {
    toast(TEXTS("details").tagsTooLong);
    return;
  }

  const edits = changed.map(({ e, tags }): EntryEdit => [e, { set: { tags } }]);
  editEntries(edits, t.changedField.tags(titleOrCount(changed.map(({ e }) => e))));
}

/** chooseTag offers the tags of the loaded to-dos, and a typed one. */
export function chooseTag(todos: Entry[]): void {
  const known = [...new Set(entries().flatMap((e) => e.tags ?? []))].sort((a, b) => a.localeCompare(b));
  const knownSpelling = (typed: string): string | undefined =>
    known.includes(typed) ? typed : known.find((tag) => tag.toLowerCase() === typed.toLowerCase());
  const typedCommand = (text: string): Command | undefined => {
    const tags = tagsIn(text).map((tag) => knownSpelling(tag) ?? tag);
    if (tags.length === 0 || knownSpelling(text)) return undefined;
    const label = tags.map((tag) => `#${tag}`).join(" ");
    const isKnown = tags.every((tag) => known.includes(tag));
    return { text: isKnown ? label : words.newTag(label), run: () => addTags(todos, tags) };
  };
  const commands = known.map((tag) => ({ text: tag, run: () => addTags(todos, [tag]) }));
  commandDialog(words.addTag, commands, typedCommand, words.noTags);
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

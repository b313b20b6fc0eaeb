// The people whom a typed line names with @.

import { untrack } from "../base/view.ts";
import { people, refreshPeople } from "../data/accounts.ts";
import { atNames, nameKey } from "../data/at_names.ts";
import { displayName } from "../data/names.ts";
import { peopleOf, rereadWriters, writersOf } from "../data/people.ts";
import { todoLists } from "../data/preferences.ts";
import { signedInAs } from "../data/session.ts";
import { connected } from "../data/stream.ts";
import { listTitle } from "../ui/row.ts";
import { isShared, mayWrite } from "../ui/sharing.ts";

const words = TEXTS("adding");

/** atWordsIn returns the @ words of a line for a list. One that is a person's whole name may have spaces. */
export function atWordsIn(line: string, list: string): string[] {
  const accounts = [...(writersOf(list) ?? []), ...people().map((p) => p.name)];
  return atNames(line, accounts.map(displayName));
}

/** matching returns the accounts that have the name of an @ word, or else that first name. */
function matching(accounts: string[], word: string): string[] {
  const typed = nameKey(word.slice(1));
  const exact = accounts.filter((name) => [name, displayName(name)].map(nameKey).includes(typed));
  return exact.length ? exact : accounts.filter((name) => nameKey(displayName(name)).startsWith(`${typed} `));
}

const rereadPause = 3000; // ms
let rereadAt = -rereadPause;

/** rereadNames reads the names of a list's people again. A new name makes no event. */
function rereadNames(list: string): void {
  if (!connected() || performance.now() - rereadAt < rereadPause) return;
  rereadAt = performance.now();
  refreshPeople();
  rereadWriters(list);
}

/** writerNamed returns the first of some @ words that names exactly one writer of a shared list. */
export function writerNamed(list: string, atWords: string[]): { assignee: string; word: string } | undefined {
  for (const word of isShared(list) ? atWords : []) {
    const found = matching(writersOf(list) ?? [], word);
    if (found.length === 0) untrack(() => rereadNames(list));
    if (found.length === 1) return { assignee: found[0], word };
  }
  return undefined;
}

/** An Outsider is a person whom a line names, and who cannot be assigned in its list. */
export interface Outsider {
  why: string; // a sentence
  lists: string[]; // those that both the person and the user may write
}

/** outsiderNamed returns the first person whom some @ words name, and who may not write a list. */
export function outsiderNamed(list: string, atWords: string[]): Outsider | undefined {
  if (atWords.length === 0) return undefined;
  const writers = isShared(list) ? writersOf(list) : [signedInAs()];
  if (!writers) return undefined; // they are not known yet
  const everybody = people().flatMap((p) => (p.role === "dismissed" || p.role === "program" ? [] : p.name));
  const [person] = atWords
    .filter((word) => matching(writers, word).length === 0)
    .map((word) => matching(everybody, word))
    .find((found) => found.length === 1) ?? [""];
  if (!person) return undefined;

  const reads = isShared(list) && peopleOf(list).includes(person);
  const why = (reads ? words.onlyReads : words.doesNotSee)({ name: displayName(person), list: listTitle(list) });
  const lists = todoLists()
    .filter(({ name, archived }) => !archived && isShared(name) && mayWrite(name) && writersOf(name)?.includes(person))
    .map(({ name }) => name);
  return { why, lists };
}

// The rules of the add field's suggestions as pure functions.

import { latestFirst } from "../base/completion.ts";
import type { Entry } from "../base/types.ts";

const maxSuggestions = 3;

/** An Earlier is a to-do that the add field can suggest. */
export type Earlier = Entry & { hasSubtasks?: boolean; hadDetails?: boolean };

/** caseless returns a text in the form in which titles and section names count as equal. */
export const caseless = (text: string): string => text.normalize().trim().replace(/\s+/g, " ").toLowerCase();

/** folded is caseless without accents. */
export const folded = (text: string): string =>
  caseless(text)
    .normalize("NFD")
    .replace(/[\u0300-\u036f]/g, "")
    .replaceAll("ß", "ss");

/** sectionLike returns the section that differs from a name at most in case. */
export const sectionLike = (names: string[], name: string): string | undefined =>
  names.includes(name) ? name : names.find((other) => caseless(other) === caseless(name));

/** An Index has one to-do for each caseless title, with its folded title. */
export type Index = Map<string, { e: Earlier; text: string }>;

/** indexOf orders to-dos from the one done last to the open ones. Of those with one title it keeps an open one, else the first. */
export function indexOf(todos: Earlier[]): Index {
  const index: Index = new Map();
  for (const e of [...latestFirst(todos.filter((e) => e.done)), ...todos.filter((e) => !e.done)]) {
    const key = caseless(e.title);
    if (!e.done && index.get(key)?.e.done) index.delete(key);
    if (!index.has(key)) index.set(key, { e, text: folded(e.title) });
  }
  return index;
}

/**
 * suggestionsFor returns up to three to-dos for a typed text: the exact title, then titles that begin with it, then titles with a later
 * word that does. If an open title begins with it, one open to-do is among them.
 */
export function suggestionsFor(index: Index, typed: string): Earlier[] {
  const start = folded(typed);
  if (!start) return [];
  const having = (test: (text: string) => boolean): Earlier[] =>
    [...index.values()].filter(({ text }) => test(text)).map(({ e }) => e);
  const starting = having((text) => text.startsWith(start));
  const exact = index.get(caseless(typed))?.e ?? [];
  const all = new Set([exact, starting, having((text) => text.includes(` ${start}`))].flat());
  const best = [...all].slice(0, maxSuggestions);
  const open = starting.find((e) => !e.done);
  return open && best.every((e) => e.done) ? best.with(-1, open) : best;
}

/** splitMatch splits a title into the parts before, of and after a typed text. */
export function splitMatch(title: string, typed: string): [string, string, string] {
  const wanted = folded(typed);
  for (const { index: from } of title.matchAll(/(?<!\S)\S/gu)) {
    if (!folded(title.slice(from)).startsWith(wanted)) continue;
    let to = from + 1;
    while (!folded(title.slice(from, to)).startsWith(wanted) || /\p{M}/u.test(title[to] ?? "")) to++;
    return [title.slice(0, from), title.slice(from, to), title.slice(to)];
  }
  return [title, "", ""];
}

/** hasDetails reports whether a to-do has an assignee, a priority, notes or comments. A remembered one keeps only the answer. */
export const hasDetails = (e: Earlier): boolean =>
  Boolean(e.hadDetails || e.assignee || e.priority || e.notes || e.comment_count || e.attachment_count);

/** canReopen reports whether a done to-do can stand for a new one. A date, a parent, subtasks or details would come back with it. */
export const canReopen = (e: Earlier): boolean => e.done && !e.date && !e.parent && !e.hasSubtasks && !hasDetails(e);

/** A Sign is a word that asks for people (@t, +t) or sections (/d). */
export interface Sign {
  sign: string;
  word: string;
  from: number;
  to: number;
}

/** signAt returns the word at the caret if it begins with a sign. */
export function signAt(line: string, caret: number): Sign | undefined {
  const from = line.slice(0, caret).search(/(?<!\S)[@+/]\S*$/);
  if (from < 0) return undefined;
  const [word] = line.slice(from + 1).split(/\s/);
  return { sign: line[from], word, from, to: from + 1 + word.length };
}

/** beginsWord reports whether a word of a name begins with a typed text. */
export const beginsWord = (name: string, typed: string): boolean => ` ${folded(name)}`.includes(` ${folded(typed)}`);

/** turnsFrom returns people in their order, beginning with one of them. */
export function turnsFrom(people: string[], first: string): string[] {
  const at = Math.max(0, people.indexOf(first));
  return [...people.slice(at), ...people.slice(0, at)];
}

/** sharedPage turns what another app shares into a line and notes. Apps repeat the address and the title in the text. */
export function sharedPage(title: string, text: string, url: string): { line: string; notes: string } {
  const lines = [title, text, text.includes(url) ? "" : url].flatMap((part) => part.split(/[\r\n]+/));
  const [first = "", ...rest] = new Set(lines.map((line) => line.trim()).filter(Boolean));
  const [, words, address] = /^(.+?)\s+(https?:\/\/\S+)$/.exec(first) ?? [first, first, ""];
  const notes = rest.map((line) => (line.startsWith(`${words} http`) ? line.slice(words.length + 1) : line));
  return { line: words, notes: [...new Set([address, ...notes])].filter(Boolean).join("\n") };
}

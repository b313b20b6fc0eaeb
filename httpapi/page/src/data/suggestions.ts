// The rules of the add field's suggestions as pure functions.

import { latestFirst } from "../base/completion.ts";
import type { Entry } from "../base/types.ts";
import { folded, matchOf, spaced, wordsOf } from "../base/words.ts";
import { splitAmount, withAmount } from "./amounts.ts";

const maxSuggestions = 3;

/** An Earlier is a to-do that the add field can suggest. */
export type Earlier = Entry & { hasSubtasks?: boolean; hadDetails?: boolean };

/** caseless returns a text in the form in which titles and section names count as equal. */
export const caseless = (text: string): string => text.normalize().trim().replace(/\s+/g, " ").toLowerCase();

/** sectionLike returns the section that differs from a name at most in case. */
export const sectionLike = (names: string[], name: string): string | undefined =>
  names.includes(name) ? name : names.find((other) => caseless(other) === caseless(name));

/** An Index has one to-do for each caseless title, with its spaced title. */
export type Index = Map<string, { e: Earlier; text: string }>;

/** indexOf orders to-dos from the one done last to the open ones. Of those with one title it keeps an open one, else the first. */
export function indexOf(todos: Earlier[]): Index {
  const index: Index = new Map();
  for (const e of [...latestFirst(todos.filter((e) => e.done)), ...todos.filter((e) => !e.done)]) {
    const key = caseless(e.title);
    if (!e.done && index.get(key)?.e.done) index.delete(key);
    if (!index.has(key)) index.set(key, { e, text: spaced(e.title) });
  }
  return index;
}

/** nameOf returns a title without its case and its amount. */
export const nameOf = (title: string): string => caseless(splitAmount(title)[1]);

/** sectionFor returns the section of an earlier to-do with a title, whatever their amounts. */
export function sectionFor(index: Index, title: string): string | undefined {
  const [same, name] = [index.get(caseless(title)), nameOf(title)];
  return (same ?? [...index.values()].find(({ e }) => e.section && nameOf(e.title) === name))?.e.section;
}

/** titleFor returns the title that a suggestion stands for. It has the typed amount, unless that is the start of its own title. */
export const titleFor = (e: Earlier, typed: string): string =>
  spaced(e.title).startsWith(spaced(typed)) ? e.title : withAmount(e.title, typed);

/**
 * suggestionsFor returns up to three to-dos for a typed text: the exact title, then titles that begin with it, then titles with its words,
 * then those that have them inside words. An amount is ignored. If an open title begins with the text, one open to-do is among them.
 */
export function suggestionsFor(index: Index, typed: string): Earlier[] {
  const [, name] = splitAmount(typed);
  const [whole, start, words] = [spaced(typed), spaced(name), wordsOf(name)];
  if (!name) return [];
  const having = (test: (text: string) => boolean): Earlier[] =>
    [...index.values()].filter(({ text }) => test(text)).map(({ e }) => e);
  const starting = words.length
    ? [...having((text) => text.startsWith(whole)), ...having((text) => text.startsWith(start))]
    : having(() => true).filter((e) => e.title.startsWith(name)); // an emoji is no word
  const exact = [typed, name].flatMap((text) => index.get(caseless(text))?.e ?? []);
  const later = [2, 1].flatMap((match) => having((text) => matchOf(text, words) === match));
  const byTitle = new Map<string, Earlier>(); // with a typed amount, "2 eggs" and "6 eggs" are one suggestion
  for (const e of new Set([...exact, ...starting, ...later])) {
    const key = caseless(titleFor(e, typed));
    const rival = byTitle.get(key);
    if (rival ? rival.done && !e.done : byTitle.size < maxSuggestions) byTitle.set(key, e);
    if (name === typed.trim() && byTitle.size === maxSuggestions) break;
  }
  const best = [...byTitle.values()];
  const open = starting.find((e) => !e.done);
  return open && best.every((e) => e.done) ? best.with(-1, open) : best;
}

/** splitMatch splits a title into the parts before, of and after a typed text, or else its first word. It prefers the start of a word. */
export function splitMatch(title: string, typed: string): [string, string, string] {
  const [, name] = splitAmount(typed);
  const starts = [...title.matchAll(/(?<![\p{L}\p{N}\p{M}])\S/gu), ...title.matchAll(/\S/gu)];
  for (const wanted of [folded(name), ...wordsOf(name).slice(0, 1)]) {
    const from = starts.find(({ index }) => folded(title.slice(index)).startsWith(wanted))?.index;
    if (from === undefined) continue;
    const goesOn = (to: number): boolean =>
      !folded(title.slice(from, to)).startsWith(wanted) || /\p{M}/u.test(title[to] ?? "");
    let to = from + 1;
    while (to < title.length && goesOn(to)) to++;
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

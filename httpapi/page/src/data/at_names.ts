// The names that follow an @ in a typed line. A name may have several words.

import { folded } from "../base/words.ts";

/** nameKey returns a name without case, accents and invisible characters, as sign-in compares it. */
export const nameKey = (name: string): string => folded(name).replace(/\p{Default_Ignorable_Code_Point}/gu, "");

const wordsOf = (text: string): string[] => text.match(/\S+/g) ?? [];

/** atNames returns each word of a line that begins with @. The next words join it if together they spell one of names. */
export function atNames(line: string, names: string[]): string[] {
  const words = wordsOf(line);
  const longestFirst = names.map(wordsOf).sort((a, b) => b.length - a.length);
  return words.flatMap((word, at) => {
    if (!/^@./.test(word)) return [];
    const typed = (length: number): string => words.slice(at, at + length).join(" ");
    const name = longestFirst.find((one) => nameKey(typed(one.length)) === nameKey(`@${one.join(" ")}`));
    return typed(name?.length ?? 1);
  });
}

/** withoutAtName returns a line without one of its atNames. */
export function withoutAtName(line: string, name: string): string {
  const spaced = (text: string): string => ` ${wordsOf(text).join("  ")} `; // so that neighbours share no space
  return wordsOf(spaced(line).replaceAll(spaced(name), " ")).join(" ");
}

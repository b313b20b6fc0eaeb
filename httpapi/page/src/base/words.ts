// Splits texts into words and compares them, as the node's search does in httpapi/text/fold.

const minInside = 3; // letters; a shorter text must begin a word

const letters: Record<string, string> = {
  ß: "ss",
  æ: "ae",
  œ: "oe",
  ø: "o",
  ł: "l",
  đ: "d",
  ð: "d",
  þ: "th",
  ı: "i",
  ς: "σ",
};

/** Scripts that have no spaces between words. */
const unspaced = /[\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u3040-\u9fff]/;

/** folded returns a text without case and accents. */
export const folded = (text: string): string =>
  text
    .normalize("NFKD")
    .toLowerCase()
    .replace(/[\u0300-\u036f]/g, "")
    .replace(/[ßæœøłđðþıς]/g, (letter) => letters[letter]);

/** wordsOf returns the folded words of a text. */
export const wordsOf = (text: string): string[] => folded(text).match(/[\p{L}\p{N}\p{M}]+/gu) ?? [];

/** spaced returns the folded words of a text, each after a space. */
export const spaced = (text: string): string => ` ${wordsOf(text).join(" ")}`;

/** matchOf returns 2 if each word begins one of a spaced text, 1 if some are only inside its words, and otherwise 0. */
export function matchOf(text: string, words: string[]): number {
  const inside = (word: string): boolean => (word.length >= minInside || unspaced.test(word)) && text.includes(word);
  return words.reduce(
    (worst, word) => worst && (text.includes(` ${word}`) ? worst : Number(inside(word))),
    words.length && 2,
  );
}

import assert from "node:assert/strict";
import { test } from "node:test";
import { type Earlier, indexOf, sharedPage, signAt, splitMatch, suggestionsFor, titleFor } from "../src/data/suggestions.ts";

/** A title with a day of January is done. */
const todos = (...all: [title: string, day?: number][]): Earlier[] =>
  all.map(([title, day], i) => ({ list: "shop", id: i + 1, rev: 1, title, done: day !== undefined, completed: day ? `2031-01-0${day}T10:00:00Z` : undefined }));

test("suggestionsFor", () => {
  const index = indexOf(todos(["Bagels"], ["Baking paper", 2], ["Bananas", 5], ["bananas", 1], ["Basil", 4], ["bagels", 9], ["Crème fraîche", 1], ["Oat milk", 8], ["Milk", 3], ["Milk powder", 7], ["Süßstoff", 1]));
  for (const [typed, want] of [
    ["b", "Bananas|Basil|Bagels"], // an open to-do takes the last place
    ["BAN", "Bananas"],
    ["bag", "Bagels"], // the open one hides the done one
    ["creme  f", "Crème fraîche"],
    ["suss", "Süßstoff"],
    ["mi", "Milk powder|Milk|Oat milk"],
    ["milk ", "Milk|Milk powder|Oat milk"],
    ["ilk", "Oat milk|Milk powder|Milk"],
    ["lk", ""],
    [" ", ""],
  ]) assert.equal(suggestionsFor(index, typed).map((e) => e.title).join("|"), want, typed);
});

test("words as in search, parts of words, and amounts", () => {
  const titles = ["Hafermilch", "Milchreis", "Œufs", "Huile d'olive", "Semi-skimmed milk", "Coffee", "3 Coffee", "7 Up", "Vitamin B 12", "500 g flour", "Limes x2", "🥛", "低脂牛乳"];
  const index = indexOf(todos(...titles.map((title): [string, number] => [title, 1])));
  for (const [typed, want] of [
    ["milch", "Milchreis|Hafermilch"],
    ["oeu", "Œufs"],
    ["olive", "Huile d'olive"],
    ["d’ol", "Huile d'olive"],
    ["skimmed", "Semi-skimmed milk"],
    ["milk semi", "Semi-skimmed milk"],
    ["牛乳", "低脂牛乳"],
    ["🥛", "🥛"],
    ["2 coffee", "2 Coffee"],
    ["coffee x2", "Coffee x2"],
    ["2x cof", "2x Coffee"],
    ["3 cof", "3 Coffee"],
    ["7", "7 Up"],
    ["7 u", "7 Up"],
    ["2 vit", "2 Vitamin B 12"],
    ["1,5 kg flo", "1,5 kg flour"],
    ["flour x2", "500 g flour x2"],
    ["4 l", "4 Limes"],
    ["2 tea", ""],
  ]) assert.equal(suggestionsFor(index, typed).map((e) => titleFor(e, typed)).join("|"), want, typed);
});

test("completions within a second and within a millisecond", () => {
  const done = (title: string, rev: number, second: string): Earlier => ({ list: "shop", id: rev, rev, title, done: true, completed: `2031-01-01T10:00:${second}Z` });
  const index = indexOf([done("Basil", 9, "00"), done("Beans", 2, "00.5"), done("Bread", 3, "00.5")]);
  assert.deepEqual(suggestionsFor(index, "b").map((e) => e.title), ["Bread", "Beans", "Basil"]);
});

test("splitMatch", () => {
  for (const [title, typed, want] of [
    ["Bananas", "ba", "|Ba|nanas"],
    ["Oat milk", "MI", "Oat |mi|lk"],
    ["Cre\u0300me", "cre", "|Cre\u0300|me"],
    ["Süßstoff", "sus", "|Süß|stoff"],
    ["Hafermilch", "milch", "Hafer|milch|"],
    ["Huile d'olive", "ol", "Huile d'|ol|ive"],
    ["2 Œufs", "2 oeu", "2 |Œu|fs"],
    ["Semi-skimmed milk", "milk semi", "Semi-skimmed |milk|"],
    ["Tea", "x", "Tea||"],
  ]) assert.equal(splitMatch(title, typed).join("|"), want);
});

test("signAt", () => {
  for (const [line, want] of [
    ["Vacuum @t|", "@t 7-9"],
    ["+t|om now", "+tom 0-4"],
    ["Cheese /|", "/ 7-8"],
    ["Vacuum @tom |", ""],
    ["ann@exa|", ""],
    ["1/2|", ""],
  ]) {
    const found = signAt(line.replace("|", ""), line.indexOf("|"));
    assert.equal(found ? `${found.sign}${found.word} ${found.from}-${found.to}` : "", want, line);
  }
});

test("sharedPage", () => {
  const url = "https://a.example/soup";
  for (const [title, text, address, line, notes] of [
    ["Soup", url, url, "Soup", url],
    ["Soup", `Soup ${url}`, url, "Soup", url],
    ["Soup", "Good in winter", url, "Soup", `Good in winter\n${url}`],
    ["", `Soup ${url}`, "", "Soup", url],
    ["", "", url, url, ""],
    ["Milk tomorrow", "", "", "Milk tomorrow", ""],
    ["", "", "", "", ""],
  ]) assert.deepEqual(sharedPage(title, text, address), { line, notes });
});

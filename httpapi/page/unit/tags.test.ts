import assert from "node:assert/strict";
import { test } from "node:test";
import { exceedsLimits, tagFilter, tagsIn, withTags } from "../src/data/tags.ts";

test("tagsIn", () => {
  assert.deepEqual(tagsIn(" #shop,urgent  #call shop"), ["call", "shop", "urgent"]);
  assert.deepEqual(tagsIn("# ,"), []);
});

test("withTags keeps the old tags and their spelling", () => {
  assert.deepEqual(withTags(["Shop", "work"], ["shop", "urgent"]), ["Shop", "urgent", "work"]);
});

test("exceedsLimits", () => {
  const numbered = (count: number) => Array.from({ length: count }, (_, i) => `t${i}`);
  assert.equal(exceedsLimits([...numbered(31), "🙂".repeat(64)]), false);
  assert.equal(exceedsLimits(numbered(33)), true);
  assert.equal(exceedsLimits(["a".repeat(65)]), true);
});

test("tagFilter", () => {
  const todos = [
    { title: "Milk", done: false, tags: ["Shop"] },
    { title: "Nails", done: false, tags: ["shop", "tools"] },
    { title: "Salt", done: true, tags: ["shop"] },
    { title: "Boiler", done: false },
  ];
  const found = (filter: string) => todos.filter(tagFilter(filter)!).map((e) => e.title);
  assert.deepEqual(found("#SHOP"), ["Milk", "Nails", "Salt"]);
  assert.deepEqual(found("!done & #shop"), ["Milk", "Nails"]);
  assert.deepEqual(found("#shop open&#tools"), ["Nails"]);

  for (const other of ["open", "#", "!#shop", "#shop | #tools", "#shop|#tools", "#shop p1", '#"next week"', "#shop &"])
    assert.equal(tagFilter(other), undefined, other);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { exceedsLimits, tagsIn, withTags } from "../src/data/tags.ts";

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

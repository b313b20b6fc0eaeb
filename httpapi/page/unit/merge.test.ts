import assert from "node:assert/strict";
import { test } from "node:test";
import { merge, oldValues } from "../src/base/merge.ts";
import type { Entry, Fields } from "../src/base/types.ts";

const seen: Entry = { list: "home", id: 1, rev: 1, title: "Mow", done: false, date: "2030-03-01", time: "10:00", tags: ["garden"] };

const cases: [name: string, mine: Fields, theirs: Fields, send: Fields, ask: Fields][] = [
  ["nobody else changed it", { title: "Mow twice" }, {}, { title: "Mow twice" }, {}],
  ["different fields", { title: "Mow twice" }, { priority: 1 }, { title: "Mow twice" }, {}],
  ["the same field", { title: "Mow twice" }, { title: "Rake" }, {}, { title: "Mow twice" }],
  ["the same value", { title: "Rake" }, { title: "Rake" }, {}, {}],
  ["one of two fields", { title: "Mow twice", priority: 2 }, { title: "Rake" }, { priority: 2 }, { title: "Mow twice" }],
  ["a schedule conflicts as a whole", { date: "2030-03-02", time: "11:00" }, { date: "2030-03-05" }, {}, { date: "2030-03-02", time: "11:00" }],
  ["empty equals missing", { tags: [], notes: "" }, { tags: undefined }, {}, {}],
  ["tags merge as sets", { tags: ["spring"] }, { tags: ["garden", "tom"] }, { tags: ["spring", "tom"] }, {}],
  ["a tag that they removed stays away", { tags: ["garden", "spring"] }, { tags: [] }, { tags: ["spring"] }, {}],
  ["both completed it", { done: true }, { done: true }, {}, {}],
];

for (const [name, mine, theirs, send, ask] of cases) {
  test(name, () => assert.deepEqual(merge({ ...seen, ...theirs }, mine, oldValues(seen, mine)), { set: send, conflict: ask }));
}

import assert from "node:assert/strict";
import { test } from "node:test";
import { atNames, withoutAtName } from "../src/data/at_names.ts";

test("a whole name takes the words after the @", () => {
  const names = ["Eve", "Eve Müller", "Ann van Dyk"];
  for (const [line, want] of [
    ["Cake @Eve Müller", "@Eve Müller"],
    ["@eve  muller Cake", "@eve muller"],
    ["Cake @Eve tomorrow", "@Eve"],
    ["@Ann van rental @home", "@Ann|@home"],
    ["Mail eve@example.org @ noon", ""],
  ]) {
    assert.equal(atNames(line, names).join("|"), want, line);
  }
});

test("only the name leaves the line", () => {
  assert.equal(withoutAtName("Cake @Eve  Müller for Müller", "@Eve Müller"), "Cake for Müller");
  assert.equal(withoutAtName("@Eve @Eve Cake @Evening", "@Eve"), "Cake @Evening");
});

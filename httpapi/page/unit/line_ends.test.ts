import assert from "node:assert/strict";
import { test } from "node:test";
import "./group_by.ts";
import { withLineEndsOf } from "../src/base/line_ends.ts";

test("an edit keeps the stored line ends", () => {
  for (const [stored, edited, want] of [
    ["a\r\nb\r\n", "a\nc\nd\n", "a\r\nc\r\nd\r\n"],
    ["a\nb", "a\nb\nc", "a\nb\nc"],
    ["a\r\na\nb\rc", "a\na\nb\nc", "a\r\na\nb\rc"],
    ["a\nb\r\nc", "z\nb\nc", "z\nb\r\nc"],
    ["", "a\n", "a\n"],
    ["a\r\n", "", ""],
  ]) {
    assert.equal(withLineEndsOf(stored, edited), want);
  }
});

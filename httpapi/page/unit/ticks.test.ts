import assert from "node:assert/strict";
import { test } from "node:test";
import type { Change } from "../src/data/queue.ts";
import { isToggle } from "../src/data/ticks.ts";

test("a tick has seen the user's own skip", () => {
  const changeOf = (op: string): Change => ({ edits: [{ op, list: "home", id: 1 }] }) as Change;
  assert.ok(isToggle(changeOf("skip")));
  assert.ok(!isToggle(changeOf("hand_over")));
});

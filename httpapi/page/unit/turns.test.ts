import assert from "node:assert/strict";
import { test } from "node:test";
import { merge } from "../src/base/merge.ts";
import type { Entry, List } from "../src/base/types.ts";
import { overlayEntries, overlayLists } from "../src/data/overlay.ts";
import { type Change, type Edit, type ListEdit, isLate, listRequest, planBatch } from "../src/data/queue.ts";
import { exchanged, swapsWith, turnOrder } from "../src/data/turn_order.ts";
import { swapped } from "../src/data/turns.ts";

const ticked = "2030-03-01T10:00:00.5Z";
const bins: Entry = { list: "home", id: 1, title: "Bins", done: false, rev: 5, etag: "7.5", date: "2030-03-02", repeat: "FREQ=DAILY", assignee: "eve", rotation: ["ann", "eve", "tom"], completed: ticked };
const plain = (value: unknown) => JSON.parse(JSON.stringify(value));
const change = (more: Partial<Change>): Change => ({ key: "k", n: 1, at: "2030-03-01T10:00:00.000Z", says: "", ...more });

const name = { list: "home", id: 1 };
const reopen: Edit = { ...name, op: "reopen", occurrence: ticked };
const skip: Edit = { ...name, op: "skip", old: { date: bins.date }, etag: "7.4" };
const handOver: Edit = { ...name, op: "hand_over", set: { assignee: "tom" }, old: { assignee: "eve" }, occurrence: ticked };
const question = { ...name, op: "patch", set: { assignee: "tom" } };

const plans: [what: string, edit: Edit, meanwhile: Partial<Entry> | undefined, commands: object[], clashes?: object[]][] = [
  ["a reopen names the completion", reopen, { title: "Glass" }, [{ ...name, op: "reopen", completed: ticked }]],
  ["somebody else has reopened it", reopen, { completed: "2030-03-01T10:00:00Z" }, []],
  ["somebody else has reopened the only completion", reopen, { completed: undefined }, []],
  ["the node refuses a reopen after another tick", reopen, { completed: "2030-03-02T08:00:00Z" }, [{ ...name, op: "reopen", completed: ticked }]],
  ["a skip", skip, {}, [{ ...name, op: "skip", if_match: '"7.5"' }]],
  ["a skip of a to-do that is not loaded", skip, undefined, [{ ...name, op: "skip", if_match: '"7.4"' }]],
  ["two people skip the same day", skip, { date: "2030-03-03" }, []],
  ["a hand-over", handOver, {}, [{ ...name, op: "hand_over", assignee: "tom", if_match: '"7.5"' }]],
  ["the turn went to somebody else", handOver, { assignee: "ann" }, [], [question]],
  ["it is the same person's next turn", handOver, { completed: "2030-03-04T08:00:00Z" }, [], [question]],
  ["the person has the turn already", handOver, { assignee: "tom" }, []],
];
for (const [what, edit, meanwhile, commands, clashes = []] of plans) {
  test(what, () => {
    const plan = plain(planBatch([edit], () => meanwhile && { ...bins, ...meanwhile }));
    assert.deepEqual([plan.commands, plan.clashes.map(({ op, list, id, set }: Edit) => ({ op, list, id, set }))], [commands, clashes]);
  });
}

test("a swap exchanges the person whose turn it is", () => {
  assert.deepEqual(swapped(bins, "ann"), { assignee: "ann", rotation: ["eve", "ann", "tom"] });
  assert.deepEqual(swapped({ ...bins, assignee: "tom", instead_of: "eve" }, "tom"), { assignee: "tom", rotation: ["ann", "tom", "eve"] });
});

test("a late swap is not applied by half", () => {
  const set = swapped(bins, "ann");
  assert.deepEqual(merge({ ...bins, assignee: "tom" }, set, { assignee: bins.assignee, rotation: bins.rotation }), { set: {}, conflict: set });
});

test("a change says when it was made if it has waited or names a section", () => {
  const tick = change({ edits: [{ ...name, op: "patch", set: { done: true } }] });
  const at = Date.parse(tick.at);
  const butter = change({ typed: { list: "shop", text: "Butter", literal: [], shown: {}, section: "Dairy" } });
  assert.deepEqual([isLate(tick, at + 20), isLate(tick, at + 11 * 60_000), isLate(butter, at)], [false, true, true]);
});

const frozen: ListEdit = { op: "patch", list: "shop", listing: { name: "Frozen" }, set: { sections: ["Dairy", "Frozen"] } };
const up: ListEdit = { ...frozen, listing: { name: "Frozen", before: "Fridge" } };

test("waiting changes of sections are shown on the current order", () => {
  const shop: List = { name: "shop", entries: 0, open: 0, rev: 1, sections: ["Fridge", "Drinks"] };
  const shown = (...all: ListEdit[]) => overlayLists(new Map([["shop", shop]]), all.map((whole) => change({ whole }))).all.get("shop")?.sections;
  assert.deepEqual(shown(frozen), ["Fridge", "Drinks", "Frozen"]);
  assert.deepEqual(shown(frozen, up), ["Frozen", "Fridge", "Drinks"]);
  assert.deepEqual(shown(up), ["Fridge", "Drinks"]);
});

test("only a change without a listing sends the whole order", () => {
  assert.deepEqual(listRequest(frozen, ""), ["POST", "/v1/lists/shop/sections", { name: "Frozen" }]);
  assert.deepEqual(listRequest(up, "?at=T"), ["POST", "/v1/lists/shop/sections/Frozen/place?at=T", { before: "Fridge" }]);
  assert.deepEqual(listRequest({ ...frozen, listing: undefined }, ""), ["PATCH", "/v1/lists/shop", frozen.set]);
});

const orders: [what: string, fields: Partial<Entry>, gone: string, want: string[]][] = [
  ["it begins with the assignee", {}, "", ["eve", "tom", "ann"]],
  ["it leaves out who may not write", {}, "tom", ["eve", "ann"]],
  ["an assignee who may not write keeps the place", {}, "eve", ["", "tom", "ann"]],
  ["without an assignee the first is next", { assignee: undefined }, "", ["", "ann", "eve", "tom"]],
  ["so it is after somebody from outside", { assignee: "bob" }, "", ["bob", "ann", "eve", "tom"]],
  ["a hand-over goes on after the person whose turn it was", { assignee: "tom", instead_of: "ann" }, "", ["tom", "eve", "tom", "ann"]],
];
for (const [what, fields, gone, want] of orders)
  test(`the order of turns: ${what}`, () => assert.deepEqual(turnOrder({ ...bins, ...fields }, (name) => name !== gone), want));

test("the current turn goes with its place in the rotation", () => {
  assert.deepEqual(exchanged(bins, "tom", "eve"), { assignee: "tom", rotation: ["ann", "tom", "eve"] });
  assert.deepEqual(exchanged(bins, "tom", "ann"), { rotation: ["tom", "eve", "ann"] });
});

test("waiting hand-overs and assignments show the turns that will follow", () => {
  const shown = (...edits: Edit[]): string[] => turnOrder(overlayEntries([bins], edits.map((edit) => change({ edits: [edit] }))).entries[0], () => true);
  assert.deepEqual(shown(handOver), ["tom", "tom", "ann", "eve"]);
  assert.deepEqual(shown(handOver, { ...name, op: "patch", set: { notes: "x" } }), ["tom", "tom", "ann", "eve"]);
  assert.deepEqual(shown(handOver, { ...handOver, set: { assignee: "eve" } }), ["eve", "tom", "ann"]);
  assert.deepEqual(shown(handOver, { ...name, op: "patch", set: { assignee: "ann" } }), ["ann", "eve", "tom"]);
});

test("a swap needs two people who still count", () => {
  const without = (removed: string) => (person: string) => person !== removed;
  assert.equal(swapsWith(bins, without("")), "tom");
  assert.equal(swapsWith(bins, without("tom")), "ann");
  assert.equal(swapsWith(bins, without("eve")), undefined);
  assert.equal(swapsWith({ ...bins, assignee: "ann", instead_of: "eve" }, without("eve")), undefined);
});

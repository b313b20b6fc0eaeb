import assert from "node:assert/strict";
import { test } from "node:test";
import { oldValues } from "../src/base/merge.ts";
import type { Entry, Fields } from "../src/base/types.ts";
import { withReadings } from "../src/data/line_edits.ts";
import { type Change, type Edit, planBatch } from "../src/data/queue.ts";
import { type Outcome, outcomeOf, rebaser } from "../src/data/rebase.ts";

const at = "2040-03-05T08:00:00.000Z";
const entry = (rev: number, fields: Partial<Entry>): Entry => ({ list: "a", id: 1, title: "x", done: false, rev, etag: `1.${rev}`, ...fields });
const patch = (old: Fields, set: Fields, more?: Partial<Edit>): Edit => ({ op: "patch", list: "a", id: 1, old, set, ...more });
const change = (more: Partial<Change>): Change => ({ key: "k", n: 1, at, says: "", ...more });
const rebased = (own: Outcome, ...edits: Edit[]): Change => rebaser([own])(change({ edits }));

const added = (fields: Partial<Entry>): Outcome => outcomeOf(change({ typed: { list: "a", text: "x", literal: [], shown: {} } }), entry(9, fields));

/** patched returns the outcome of an edit that the node has applied to before. */
function patched(before: Partial<Entry>, edit: Edit, after: Partial<Entry>): Outcome {
  const body = { commands: [{ list: "a", id: 1, if_match: '"1.8"' }] };
  return outcomeOf(change({ edits: [edit], bases: [entry(8, before)], body }), entry(9, { ...before, ...after }), edit);
}

/** result returns the fields that an edit sends after an outcome, or else why it sends none. */
function result(own: Outcome, edit: Edit, current = own.stored): unknown {
  const { edits, clashes, overtaken } = planBatch(rebased(own, edit).edits ?? [], () => current);
  return clashes.length ? "clash" : overtaken.length ? "overtaken" : edits[0]?.set;
}

const daily = { date: "2040-03-05", repeat: "FREQ=DAILY" };
const ticked = patched(daily, patch({}, { done: true }), { date: "2040-03-06", completed: "2040-03-05T08:00:00Z" });
const tickedLate = patched({ ...daily, date: "2040-03-15" }, patch(daily, { done: true }), { date: "2040-03-16", completed: "2040-03-05T08:00:00Z" });
const chore = { ...daily, assignee: "ann" };
const passedOn = patched({ ...chore, assignee: "eve" }, patch(oldValues(entry(7, chore), { done: true }), { done: true }), { date: "2040-03-06", assignee: "tom" });
const noted = patched({ title: "theirs" }, patch({}, { notes: "n" }), { notes: "n" });
const placed: Edit = { op: "place", list: "a", id: 1 };
const later = { date: "2040-03-10" };
const timed = patch({}, { date: "2040-03-05", time: "18:00" }, { keepsDay: true });
const mine = patch({ title: "seen" }, { title: "mine" }, { etag: "1.5" });

const cases: [name: string, got: unknown, want: unknown][] = [
  ["a date replaces that of the line", result(added({ date: "2040-03-09" }), patch({}, later)), later],
  ["a time keeps the day of the line", result(added({ date: "2040-03-09" }), timed), { time: "18:00" }],
  ["and gives a day to a line without one", result(added({}), timed), timed.set],
  ["a first time is for all dates of a repeat that the line named", rebased(added(daily), timed).scope, undefined],
  ["another time is for one date", rebased(added({ ...daily, time: "09:00" }), timed).scope, "occurrence"],
  ["a date after such a time replaces that of the line", rebased(added({ date: "2040-03-09" }), timed, patch(daily, later)).edits?.[1].old?.date, "2040-03-09"],
  ["a tag joins those of the line", result(added({ tags: ["shop"] }), patch({}, { tags: ["spring"] })), { tags: ["shop", "spring"] }],
  ["a new day postpones a repeat that the line named", rebased(added(daily), patch({}, later)).scope, "occurrence"],
  ["but not a plain to-do", rebased(added({}), patch({}, later)).scope, undefined],
  ["a postponement after a tick moves the next occurrence", result(ticked, patch(daily, later, { occurrence: at })), later],
  ["one that has not seen the tick does not", result(ticked, patch(daily, later, { occurrence: "" })), "overtaken"],
  ["it clashes with a date that others set before the tick", result(tickedLate, patch({ date: "2040-03-06" }, later, { occurrence: at })), "clash"],
  ["an assignee clashes with theirs from before the tick", result(passedOn, patch({ assignee: "eve" }, { assignee: "ann" })), "clash"],
  ["but that leaves the date free", result(passedOn, patch(daily, later)), later],
  ["a second tick counts", result(ticked, patch({}, { done: true }, { occurrence: at })), { done: true }],
  ["another tab's tick of the same occurrence does not", result(ticked, patch({}, { done: true }, { occurrence: "" })), "overtaken"],
  ["a tick of a new to-do has seen it stored", rebased(added({}), patch({}, { done: true }, { seen: 1 })).edits?.[0].seen, 9],
  ["what others changed before the user's own change clashes", result(noted, mine), "clash"],
  ["so does what they changed after it", result(added({ title: "read" }), mine, entry(10, { title: "theirs" })), "clash"],
  ["and what they changed before a change without a condition", result(outcomeOf(change({ edits: [placed] }), entry(9, { title: "theirs" }), placed), mine), "clash"],
  ["an edit that has seen a later version keeps its base", result(added({ title: "read" }), { ...mine, etag: "1.10" }, entry(10, { title: "seen" })), mine.set],
  ["an edit follows an undo", result(outcomeOf(change({ undo: "j", bases: [entry(8, { title: "seen" })] }), entry(9, { title: "first" })), mine), mine.set],
];
for (const [name, got, want] of cases) test(name, () => assert.deepEqual(got, want));

test("only the next edit of a field gets a new base", () => {
  const { edits } = rebased(added({ date: "2040-03-09" }), patch({}, later), patch(later, { date: "" }), patch({}, later));
  assert.deepEqual(edits?.map(({ old }) => old?.date), ["2040-03-09", "2040-03-10", undefined]);
});

test("an edit gets its base although its to-do waits to be moved", () => {
  const move: Edit = { op: "move", list: "a", id: 1, to: "b", as: -2 };
  const afterMove = rebased(ticked, move, patch(daily, later, { list: "b", id: -2, occurrence: at })).edits?.[1];
  assert.deepEqual([afterMove?.old?.date, afterMove?.occurrence], ["2040-03-06", "2040-03-05T08:00:00Z"]);

  const subtask = added({ uid: "u", date: "2040-03-09" });
  assert.equal(rebased(subtask, patch({}, later, { list: "b", id: -7, uid: "u" })).edits?.[0].old?.date, "2040-03-09");
});

test("a delete has seen the user's own change, and not that of others before it", () => {
  const etagAfter = (etag: string) => rebased(noted, { op: "delete", list: "a", id: 1, etag }).edits?.[0].etag;
  assert.deepEqual(["1.8", "", "1.7"].map(etagAfter), ["1.9", "1.9", "1.7"]);
});

const was = { title: "Vat", date: "2040-03-09", time: "09:00" };
const lines: [name: string, now: Fields, current: Fields, want: Fields][] = [
  ["changes only the fields whose words have changed", { ...was, time: "10:00" }, { ...was, ...later }, { time: "10:00" }],
  ["clears a field whose words are gone", { date: was.date }, was, { time: "" }],
  ["keeps a date that was chosen", {}, { ...was, ...later }, { time: "" }],
  ["keeps the date that a chosen time needs", {}, { ...was, time: "11:00" }, {}],
];
for (const [name, now, current, want] of lines) {
  test(`an edited line ${name}`, () => {
    const edit = patch({}, { title: "Vet ..." }, { line: { text: "Vat friday 9am", literal: [], at } });
    assert.deepEqual(withReadings(edit, was, { ...now, title: "Vet" }, current).set, { title: "Vet", tags: [], ...want });
  });
}

test("only the first of two shown skips builds on an earlier change of the date", () => {
  const at = "2030-03-01T10:00:00.000Z";
  const stored = { list: "home", id: 1, title: "Bins", done: false, rev: 9, date: "2030-03-01" };
  const rebased = rebaser([{ stored, at, wrote: ["date"], toggled: true }]);
  const skipped = (date: string, next: string) => {
    const edit = { op: "skip" as const, list: "home", id: 1, etag: "7.3", old: { date }, next: { date: next } };
    return rebased({ key: date, n: 1, at, says: "", edits: [edit] }).edits[0].old.date;
  };
  assert.deepEqual([skipped("2030-03-01", "2030-03-02"), skipped("2030-03-02", "2030-03-03")], ["2030-03-01", "2030-03-02"]);
});

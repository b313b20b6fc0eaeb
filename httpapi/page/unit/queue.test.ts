import assert from "node:assert/strict";
import { test } from "node:test";
import { overlayEntries, overlayLists } from "../src/data/overlay.ts";
import { type Change, type Edit, followed, inEffect, listsOf, planBatch, references, untilDeletion, withIds, withSection } from "../src/data/queue.ts";
import type { Entry, List } from "../src/base/types.ts";

const todo = (list: string, id: number, title: string, more: Partial<Entry> = {}): Entry => ({ list, id, title, done: false, rev: 1, ...more });
const list = (name: string, id?: string): [string, List] => [name, { name, id, entries: 0, open: 0, rev: 1 }];
const change = (n: number, more: Partial<Change>): Change => ({ key: `k${n}`, n, at: "2030-03-01T10:00:00.000Z", says: "", ...more });
const typed = (n: number, text: string, parent?: number, list = "home") => change(n, { typed: { list, text, literal: [], shown: {}, parent } });
const edits = (n: number, ...edits: Edit[]) => change(n, { edits });
const plain = (value: unknown) => JSON.parse(JSON.stringify(value));

const stored = [todo("home", 1, "Trip"), todo("home", 2, "Pack", { parent: 1 }), todo("home", 3, "Milk", { uid: "k9" }), todo("work", 3, "Report")];
const rename = (list: string, id: number, uid?: string): Edit => ({ op: "patch", list, id, uid, set: { title: "New" } });
const remove: Edit = { op: "delete", list: "home", id: 1 };
const deleteHome = change(1, { whole: { op: "delete", list: "home" } });
const addHome = change(2, { whole: { op: "add", list: "home" } });
const restoreHome = change(3, { whole: { op: "restore", list: "home", as: "old" } });

const shown: [name: string, queue: Change[], want: string][] = [
  ["nothing waits", [], "home/1 Trip, home/2 Pack, home/3 Milk, work/3 Report"],
  ["a typed line", [typed(7, "Tea")], "home/1 Trip, home/2 Pack, home/3 Milk, work/3 Report, home/-7 Tea"],
  ["an edit of a typed line", [typed(7, "Tea"), edits(8, rename("home", -7))], "home/1 Trip, home/2 Pack, home/3 Milk, work/3 Report, home/-7 New"],
  ["an older page's edit of a typed line", [typed(7, "Tea"), edits(8, rename("home", 0, "k7"))], "home/1 Trip, home/2 Pack, home/3 Milk, work/3 Report, home/-7 New"],
  ["the event of a typed line comes before the reply", [typed(9, "Milk"), edits(10, rename("home", -9, "k9"))], "home/1 Trip, home/2 Pack, home/3 New, work/3 Report"],
  ["a deletion takes the subtasks", [edits(1, remove)], "home/3 Milk, work/3 Report"],
  ["a deletion that is put back", [edits(1, remove), edits(2, { ...remove, op: "restore" })], "home/1 Trip, home/2 Pack, home/3 Milk, work/3 Report"],
  ["a deletion that is undone", [edits(1, remove), change(2, { undo: "k1" })], "home/1 Trip, home/2 Pack, home/3 Milk, work/3 Report"],
  ["an undo whose change is stored already", [change(2, { undo: "k1", before: [todo("home", 4, "Jam")] })], "home/1 Trip, home/2 Pack, home/3 Milk, work/3 Report, home/4 Jam"],
  ["a blocked deletion", [{ ...edits(1, remove), stuck: "no" }], "home/1 Trip, home/2 Pack, home/3 Milk, work/3 Report"],
  ["a moved to-do does not take the id of another", [edits(1, { op: "move", list: "home", id: 3, to: "work", as: -5 }), edits(2, rename("work", -5))], "home/1 Trip, home/2 Pack, work/3 Report, work/-5 New"],
  ["a deleted list", [deleteHome], "work/3 Report"],
  ["a list that is made again", [deleteHome, addHome, typed(7, "Tea")], "work/3 Report, home/-7 Tea"],
  ["a list that is put back beside it", [deleteHome, addHome, typed(7, "Tea"), restoreHome], "work/3 Report, home/-7 Tea, old/1 Trip, old/2 Pack, old/3 Milk"],
  ["a move before the deletion of its list", [edits(1, { op: "move", list: "home", id: 3, to: "work", as: -5 }), deleteHome], "work/3 Report, work/-5 Milk"],
];
for (const [name, queue, want] of shown) {
  test(`shown: ${name}`, () => assert.equal(overlayEntries(stored, inEffect(queue)).entries.map((e) => `${e.list}/${e.id} ${e.title}`).join(", "), want));
}

test("a move takes its subtasks along", () => {
  const { entries } = overlayEntries(stored, [edits(1, { op: "move", list: "home", id: 1, to: "work", as: -5 })]);
  const pack = entries.filter((e) => e.title === "Pack").map((e) => `${e.list} below ${e.parent}`);
  assert.deepEqual(pack, ["work below -5"]);
});

test("a waiting tick shows the next occurrence, with open steps", () => {
  const chore = [todo("home", 1, "Bins", { date: "2030-03-01", repeat: "FREQ=WEEKLY" }), todo("home", 2, "Bag", { parent: 1, date: "2030-02-28", done: true })];
  const tick: Edit = { op: "patch", list: "home", id: 1, set: { done: true }, next: { date: "2030-03-08" } };
  const { entries } = overlayEntries(chore, [edits(1, tick)]);
  assert.deepEqual(entries.map((e) => [e.date, e.done]), [["2030-03-08", false], ["2030-03-07", false]]);
});

test("only the guessed day of an unread line follows today", () => {
  const dateOf = (shown: object) => {
    const line = { list: "home", text: "Call friday", literal: [], day: "2030-03-01", shown: { date: "2030-03-01", ...shown } };
    return overlayEntries([], [change(1, { typed: line })], "2030-03-02").entries[0].date;
  };
  assert.deepEqual([{}, { title: "Call" }, { date: "2030-02-27" }].map(dateOf), ["2030-03-02", "2030-03-01", "2030-02-27"]);
});

test("a deleted list waits in the trash until it is put back", () => {
  const idsAfter = (...changes: Change[]) => {
    const { all, deleted } = overlayLists(new Map([list("home", "a")]), changes);
    return plain({ all: [...all.values()].map((l) => [l.name, l.id]), deleted: deleted.map((l) => l.id) });
  };
  assert.deepEqual(idsAfter(deleteHome, addHome), { all: [["home", null]], deleted: ["a"] });
  assert.deepEqual(idsAfter(deleteHome, addHome, restoreHome), { all: [["home", null], ["old", "a"]], deleted: [] });
});

test("after a deletion, the name means another list", () => {
  const before = typed(0, "Jam");
  assert.deepEqual(untilDeletion([before, deleteHome, addHome, typed(7, "Tea")], "home"), [before, deleteHome]);
});

const shownLists: [name: string, change: Change, want: string][] = [
  ["a new list", change(1, { whole: { op: "add", list: "shed" } }), "home, shed"],
  ["a first to-do makes its list", typed(1, "Rake", undefined, "shed"), "home, shed"],
  ["but not somebody else's", typed(1, "Rake", undefined, "ann/shed"), "home"],
  ["a rename shows as a title", change(1, { whole: { op: "patch", list: "home", set: { name: "flat", title: "" } } }), "home flat"],
  ["a deletion", change(1, { whole: { op: "delete", list: "home" } }), ""],
];
for (const [name, c, want] of shownLists) {
  test(`lists: ${name}`, () => {
    const before = new Map([list("home")]);
    assert.equal([...overlayLists(before, [c]).all.values()].map((l) => `${l.name} ${l.title ?? ""}`.trim()).join(", "), want);
    assert.deepEqual(before, new Map([list("home")]));
  });
}

const move = edits(1, { op: "move", list: "home", id: 1, to: "work" });
const follows: [name: string, then: [string, List][], now: [string, List][], want: string][] = [
  ["nothing was renamed", [list("home", "a"), list("work", "b")], [list("home", "a"), list("work", "b")], "home work"],
  ["both lists were renamed", [list("home", "a"), list("work", "b")], [list("flat", "a"), list("job", "b")], "flat job"],
  ["a new list has the old name", [list("home", "a"), list("work", "b")], [list("flat", "a"), list("home", "c"), list("work", "b")], "flat work"],
  ["a list is gone", [list("home", "a"), list("work", "b")], [list("work", "b")], "home work"],
  ["the ids are unknown", [list("home"), list("work")], [list("flat"), list("work")], "home work"],
];
for (const [name, then, now, want] of follows) {
  test(`follows: ${name}`, () => {
    const [edit] = followed({ ...move, lists: listsOf(move, new Map(then)) }, new Map(now)).edits!;
    assert.equal(`${edit.list} ${edit.to}`, want);
  });
}

test("provisional ids are replaced wherever they name a to-do", () => {
  const ids = new Map([[-7, 12]]);
  const c = edits(1, { op: "patch", list: "home", id: -7, set: { parent: -8, title: "-7" } }, { op: "place", list: "home", id: 1, place: { after: -7 } });
  assert.deepEqual(references(withIds(c, ids)).filter(Boolean), [12, -8, 1, 12]);
  assert.equal(withIds(typed(8, "Grout", -7), ids).typed!.parent, 12);
});

const weekly = todo("home", 1, "Bins", { date: "2030-03-01", repeat: "FREQ=WEEKLY", etag: "1.9" });
const older: Edit = { op: "patch", list: "home", id: 1, set: { done: true }, old: { done: false, date: "2030-03-01" } };
const tick: Edit = { ...older, etag: "1.5", occurrence: "" };
const completed = { ...weekly, date: "2030-03-08", completed: "2030-03-01T09:00:00Z" };
const done = { op: "patch", list: "home", id: 1, done: true };

const plans: [name: string, edit: Edit, current: Entry | undefined, want: object[]][] = [
  ["a tick", tick, weekly, [{ ...done, if_match: '"1.9"' }]],
  ["somebody else completed the occurrence", tick, completed, []],
  ["somebody else postponed it", tick, { ...weekly, date: "2030-03-02" }, [{ ...done, if_match: '"1.9"' }]],
  ["a tick of the next occurrence", { ...tick, occurrence: completed.completed }, completed, [{ ...done, if_match: '"1.9"' }]],
  ["the to-do is not loaded", tick, undefined, [{ ...done, if_match: '"1.5"' }]],
  ["an older page's tick", older, weekly, [{ ...done, if_match: '"1.9"' }]],
  ["an older page's tick of a completed occurrence", older, completed, []],
  ["an overwrite has no condition", { ...tick, old: undefined }, completed, [done]],
];
for (const [name, edit, current, want] of plans) {
  test(`plan: ${name}`, () => assert.deepEqual(plain(planBatch([edit], () => current).commands), want));
}

test("plan: a tick names the rev that the user saw", () => {
  const sent = (edit: Edit) => plain(planBatch([edit], () => weekly).commands[0]).seen_rev;
  assert.equal(sent({ ...tick, seen: 5 }), 5);
  assert.equal(sent({ ...tick, seen: 5, old: undefined }), undefined); // the user has insisted
  assert.equal(sent(tick), undefined); // release 0.3.0 has saved it
});

test("plan: a suggestion is sent although its to-do seems open", () => {
  const edit: Edit = { op: "patch", list: "home", id: 1, set: { done: false }, old: { done: true } };
  assert.deepEqual(planBatch([edit], () => weekly).commands, []);
  assert.deepEqual(plain(planBatch([edit], () => weekly, true).commands), [{ ...done, done: false, if_match: '"1.9"' }]);
});

test("plan: a field in conflict is held back, and the others go out", () => {
  const edit: Edit = { op: "patch", list: "home", id: 1, set: { title: "Mine", priority: 1 }, old: { title: "Old" } };
  const plan = planBatch([edit], () => weekly);
  assert.deepEqual(plan.commands, [{ op: "patch", list: "home", id: 1, priority: 1, if_match: '"1.9"' }]);
  assert.deepEqual(plan.clashes, [{ op: "patch", list: "home", id: 1, set: { title: "Mine" } }]);
});

test("waiting changes give up the name of a section whose rename was refused", () => {
  const base = { key: "k", n: 1, at: "2026-12-25T10:00:00Z", says: "" };
  const back = (c: Partial<Change>) => JSON.parse(JSON.stringify(withSection({ ...base, ...c }, "shop", "Fridge", "Dairy")));
  const typed = { list: "shop", text: "Fridge", literal: [], shown: {}, section: "Fridge" };
  assert.deepEqual(back({ typed }).typed, { ...typed, section: "Dairy" });
  assert.equal(back({ typed: { ...typed, list: "home" } }).typed.section, "Fridge");
  const edit: Edit = { op: "patch", list: "shop", id: 1, set: { title: "Fridge", section: "Fridge" }, old: { section: "Bakery" } };
  assert.deepEqual(back({ edits: [edit] }).edits, [{ ...edit, set: { title: "Fridge", section: "Dairy" } }]);
  const whole = { op: "patch", list: "shop" } as const;
  assert.deepEqual(back({ whole: { ...whole, listing: { name: "Bakery", before: "Fridge" } } }).whole.listing, { name: "Bakery", before: "Dairy" });
  assert.deepEqual(back({ whole: { ...whole, section: { from: "Fridge", to: "Cold" } } }).whole.section, { from: "Dairy", to: "Cold" });
});

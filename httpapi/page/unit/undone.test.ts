import assert from "node:assert/strict";
import { test } from "node:test";
import type { Entry } from "../src/base/types.ts";
import { overlayEntries } from "../src/data/overlay.ts";
import type { Change, Edit } from "../src/data/queue.ts";
import { undone } from "../src/data/undone.ts";

const todo = (list: string, id: number, title: string, rev: number, parent?: number): Entry => ({ list, id, title, done: false, rev, parent });
const change = (more: Partial<Change>): Change => ({ key: "k", n: 1, at: "2030-03-01T10:00:00.000Z", says: "", rev: 5, ...more });
const edit = (op: Edit["op"]): Edit[] => [{ op, list: "home", id: 1 }];

const [trip, pack] = [todo("home", 1, "Trip", 1), todo("home", 2, "Pack", 2, 1)];
const bases = [trip, pack];
const renamed = todo("home", 1, "Tour", 5);
const moved = [todo("work", 7, "Trip", 5), todo("work", 8, "Pack", 5, 7)];
const restored = [{ ...trip, rev: 5 }, { ...pack, rev: 5 }];

const cases: [name: string, change: Partial<Change>, stored: Entry[], want: string][] = [
  ["a new title", { edits: edit("patch"), bases, results: [renamed] }, [renamed, pack], "home/1 Trip, home/2 Pack"],
  ["a deletion", { edits: edit("delete"), bases, results: [undefined] }, [], "home/1 Trip, home/2 Pack"],
  ["a move", { edits: edit("move"), bases, results: [moved[0]] }, moved, "home/1 Trip, home/2 Pack"],
  ["Put back", { edits: edit("restore"), results: [restored[0]] }, restored, "trash Trip"],
  ["a subtask that others have deleted since", { edits: edit("patch"), bases, results: [renamed] }, [renamed], "home/1 Trip"],
  ["a to-do that others have changed since", { edits: edit("patch"), bases, results: [renamed] }, [{ ...renamed, rev: 6 }], "unknown"],
  ["a new place", { edits: edit("place"), bases, results: [restored[0]] }, restored, "unknown"],
  ["a deleted list", { whole: { op: "delete", list: "home" } }, [], "unknown"],
];
for (const [name, made, stored, want] of cases) {
  test(`the undo of ${name}`, () => {
    const shown = undone(change(made), stored);
    const { entries, deleted } = overlayEntries(stored, [change({ undo: "other", ...shown })]);
    const rows = [...entries.map((e) => `${e.list}/${e.id} ${e.title}`), ...deleted.map((e) => `trash ${e.title}`)];
    assert.equal(shown.before ? rows.join(", ") : "unknown", want);
  });
}

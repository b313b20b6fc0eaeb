// Shows waiting changes: pure functions that apply them, each in its turn, to the stored lists and to-dos.

import type { Entry, List } from "../base/types.ts";
import { type Change, type Edit, keyOf, type Line, type QuickAdd, uidOf } from "./queue.ts";
import { placedSections, renamedSections } from "./sections.ts";
import { insteadOf } from "./turns.ts";

const drafts = new WeakMap<QuickAdd, Entry>();

/** unreadLine returns the line of a typed to-do, unless a node found fields in it while it was typed, or it is only a title. */
function unreadLine({ at, zone }: Change, { text, literal, shown, day, isDayChosen }: QuickAdd): Line | undefined {
  const isUnread = (shown.title ?? text).trim() === text && !literal.includes(text);
  return isUnread ? { literal, at, zone, day, isDayChosen } : undefined;
}

/** draftOf returns the placeholder to-do for a typed line. It is cached, so that its row is not rendered again. */
function draftOf(c: Change, typed: QuickAdd, today: string): Entry {
  const { list, text: title, shown, parent, section, day } = typed;
  const line = unreadLine(c, typed);
  const seemsOverdue = line && day && shown.date === day && day < today; // the line may name a later day
  const date = seemsOverdue ? today : shown.date;
  let e = drafts.get(typed);
  if (!e || e.date !== date) {
    e = { title, done: false, ...shown, date, parent, section, list, id: -c.n, rev: 0, uid: uidOf(c), line };
    drafts.set(typed, e);
  }
  return e;
}

/** A Deletion is a to-do whose deletion is not stored yet. */
export type Deletion = Entry & { deleted: string };

interface Overlay {
  entries: Entry[];
  deleted: Deletion[];
}

/** touchedBy returns a quick test for the to-dos that changes may alter. It is true for some others too. */
function touchedBy(changes: Change[]): (e: Entry) => boolean {
  const edits = changes.flatMap((c) => c.edits ?? []);
  const named = [...edits, ...changes.flatMap((c) => c.before ?? [])];
  const ids = new Set(named.map(({ id }) => id));
  const uids = new Set([
    ...changes.flatMap((c) => (c.typed ? uidOf(c) : [])),
    ...edits.flatMap(({ uid }) => uid ?? []),
  ]);
  const withSubtasks = edits.filter(({ op, next }) => op === "delete" || op === "move" || next);
  const inLists = [...withSubtasks, ...changes.flatMap<{ list: string }>((c) => c.removes ?? c.whole ?? [])];
  const lists = new Set(inLists.map(({ list }) => list));
  return (e) => ids.has(e.id) || (uids.size > 0 && uids.has(e.uid ?? "")) || (lists.size > 0 && lists.has(e.list));
}

/** overlayEntries applies changes to the stored to-dos. The to-dos keep their order, and new ones come last. */
export function overlayEntries(stored: Entry[], changes: Change[], today = ""): Overlay {
  if (changes.length === 0) return { entries: stored, deleted: [] };
  const isTouched = touchedBy(changes);
  const touched: number[] = [];
  for (let i = 0; i < stored.length; i++) if (isTouched(stored[i])) touched.push(i);
  const { entries: changed, deleted } = applyChanges(
    touched.map((i) => stored[i]),
    changes,
    today,
  );
  const byKey = new Map(changed.map((e) => [keyOf(e.list, e.id), e]));
  const entries = stored.slice();
  const gone = new Set<Entry>();
  for (const i of touched) {
    const key = keyOf(stored[i].list, stored[i].id);
    entries[i] = byKey.get(key) ?? stored[i];
    if (!byKey.delete(key)) gone.add(stored[i]);
  }
  for (const e of byKey.values()) entries.push(e);
  return { entries: gone.size ? entries.filter((e) => !gone.has(e)) : entries, deleted };
}

/** patched returns a to-do after a patch, a skip or a hand-over that was made at a time. */
function patched(e: Entry, { op, set, line, next }: Edit, at: string): Entry {
  const due = set?.date && e.due && !set.time ? set.date + e.due.slice(10) : undefined; // keeps the zone's offset
  return {
    ...e,
    ...set,
    ...(set?.date && { due }),
    ...(e.rotation && { instead_of: insteadOf(e, op, next ?? set) }),
    ...(set?.done && !e.done && { completed: at, completed_by: undefined }),
    ...(line && { line }),
    ...(next && { ...next, due: undefined, done: false }),
  };
}

/** reopened returns a subtask as a step of the next occurrence, which is so many ms later. One that repeats goes on by itself. */
function reopened(step: Entry, later: number): Entry {
  if (step.repeat && !step.done) return step;
  const date = step.date && new Date(Date.parse(step.date) + later).toISOString().slice(0, 10);
  return { ...step, date, due: undefined, done: false, completed: undefined };
}

/** movedId returns the provisional id of a subtask that goes along with a move, from that of the move and its own id. */
const movedId = (as: number, id: number): number => (as % 1e8) * 1e7 - (Math.abs(id) % 1e7);

const maxDepth = 5; // of subtasks

function applyChanges(stored: Entry[], changes: Change[], today: string): Overlay {
  const all = new Map(stored.map((e) => [keyOf(e.list, e.id), e]));
  const wanted = new Set(changes.flatMap((c) => [uidOf(c), ...(c.edits ?? []).map((edit) => edit.uid)]));
  const uids = new Map(stored.filter((e) => e.uid && wanted.has(e.uid)).map((e) => [e.uid, keyOf(e.list, e.id)]));
  const deleted = new Map<string, Deletion>();
  const deletedLists = new Map<string, Entry[][]>(); // by name: the to-dos of each list, the newest last
  let subtasks: Entry[] | undefined; // as of the current change

  const put = (e: Entry): void => {
    all.set(keyOf(e.list, e.id), e);
    if (e.uid) uids.set(e.uid, keyOf(e.list, e.id));
  };
  const take = (e: Entry): boolean => all.delete(keyOf(e.list, e.id));
  const descendants = ({ list, id }: Entry, depth = 0): Entry[] => {
    subtasks ??= [...all.values()].filter((e) => e.parent);
    const children = depth > maxDepth ? [] : subtasks.filter((e) => e.parent === id && e.list === list);
    return children.flatMap((child) => [child, ...descendants(child, depth + 1)]);
  };

  const applyToList = ({ op, list, as = list, section }: NonNullable<Change["whole"]>): void => {
    const inList = op === "delete" || section ? [...all.values()].filter((e) => e.list === list) : [];
    if (op === "delete") deletedLists.set(list, [...(deletedLists.get(list) ?? []), inList.filter(take)]);
    if (op === "restore") for (const e of deletedLists.get(list)?.pop() ?? []) put({ ...e, list: as });
    if (section) for (const e of inList) if (e.section === section.from) put({ ...e, section: section.to });
  };
  const move = (e: Entry, list: string, as: number): void => {
    for (const sub of descendants(e).filter((one) => !deleted.has(keyOf(one.list, one.id)))) {
      const parent = sub.parent === e.id ? as : movedId(as, sub.parent ?? 0);
      take(sub);
      put({ ...sub, list, id: movedId(as, sub.id), parent, formerId: sub.formerId ?? sub.id });
    }
    take(e);
    put({ ...e, list, id: as, parent: undefined });
  };
  const applyEdit = (c: Change, edit: Edit): void => {
    const { op, list, id, uid, set, to, as, next } = edit;
    const key = uids.get(uid) ?? keyOf(list, id);
    const e = all.get(key);
    if (op === "add" && as && !e) {
      const parent = c.edits?.[set?.parent_of ?? -1]?.as ?? set?.parent;
      put({ title: "", done: false, ...set, parent, list, id: as, rev: 0 });
    }
    if (!e) return;
    if (op === "reopen") put({ ...e, reopened: true });
    if (op === "patch" || op === "skip" || op === "hand_over") put(patched(e, edit, c.at));
    if (next?.date && e.date) {
      const later = Date.parse(next.date) - Date.parse(e.date);
      for (const step of descendants(e)) put(reopened(step, later));
    }
    if (op === "delete") deleted.set(key, { ...e, deleted: c.at });
    if (op === "restore") deleted.delete(key);
    if (op === "move" && to && to !== e.list) move({ ...e, ...set }, to, as ?? -c.n);
  };

  for (const c of changes) {
    subtasks = undefined;
    c.before?.forEach(put);
    for (const { list, id, isTrashed } of c.removes ?? []) {
      const e = all.get(keyOf(list, id));
      if (e && isTrashed) deleted.set(keyOf(list, id), { ...e, deleted: c.at });
      else if (e) [e, ...descendants(e)].forEach(take);
    }
    if (c.typed && !uids.has(uidOf(c))) put(draftOf(c, c.typed, today));
    if (c.whole) applyToList(c.whole);
    for (const edit of c.edits ?? []) applyEdit(c, edit);
  }

  const isDeleted = (e: Entry | undefined, depth = 0): boolean => {
    if (!e || depth > maxDepth) return false;
    if (deleted.has(keyOf(e.list, e.id))) return true;
    return Boolean(e.parent) && isDeleted(all.get(keyOf(e.list, e.parent ?? 0)), depth + 1); // subtasks go with their parent
  };
  const entries = [...all.values()];
  return {
    entries: deleted.size > 0 ? entries.filter((e) => !isDeleted(e)) : entries,
    deleted: [...deleted.values()].filter((e) => all.has(keyOf(e.list, e.id))).reverse(),
  };
}

/**
 * overlayLists applies changes to the stored lists. A list keeps its name until the rename is stored. deleted has the lists
 * whose deletion is not stored yet, newest first.
 */
export function overlayLists(
  stored: Map<string, List>,
  changes: Change[],
): { all: Map<string, List>; deleted: List[] } {
  let all = stored;
  const deleted: List[] = [];
  for (const { whole, typed, at } of changes) {
    const name = whole?.list ?? typed?.list ?? "";
    const list = all.get(name);
    if (whole?.op === "restore") {
      const index = deleted.findIndex((one) => one.name === name);
      const { as = name } = whole;
      if (index >= 0) all.set(as, { ...deleted.splice(index, 1)[0], name: as, deleted: undefined });
      continue;
    }
    const creates = !list && (whole ? whole.op === "add" : typed && !name.includes("/"));
    if (!creates && !(whole && list)) continue;
    if (all === stored) all = new Map(stored);
    const { name: newName, ...set } = whole?.set ?? {};
    if (whole?.section) set.sections = renamedSections(list?.sections ?? [], whole.section);
    if (whole?.listing) set.sections = placedSections(list?.sections ?? [], whole.listing);
    const title = set.title || newName || list?.title;
    if (list && whole?.op === "delete") {
      all.delete(name);
      deleted.unshift({ ...list, deleted: at });
    } else all.set(name, { entries: 0, open: 0, rev: 0, ...list, ...set, name, title });
  }
  return { all, deleted };
}

declare module "../base/types.ts" {
  interface Entry {
    /** Set only in the page, while a waiting change takes back the last completion. */
    reopened?: boolean;
    /** Set only in the page, while the title is a line that no node has read. */
    line?: Line;
    /** Set only in the page, while a subtask waits to be moved with its parent: its id in the first list. */
    formerId?: number;
  }
}

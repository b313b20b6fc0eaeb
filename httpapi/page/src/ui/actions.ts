// The selection, and the actions on to-dos that shortcuts, menus and buttons share.

import { computed, signal, untrack } from "../base/view.ts";
import { type EntryEdit, editEntries, entries, findEntry, isUnseen, lastTick, positionOf, rowKey, undo, waitingEdit } from "../data/changes.ts";
import { type Shown, hold, holds, isTheirTick, withHold } from "../data/holds.ts";
import { openIn, subtasksOf } from "../data/listed.ts";
import { dayAt, dayText, due, today } from "../base/dates.ts";
import { listTitle } from "./list_names.ts";
import { isShared } from "./sharing.ts";
import { toast, toastWaiting } from "./toast.ts";
import { holdsValues, keyOf, storedEntry } from "../data/store.ts";
import { isValue } from "../base/values.ts";
import { displayName } from "../data/names.ts";
import { same } from "../base/merge.ts";
import { t } from "../base/messages.ts";
import { route } from "../data/route.ts";
import type { Entry, Fields } from "../base/types.ts";

const texts = TEXTS("queue");

/** The row key of the last focused row, and the keys of the selected rows. */
export const focusedKey = signal("");
export const selectedKeys = signal<ReadonlySet<string>>(new Set());
/** Whether the user pressed Select. A click on a row then selects it instead of opening it. */
export const selecting = signal(false);

/** The to-dos of the current screen, in display order. */
export const screenEntries = signal<() => Entry[]>(() => []);

export const isSelecting = () => selecting() || selectedKeys().size > 0;

/** keysReachToDos reports whether a single key may act on to-dos. Elsewhere it may be a letter of a word that missed its field. */
export const keysReachToDos = (): boolean =>
  selectedKeys().size > 0 || Boolean(document.activeElement?.closest("li.row, aside.details"));

/** isOrdered reports whether the screen shows to-dos in their list's order, which the user can change. */
export const isOrdered = (): boolean => route().view === "list" && !/day|done/.test(route().query.get("by") ?? "");

/** isInOrder reports whether the screen shows the place of a to-do in that order. */
export const isInOrder = (e: Entry): boolean => isOrdered() && route().list === e.list && !e.done;

export function endSelection(): void {
  selecting.set(false);
  selectedKeys.set(new Set());
}

/** outermost drops to-dos that have an ancestor among the others. Subtasks are deleted and moved with their parent. */
function outermost(todos: Entry[]): Entry[] {
  const keys = new Set(todos.map((e) => keyOf(e.list, e.id)));
  const hasAncestor = (e?: Entry): boolean => Boolean(e?.parent && (keys.has(keyOf(e.list, e.parent)) || hasAncestor(storedEntry(e.list, e.parent))));
  return todos.filter((e) => !hasAncestor(e));
}

/** actionTargets returns the selected to-dos, else the focused one, else the open one. */
export function actionTargets(): Entry[] {
  return untrack(() => {
    const rows = screenEntries()();
    if (isSelecting()) return rows.filter((e) => selectedKeys().has(rowKey(e)) && (e as Shown).copy !== "past");
    const { open } = route();
    const one = rows.find((e) => rowKey(e) === focusedKey()) ?? (open && findEntry(open.list, open.id));
    return one && (one as Shown).copy !== "past" ? [one] : [];
  });
}

/** actual returns the to-do of which a row shows an occurrence. */
export const actual = (e: Shown) => (e.copy && findEntry(e.list, e.id)) || e;

/** withSubtasks adds the open subtasks that are completed with to-dos. Repeating to-dos and their subtasks go on by themselves. */
function withSubtasks(todos: Entry[]): Entry[] {
  const all = new Map(todos.map((e) => [keyOf(e.list, e.id), e]));
  for (const e of all.values()) if (!e.repeat) for (const child of subtasksOf(e)) if (!child.repeat) all.set(keyOf(child.list, child.id), child);
  return [...all.values()].filter((e) => !e.done);
}

/** complete ticks open to-dos. A skip or a taking back that still waits is undone if its row shows the occurrence from before. */
export function complete(open: Entry[]): void {
  for (const e of open) for (const c of [waitingEdit(e, "skip"), waitingEdit(e, "reopen")]) if (c && isUnseen(c)) undo(c.key);
  const all = withSubtasks(open.filter((e) => !e.reopened));
  hold(all, true);
  if (all.length) editEntries(all.map((e) => [e, { set: { done: true } }]), all.length === 1 ? t.completed(all[0].title) : t.completedMany(all.length));
}

/** takeBack reverses the last completion of a repeating to-do, whoever made it. A tick that still waits is withdrawn. */
export function takeBack(e: Entry): void {
  const tick = lastTick(e);
  const showsTick = tick && !tick.rev && tick.edits!.some(({ id, next }) => id === e.id && next?.date === actual(e).date);
  if (showsTick) undo(tick.key);
  else editEntries([[e, { op: "reopen", occurrence: e.completed }]], t.reopened(e.title));
}

/** skip moves a repeating to-do to its next date. One occurrence is skipped only once. */
export function skip(e: Entry): void {
  const earlier = waitingEdit(e, "skip");
  if (earlier && isUnseen(earlier)) toastWaiting(earlier);
  else editEntries([[e, { op: "skip", old: { date: e.date }, etag: e.etag }]], texts.skipped(e.title));
}

/** isDoneForToday reports whether a repeating to-do was done today and is not due. Somebody else may have been faster. */
function isDoneForToday(e: Entry): boolean {
  if (!e.repeat || !e.completed || e.reopened) return false;
  return due(e).day > today() && dayAt(e.completed) === today();
}

/** askAndComplete completes to-dos, but asks about each that is done for today. */
async function askAndComplete(open: Entry[]): Promise<void> {
  const { ask } = await import("./ask.ts");
  const meant = open.filter((e) => !isDoneForToday(e));
  for (const e of open.filter(isDoneForToday)) {
    const facts = { title: e.title, by: displayName(e.completed_by ?? ""), day: dayText(due(e).day) };
    const question = (e.completed_by ? texts.doneTodayBy : texts.doneToday)(facts);
    if (await ask(e.title, question, t.Done)) meant.push(e);
  }
  complete(meant);
}

/** hasNoBox reports whether an entry is in a list of values, where a tick means nothing. An old tick can still be taken back. */
export const hasNoBox = (e: Entry): boolean => holdsValues(e.list) && !e.done;

/** toggleDone completes to-dos or, if all are done, opens them again. A tick that did more than set "done" is undone instead. */
export function toggleDone(rows: Shown[]): void {
  for (const e of rows) if (e.copy === "past" && e.done) takeBack(e);
  const todos = rows.map(withHold).filter((e) => e.copy !== "past" && !isTheirTick(e) && !hasNoBox(e));
  const open = todos.filter((e) => !e.done);
  if (open.some(isDoneForToday)) return void askAndComplete(open).catch(toast);
  if (open.length) return complete(open);
  const ticks = new Set<string>();
  const reopen = todos.filter((e) => {
    const tick = lastTick(e);
    const withChildren = holds().has(rowKey(e)) && tick?.edits![0].id === e.id && tick.edits!.some((edit) => findEntry(edit.list, edit.id)?.parent === e.id);
    const shown = holds().get(rowKey(e))?.before.completed ?? "";
    const advances = (e.repeat || e.line) && (!tick?.rev || (e.copy && tick.edits!.some((edit) => edit.id === e.id && edit.occurrence === shown)));
    if (!tick || !(withChildren || advances)) return !e.copy;
    ticks.add(tick.key);
    return false;
  });
  for (const key of ticks) undo(key);
  if (reopen.length) editEntries(reopen.map((e) => [e, { set: { done: false } }]), reopen.length === 1 ? t.reopened(reopen[0].title) : t.reopenedMany(reopen.length));
}

export function deleteEntries(todos: Entry[]): void {
  editEntries(outermost(todos).map((e) => [e, { op: "delete" }]), todos.length === 1 ? t.deleted(todos[0].title) : t.deletedMany(todos.length));
}

/** withoutDate returns a patch that clears the date and the fields that depend on it. Absolute reminders stay. */
const withoutDate = (e: Entry): Fields => ({ date: "", time: "", tz: "", repeat: "", repeat_from: "", remind: (e.remind ?? []).filter((r) => !r.includes("P")) });

/** postpones reports whether fields give a repeating to-do another day and the same rule. Only one occurrence moves then. */
export const postpones = (e: Entry, { date, repeat = e.repeat }: Fields) => Boolean(e.repeat && e.repeat_from !== "done" && date && date !== e.date && repeat === e.repeat);

/** titleOrCount names to-dos in a toast. */
export const titleOrCount = (todos: Entry[]) => (todos.length === 1 ? todos[0].title : t.several(todos.length));

/** fieldsText says what setting fields does to some to-dos. */
export function fieldsText(todos: Entry[], fields: Fields): string {
  const ended = fields.date === "" || fields.repeat === "" ? todos.filter((e) => e.repeat) : [];
  const what = titleOrCount(todos);
  if (ended.length) {
    const endedText = (ended.some((e) => e.rotation) ? texts.turnsEnded : texts.repeatEnded)(titleOrCount(ended));
    return fields.date === "" && ended.length < todos.length ? `${t.dateRemoved(what)}. ${endedText}` : endedText;
  }
  if (fields.date === "") return t.dateRemoved(what);
  const moves = fields.date && todos.some((e) => e.date !== fields.date);
  if (moves) return t.dueNow({ what, when: dayText(due({ ...todos[0], due: undefined, ...fields }).day) });
  const names = Object.keys(t.changedField) as (keyof typeof t.changedField)[];
  const name = names.find((one) => one in fields && todos.some((e) => !same(e[one], fields[one])));
  const isNamed = name && !(name === "notes" && isValue(todos[0]));
  return isNamed ? t.changedField[name](what) : t.changed(what);
}

export function setFields(rows: Entry[], fields: Fields): void {
  const todos = rows.map(actual);
  const says = fieldsText(todos, fields);
  const isGone = todos.length === 1 && !findEntry(todos[0].list, todos[0].id); // it left while the user typed
  editEntries(todos.map((e) => [e, { set: fields.date === "" ? withoutDate(e) : fields }]), says, todos.some((e) => postpones(e, fields)) ? "occurrence" : undefined, isGone ? { saw: todos } : {});
}

export function moveToList(todos: Entry[], to: string): void {
  const moving = outermost(todos).filter((e) => e.list !== to);
  const says = !isShared(to) && moving.some((e) => isShared(e.list)) ? t.movedFromShared : t.movedTo;
  editEntries(moving.map((e) => [e, { op: "move", to }]), says({ what: titleOrCount(moving), list: listTitle(to) }));
  endSelection();
}

/** moveNextTo moves a to-do before or after target, under the same parent and in the same section. */
export function moveNextTo(e: Entry, target: Entry, where: "before" | "after"): void {
  const parent = target.parent ?? 0;
  const section = target.section ?? "";
  const set = { ...(parent !== (e.parent ?? 0) && { parent }), ...(section !== (e.section ?? "") && { section }) };
  const reparent: EntryEdit[] = Object.keys(set).length ? [[e, { set }]] : [];
  editEntries([...reparent, [e, { op: "place", place: { [where]: target.id } }]], t.reordered(e.title));
}

/** siblings returns the open to-dos with the same parent and section as e, in list order. */
function siblings(e: Entry): Entry[] {
  return openIn(e.list).filter((o) => (o.parent ?? 0) === (e.parent ?? 0) && (e.parent || (o.section ?? "") === (e.section ?? "")) && o.id).sort((a, b) => positionOf(a) - positionOf(b));
}

/** neighbour returns the sibling above or below a to-do. */
export function neighbour(e: Entry, by: 1 | -1): Entry | undefined {
  const all = siblings(e);
  return all[all.findIndex((o) => o.id === e.id) + by];
}

/** moveBy moves a to-do up or down among its siblings. */
export function moveBy(e: Entry, by: 1 | -1): void {
  const other = neighbour(e, by);
  if (other) moveNextTo(e, other, by > 0 ? "after" : "before");
}

const depth = computed(() => {
  const byKey = new Map(entries().map((e) => [`${e.list}/${e.id}`, e]));
  return (e: Entry): number => {
    let n = 1;
    for (let p = byKey.get(`${e.list}/${e.parent}`); p && n < 9; p = byKey.get(`${p.list}/${p.parent}`)) n++;
    return n;
  };
});

/** indent makes a to-do a subtask of the one above it. */
export function indent(e: Entry): void {
  const above = neighbour(e, -1);
  const height = (of: Entry): number => 1 + Math.max(0, ...entries().filter((o) => o.list === of.list && o.parent === of.id).map(height));
  if (!above) return toast(t.noAbove);
  if (depth()(above) + height(e) > 5) return toast(t.tooDeep);
  setFields([e], { parent: above.id });
}

/** outdent moves a subtask up one level, after its former parent. */
export function outdent(e: Entry): void {
  const parent = entries().find((o) => o.list === e.list && o.id === e.parent);
  if (parent) moveNextTo(e, parent, "after");
}

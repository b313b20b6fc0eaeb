// The changes that a person makes. Each is shown at once, kept in this browser, and sent in order until the cluster has stored it.

import { computed, signal, until } from "./view.ts";
import { type Answer, Unreachable, ask, newKey } from "./nodes.ts";
import { allKept, forget, keep } from "./kept.ts";
import { before, merge } from "./merge.ts";
import { keepPlace } from "./preferences.ts";
import { live } from "./stream.ts";
import { apply, epoch, keyOf, moveTo, placeOf, stored, storedEntry, take } from "./store.ts";
import type { Entry, Fields, Item, ListFields, Place, Problem, Quick } from "./types.ts";
import { dateOrder, zone } from "./dates.ts";
import { t } from "./words.ts";

/** One command of a batch. */
interface Edit {
  op: "patch" | "delete" | "place" | "move" | "restore" | "add";
  list: string;
  id: number;
  uid?: string; // of a to-do that had no id yet
  set?: Fields;
  old?: Fields;
  place?: Place;
  to?: string;
}

/** A typed line that becomes a to-do. */
interface Typed {
  list: string;
  text: string;
  literal: string[];
  shown: Fields; // until it is stored
  day?: string; // unless the line names another
  parent?: number;
}

/** What happens to a list itself. */
interface ListEdit {
  op: "add" | "patch" | "delete" | "restore";
  list: string;
  set?: ListFields;
  as?: string; // the name with which it comes back, if another list has its own
}

export interface Change {
  key: string; // the idempotency key, and the uid of a new to-do
  n: number;
  at: string;
  says: string; // what it does, for people
  typed?: Typed;
  edits?: Edit[];
  whole?: ListEdit;
  undo?: string; // the key of the change that it undoes
  rev?: number; // of the change that it undoes
  body?: unknown; // as it was sent: only the same body may be sent again with the key
  epoch?: string; // of the data that it was made for
  stuck?: string; // why it is not sent: a person has to decide
  kind?: "clash" | "lost" | "backup"; // others changed the same fields, deleted the to-do, or restored a backup
}

const queue = signal<Change[]>([]);
let done: { key: string; rev: number; says: string }[] = []; // what can be undone, the newest last
let counter = Date.now();

/** What waits to be stored. */
export const pending = () => queue().filter((c) => !c.stuck);
/** What could not be stored as it was, with the reason. */
export const stuck = () => queue().filter((c) => c.stuck);
/** What was changed in two places. */
export const clashes = () => stuck().filter((c) => c.kind === "clash");
/** Reports the outcome of a change to the person: see say.ts. */
export const onStored: { tell(change: Change, entry?: Entry): void; wrong(text: string): void } = { tell() {}, wrong() {} };

export const mine = (uid?: string) => uid !== undefined && made.has(uid);
const made = new Set<string>(); // the uids that this page gave

/** rowOf identifies a to-do before and after it gets its id. */
export const rowOf = (e: Entry) => (mine(e.uid) ? e.uid! : keyOf(e.list, e.id));

const drafts = new WeakMap<Typed, Entry>();

/** draftOf returns the to-do that a typed line will be: the same one each time, so that its row is not drawn again. */
function draftOf(key: string, typed: Typed): Entry {
  const known = drafts.get(typed);
  if (known) return known;
  const e: Entry = { title: typed.text, done: false, ...typed.shown, list: typed.list, id: 0, rev: 0, uid: key };
  drafts.set(typed, e);
  return e;
}

/** entries returns all to-dos as the person wants them: as they are stored, with the changes that wait. */
export const entries = computed(() => {
  const all = stored();
  const waits = pending();
  if (waits.length === 0) return all;
  const byKey = new Map(all.map((e) => [keyOf(e.list, e.id), e]));
  const uids = new Map(all.filter((e) => mine(e.uid)).map((e) => [e.uid!, e]));
  for (const c of waits) {
    if (c.typed && !uids.has(c.key)) {
      const e = draftOf(c.key, c.typed);
      byKey.set(c.key, e);
      uids.set(c.key, e);
    }
    for (const edit of c.edits ?? []) overlay(byKey, edit, uids.get(edit.uid ?? ""));
  }
  return [...byKey.values()];
});

function overlay(all: Map<string, Entry>, edit: Edit, made?: Entry): void {
  const key = made && made.id === 0 ? made.uid! : keyOf(edit.list, made?.id ?? edit.id);
  const e = all.get(key);
  if (!e) return;
  if (edit.op === "patch") all.set(key, { ...e, ...edit.set, ...(edit.set?.date && { due: undefined }) });
  if (edit.op === "delete") all.delete(key);
  if (edit.op === "move") all.set(key, { ...e, list: edit.to! });
}

export const find = (list: string, id: number) => entries().find((e) => e.list === list && e.id === id);

/** waits reports whether a to-do has a change that is not stored yet. */
export const waits = computed(() => new Set(pending().flatMap((c) => [c.key, ...(c.edits ?? []).map((e) => e.uid ?? keyOf(e.list, e.id))])));

function enqueue(change: Partial<Change> & { says: string }): Change {
  const c: Change = { key: newKey(), n: counter++, at: new Date().toISOString(), epoch: epoch(), ...change };
  made.add(c.key);
  queue.set([...queue(), c]);
  void keep("changes", c.key, c);
  void send();
  return c;
}

export const add = (typed: Typed) => enqueue({ says: typed.text, typed });

/** A step is what one command does to a to-do. */
export type Step = [Entry, { set: Fields } | { op: "delete" | "restore" } | { op: "place"; place: Place } | { op: "move"; to: string }];

/** steps does up to 1,000 things at once: all or none of them, and one undo takes all back. */
export function steps(all: Step[], says: string): void {
  const edits = all.map(([e, does]): Edit => {
    const name = { list: e.list, id: e.id, ...(mine(e.uid) && { uid: e.uid }) };
    return "set" in does ? { op: "patch", ...name, set: does.set, old: before(e, does.set) } : { ...name, ...does };
  });
  inBatches(edits, says);
}

const maxBatch = 1000; // commands that the API takes at once

function inBatches(edits: Edit[], says: string): void {
  const count = Math.ceil(edits.length / maxBatch);
  for (let n = 1; n <= count; n++) enqueue({ says: count > 1 ? `${says} (${n}/${count})` : says, edits: edits.splice(0, maxBatch) });
}

/** addAll adds to-dos whose fields are known. */
export const addAll = (list: string, all: Fields[], says: string) => inBatches(all.map((set) => ({ op: "add", list, id: 0, set })), says);

/** editList changes a list itself. */
export const editList = (whole: ListEdit, says: string) => void enqueue({ says, whole });

/** listRenamed has changes that wait find their list under its new name. */
export function listRenamed(from: string, to: string): void {
  for (const c of queue()) {
    if (c.body) continue;
    const typed = c.typed?.list === from ? { ...c.typed, list: to } : c.typed;
    const edits = c.edits?.map((e) => ({ ...e, list: e.list === from ? to : e.list, ...(e.to === from && { to }) }));
    const whole = c.whole?.list === from && c.whole.op !== "add" ? { ...c.whole, list: to } : c.whole;
    update(c, { typed, edits, whole });
  }
}

/** undo takes the newest change back that was not undone yet. It returns false if there is none. */
export function undo(key?: string): boolean {
  const waiting = queue().findLast((c) => !c.stuck && !c.undo && !c.body && (!key || c.key === key));
  if (waiting) {
    settle(waiting);
    return true;
  }
  const sent = [...done, ...pending().filter((c) => !c.undo)];
  const target = sent.findLast((c) => (!key || c.key === key) && !queue().some((other) => other.undo === c.key));
  if (!target) return false;
  done = done.filter((d) => d !== target);
  enqueue({ says: target.says, undo: target.key, rev: target.rev });
  return true;
}

/** settle ends a change, whatever became of it. */
export function settle(c: Change): void {
  queue.set(queue().filter((other) => other.key !== c.key));
  void forget("changes", c.key);
}

function update(c: Change, more: Partial<Change>): void {
  if (!queue().includes(c)) return; // it was undone in the meantime
  Object.assign(c, more);
  queue.set([...queue()]);
  void keep("changes", c.key, c);
}

/** retry sends a change that was stuck, whatever others did. A to-do that was deleted comes back for it. */
export function retry(c: Change): void {
  const edits = c.edits?.map((e) => ({ ...e, old: undefined }));
  const back = c.kind === "lost" ? [...new Map(edits!.map((e) => [keyOf(e.list, e.id), e])).values()].map(({ list, id }): Edit => ({ op: "restore", list, id })) : [];
  const typed = c.typed && /parent|subtasks/.test(c.stuck!) ? { ...c.typed, parent: undefined } : c.typed; // it cannot be a subtask there
  enqueue({ says: c.says, at: c.at, typed, whole: c.whole, edits: edits && [...back, ...edits] });
  settle(c); // last, so that closing the page in between loses nothing
}

/** resume takes up what an earlier visit left. */
export async function resume(): Promise<void> {
  const left = (await allKept<Change>("changes")).filter((c) => c && c.key && !queue().some((o) => o.key === c.key)).sort((a, b) => a.n - b.n);
  for (const c of left) made.add(c.key);
  if (left.length) queue.set([...left, ...queue()]);
  void send();
}

const patience = 10_000; // ms for one change, then it waits for a connection
let sending = false;

async function send(): Promise<void> {
  if (sending) return;
  sending = true;
  for (let c; (c = pending()[0]); ) {
    try {
      await sendOne(c);
    } catch (error) {
      if (error instanceof Unreachable) await until(live); // the stream is first to tell whether a backup replaced the lists in the meantime
      else update(c, { stuck: (error as Problem).detail ?? String(error) });
    }
  }
  sending = false;
}

/** A change of lists that were replaced by a backup since is not sent before somebody decides. */
const isForeign = (c: Change, now = epoch()) => Boolean(c.epoch && now && c.epoch !== now);
const hold = (c: Change) => update(c, { body: undefined, stuck: "backup", kind: "backup" });

async function sendOne(c: Change): Promise<void> {
  if (isForeign(c)) return c.undo ? settle(c) : hold(c);
  if (c.typed) return sendTyped(c, c.typed);
  if (c.whole) return sendWhole(c, c.whole);
  if (c.undo) {
    const rev = c.rev ?? done.find((d) => d.key === c.undo)?.rev;
    if (rev === undefined) return settle(c), onStored.wrong(t.cannotUndo(c.says));
    return finish(c, await ask("POST", "/v1/undo", { patience, key: c.key, body: { rev } }));
  }
  if (!c.body && !prepare(c)) return settle(c);
  finish(c, await ask("POST", `/v1/batch?tz=${encodeURIComponent(zone)}`, { patience, key: c.key, body: c.body }));
}

async function sendTyped(c: Change, typed: Typed): Promise<void> {
  const line = { tz: zone, date_order: dateOrder, at: c.at, literal: typed.literal.length ? typed.literal : undefined };
  if (!c.body) {
    let date: string | undefined;
    if (typed.day) {
      const read = await ask("POST", "/v1/quick", { patience, reads: true, body: { ...line, text: typed.text } });
      if (read.status === 200 && !(read.body as Quick).entry.date) date = typed.day;
    }
    update(c, { body: { ...line, quick: typed.text, uid: c.key, date, parent: typed.parent } });
    if (!c.body) return;
  }
  const answer = await ask("POST", `/v1/lists/${encodeURIComponent(typed.list)}/entries`, { patience, key: c.key, body: c.body });
  if (answer.status === 409 && (answer.body as Problem).detail.endsWith("that uid")) return settle(c); // an earlier try was stored
  finish(c, answer);
}

async function sendWhole(c: Change, { op, list, set, as }: ListEdit): Promise<void> {
  const path = `/v1/lists/${encodeURIComponent(list)}`;
  const [method, to, body] = {
    add: ["POST", "/v1/lists", { name: list, ...set }] as const,
    patch: ["PATCH", path, set] as const,
    delete: ["DELETE", path] as const,
    restore: ["POST", `${path}/restore${as ? "?as=" + encodeURIComponent(as) : ""}`] as const,
  }[op];
  update(c, { body: body ?? {} }); // from here on it may be stored, and undo must ask the node
  const answer = await ask(method, to, { patience, key: c.key, body });
  const { name, ...rest } = set ?? {};
  if (answer.status < 300) {
    if (name) void keepPlace(list, name);
    return succeed(c, answer);
  }
  settle(c);
  // A list that is deleted may have the name still, or the list belongs to somebody else. Then it is only shown with that name.
  if (op === "patch" && name && [400, 403, 409].includes(answer.status)) editList({ op, list, set: { ...rest, title: rest.title || name } }, c.says);
  else onStored.wrong((answer.body as Problem | undefined)?.detail ?? String(answer.status));
}

/** prepare makes the body of a batch from the to-dos as they are now. It returns false if nothing is left to do. */
function prepare(c: Change): boolean {
  const edits: Edit[] = [];
  const commands = c.edits!.flatMap((edit): object[] => {
    const now = edit.uid ? stored().find((e) => e.uid === edit.uid) : storedEntry(edit.list, edit.id);
    const { op, place, to } = edit;
    const id = now?.id ?? edit.id;
    const list = now?.list ?? edit.list;
    if (op !== "patch") {
      edits.push(edit);
      return [op === "add" ? { op, list, ...edit.set } : { op, list, id, place, to }];
    }
    const { set, clash } = now && edit.old ? merge(now, edit.set!, edit.old) : { set: edit.set!, clash: {} };
    if (Object.keys(clash).length) enqueue({ says: c.says, stuck: "clash", kind: "clash", edits: [{ op, list, id, set: clash }] });
    if (Object.keys(set).length === 0) return [];
    edits.push({ ...edit, set });
    return [{ op, list, id, ...set, if_match: now?.etag && edit.old ? `"${now.etag}"` : undefined }];
  });
  if (commands.length) update(c, { edits, body: { commands } });
  return commands.length > 0;
}

function finish(c: Change, answer: Answer): void {
  const problem = answer.body as Problem | undefined;
  switch (answer.status) {
    case 200:
    case 201:
      return succeed(c, answer);
    case 412: // somebody else was faster: compare again, with a new key for the new request
      if (isForeign(c, problem?.current?.etag?.split(".")[0])) return hold(c);
      if (problem?.current) take(problem.current);
      return resend(c);
    case 410:
      if (problem?.code === "moved" && problem.current && c.edits) {
        const { current } = problem;
        const at = commandOf(problem);
        take(current);
        c.edits[at] = { ...c.edits[at], list: current.list, id: current.id };
        return resend(c);
      }
      break;
    case 403: // an earlier try was stored, and the list is no longer shared with the person
      if (c.typed && stored().some((e) => e.uid === c.key)) return settle(c);
      break;
    case 404:
      if (c.edits) return without(c, commandOf(problem));
      break;
    case 422: // another tab has sent it, with an older state of the to-do
      if (c.edits) return resend(c);
  }
  const why = problem?.detail?.replace(/^commands\[\d+\]: /, "") ?? String(answer.status);
  if (c.undo || c.edits?.some((edit) => edit.op === "place")) { // nothing was typed that must be kept
    settle(c);
    onStored.wrong(why);
  } else update(c, { body: undefined, stuck: why });
}

/** commandOf returns which command of a batch was refused. */
const commandOf = (problem?: Problem) => Number(/commands\[(\d+)\]/.exec(problem?.detail ?? "")?.[1] ?? 0);

/** without sends a change without the to-do that was deleted elsewhere. What was set there is offered. */
function without(c: Change, at: number): void {
  const [lost] = c.edits!.splice(at, 1);
  if (lost.op === "patch") enqueue({ says: c.says, stuck: "lost", kind: "lost", edits: [lost] });
  if (c.edits!.length) resend(c);
  else settle(c);
}

/** resend sends a change with another key, because its request is another one now. */
function resend(c: Change): void {
  const key = newKey();
  const next = { ...c, key, body: undefined };
  queue.set([next, ...queue().map((other) => (other.undo === c.key ? { ...other, undo: key } : other))]);
  void keep("changes", key, next);
  settle(c); // last, so that closing the page in between loses nothing
}

function succeed(c: Change, answer: Answer): void {
  const rev = Number(answer.header("Todod-Rev"));
  const result = answer.body as (Entry & { results?: Item[] }) | undefined;
  const items: Item[] = c.whole ? [{ op: `${c.whole.op}_list`, list: c.whole.as ?? c.whole.list }] : result?.results ?? (result?.id ? [{ op: "add", list: result.list, id: result.id, entry: result }] : []);
  for (const edit of c.edits ?? []) if (edit.op === "place") settlePlace(edit);
  apply({ rev: rev || Number(answer.header("Todod-Index")), items }, mine);
  if (c.undo) done = done.filter((d) => d.key !== c.undo);
  else if (rev && !c.whole?.set?.name) done.push({ key: c.key, rev, says: c.says });
  settle(c);
  onStored.tell(c, items[0]?.entry);
}

/** settlePlace keeps a to-do where the person put it until the order of the list is read again. */
function settlePlace(edit: Edit): void {
  const e = storedEntry(edit.list, edit.id);
  if (e) moveTo(e, placed(edit, stored()));
}

/** placed returns where an edit puts its to-do. */
function placed(edit: Edit, all: Entry[]): number {
  const places = all.filter((e) => e.list === edit.list && e.id !== edit.id).map(placeOf).sort((a, b) => a - b);
  const { before, after, first } = edit.place!;
  const neighbour = storedEntry(edit.list, before ?? after ?? 0);
  if (first) return (places[0] ?? 1) - 1;
  if (!neighbour) return (places.at(-1) ?? 0) + 1;
  const at = placeOf(neighbour);
  const other = before ? (places.findLast((p) => p < at) ?? at - 2) : (places.find((p) => p > at) ?? at + 2);
  return (at + other) / 2;
}

/** Where to-dos stand that were moved and are not stored there yet. */
const moves = computed(() => {
  const all = new Map<string, number>();
  for (const c of pending()) for (const edit of c.edits ?? []) if (edit.op === "place") all.set(keyOf(edit.list, edit.id), placed(edit, stored()));
  return all;
});

export const place = (e: Entry) => moves().get(keyOf(e.list, e.id)) ?? placeOf(e);

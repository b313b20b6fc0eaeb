// The queue of the user's changes. Each is shown optimistically, persisted in IndexedDB, and sent in order until the cluster stores it.

import { computed, signal, until } from "./view.ts";
import { type Reply, Unreachable, newKey, request } from "./client.ts";
import { dbDelete, dbGetAll, dbPut } from "./storage.ts";
import { merge, oldValues } from "./merge.ts";
import { renameInListOrder } from "./preferences.ts";
import { connected } from "./stream.ts";
import { applyEvent, epoch, keyOf, putEntry, setPosition, storedEntries, storedEntry, storedPosition } from "./store.ts";
import type { Entry, Fields, Item, ListFields, Place, Problem, Quick } from "./types.ts";
import { dateOrder, zone } from "./dates.ts";
import { t } from "./messages.ts";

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
interface QuickAdd {
  list: string;
  text: string;
  literal: string[];
  shown: Fields; // displayed until the to-do is stored
  day?: string; // the default date
  parent?: number;
}

/** A change to a list itself. */
interface ListEdit {
  op: "add" | "patch" | "delete" | "restore";
  list: string;
  set?: ListFields;
  as?: string; // the name to restore it under, if its own is taken
}

/** A queued change. It has one of typed, edits, whole and undo. It is stored in IndexedDB, so its field names must not change. */
export interface Change {
  key: string; // the idempotency key, and the uid of a new to-do
  n: number; // the position in the queue
  at: string;
  says: string; // a description for the user
  typed?: QuickAdd;
  edits?: Edit[];
  whole?: ListEdit;
  undo?: string; // the key of the change that it undoes
  rev?: number; // of the change that it undoes
  body?: unknown; // the request body, once sent; a retry with the same key must repeat it
  epoch?: string; // the store's epoch when the change was made
  stuck?: string; // why the change is blocked until the user retries or discards it
  kind?: "clash" | "lost" | "backup"; // others changed the same fields, deleted the to-do, or restored a backup
}

const queue = signal<Change[]>([]);
let undoStack: { key: string; rev: number; says: string }[] = []; // newest last
let counter = Date.now();

/** The changes that wait to be stored. */
export const pending = () => queue().filter((c) => !c.stuck);
/** The changes that the user must retry or discard. */
export const blockedChanges = () => queue().filter((c) => c.stuck);
/** The blocked changes whose fields were also changed elsewhere. */
export const conflicts = () => blockedChanges().filter((c) => c.kind === "clash");
/** Callbacks that report the outcome of a change. toast.ts sets them. */
export const outcomeHandlers: { saved(change: Change, entry?: Entry): void; failed(text: string): void } = { saved() {}, failed() {} };

export const isOwnUid = (uid?: string) => uid !== undefined && ownUids.has(uid);
const ownUids = new Set<string>(); // the uids that this page generated

/** rowKey identifies a to-do before and after it gets its id. */
export const rowKey = (e: Entry) => (isOwnUid(e.uid) ? e.uid! : keyOf(e.list, e.id));

const drafts = new WeakMap<QuickAdd, Entry>();

/** draftOf returns the placeholder to-do for a typed line. It is cached, so that its row is not rendered again. */
function draftOf(key: string, typed: QuickAdd): Entry {
  const known = drafts.get(typed);
  if (known) return known;
  const e: Entry = { title: typed.text, done: false, ...typed.shown, list: typed.list, id: 0, rev: 0, uid: key };
  drafts.set(typed, e);
  return e;
}

/** entries returns the stored to-dos with the pending changes applied. */
export const entries = computed(() => {
  const all = storedEntries();
  const changes = pending();
  if (changes.length === 0) return all;
  const byKey = new Map(all.map((e) => [keyOf(e.list, e.id), e]));
  const uids = new Map(all.filter((e) => isOwnUid(e.uid)).map((e) => [e.uid!, e]));
  for (const c of changes) {
    if (c.typed && !uids.has(c.key)) {
      const e = draftOf(c.key, c.typed);
      byKey.set(c.key, e);
      uids.set(c.key, e);
    }
    for (const edit of c.edits ?? []) overlay(byKey, edit, uids.get(edit.uid ?? ""));
  }
  return [...byKey.values()];
});

function overlay(all: Map<string, Entry>, edit: Edit, added?: Entry): void {
  const key = added && added.id === 0 ? added.uid! : keyOf(edit.list, added?.id ?? edit.id);
  const e = all.get(key);
  if (!e) return;
  if (edit.op === "patch") all.set(key, { ...e, ...edit.set, ...(edit.set?.date && { due: undefined }) });
  if (edit.op === "delete") all.delete(key);
  if (edit.op === "move") all.set(key, { ...e, list: edit.to! });
}

export const findEntry = (list: string, id: number) => entries().find((e) => e.list === list && e.id === id);

/** pendingKeys returns the keys of the to-dos with a pending change. */
export const pendingKeys = computed(() => new Set(pending().flatMap((c) => [c.key, ...(c.edits ?? []).map((e) => e.uid ?? keyOf(e.list, e.id))])));

function enqueue(change: Partial<Change> & { says: string }): Change {
  const c: Change = { key: newKey(), n: counter++, at: new Date().toISOString(), epoch: epoch(), ...change };
  ownUids.add(c.key);
  queue.set([...queue(), c]);
  void dbPut("changes", c.key, c);
  void sendQueue();
  return c;
}

export const quickAdd = (typed: QuickAdd) => enqueue({ says: typed.text, typed });

/** An EntryEdit is a to-do and an operation on it. */
export type EntryEdit = [Entry, { set: Fields } | { op: "delete" | "restore" } | { op: "place"; place: Place } | { op: "move"; to: string }];

/** editEntries queues edits in batches of up to 1,000. A batch is atomic and is undone as a whole. */
export function editEntries(all: EntryEdit[], says: string): void {
  const edits = all.map(([e, action]): Edit => {
    const name = { list: e.list, id: e.id, ...(isOwnUid(e.uid) && { uid: e.uid }) };
    return "set" in action ? { op: "patch", ...name, set: action.set, old: oldValues(e, action.set) } : { ...name, ...action };
  });
  enqueueBatches(edits, says);
}

const maxBatch = 1000; // the API's limit on commands in a batch

function enqueueBatches(edits: Edit[], says: string): void {
  const count = Math.ceil(edits.length / maxBatch);
  for (let n = 1; n <= count; n++) enqueue({ says: count > 1 ? `${says} (${n}/${count})` : says, edits: edits.splice(0, maxBatch) });
}

/** addAll adds to-dos whose fields are known. */
export const addAll = (list: string, all: Fields[], says: string) => enqueueBatches(all.map((set) => ({ op: "add", list, id: 0, set })), says);

/** editList changes a list itself. */
export const editList = (whole: ListEdit, says: string) => void enqueue({ says, whole });

/** renameListInQueue points unsent changes at the new name of a list. */
export function renameListInQueue(from: string, to: string): void {
  for (const c of queue()) {
    if (c.body) continue;
    const typed = c.typed?.list === from ? { ...c.typed, list: to } : c.typed;
    const edits = c.edits?.map((e) => ({ ...e, list: e.list === from ? to : e.list, ...(e.to === from && { to }) }));
    const whole = c.whole?.list === from && c.whole.op !== "add" ? { ...c.whole, list: to } : c.whole;
    update(c, { typed, edits, whole });
  }
}

/** undo reverts the change with the given key, or the newest change. It returns false if there is none. */
export function undo(key?: string): boolean {
  const waiting = queue().findLast((c) => !c.stuck && !c.undo && !c.body && (!key || c.key === key));
  if (waiting) {
    dequeue(waiting);
    return true;
  }
  const sent = [...undoStack, ...pending().filter((c) => !c.undo)];
  const target = sent.findLast((c) => (!key || c.key === key) && !queue().some((other) => other.undo === c.key));
  if (!target) return false;
  undoStack = undoStack.filter((d) => d !== target);
  enqueue({ says: target.says, undo: target.key, rev: target.rev });
  return true;
}

/** dequeue removes a change from the queue and from IndexedDB. */
export function dequeue(c: Change): void {
  queue.set(queue().filter((other) => other.key !== c.key));
  void dbDelete("changes", c.key);
}

function update(c: Change, more: Partial<Change>): void {
  if (!queue().includes(c)) return; // it was undone in the meantime
  Object.assign(c, more);
  queue.set([...queue()]);
  void dbPut("changes", c.key, c);
}

/** retry queues a blocked change again, overwriting remote changes. It first restores a deleted to-do. */
export function retry(c: Change): void {
  const edits = c.edits?.map((e) => ({ ...e, old: undefined }));
  const restores = c.kind === "lost" ? [...new Map(edits!.map((e) => [keyOf(e.list, e.id), e])).values()].map(({ list, id }): Edit => ({ op: "restore", list, id })) : [];
  const typed = c.typed && /parent|subtasks/.test(c.stuck!) ? { ...c.typed, parent: undefined } : c.typed; // the node refused the parent
  enqueue({ says: c.says, at: c.at, typed, whole: c.whole, edits: edits && [...restores, ...edits] });
  dequeue(c); // last, so that closing the page in between loses nothing
}

/** resumeQueue loads and sends the changes left by an earlier visit. */
export async function resumeQueue(): Promise<void> {
  const saved = (await dbGetAll<Change>("changes")).filter((c) => c && c.key && !queue().some((o) => o.key === c.key)).sort((a, b) => a.n - b.n);
  for (const c of saved) ownUids.add(c.key);
  if (saved.length) queue.set([...saved, ...queue()]);
  void sendQueue();
}

const timeout = 10_000; // ms for one request; after that the queue waits for the stream to connect
let sending = false;

async function sendQueue(): Promise<void> {
  if (sending) return;
  sending = true;
  for (let c; (c = pending()[0]); ) {
    try {
      await sendOne(c);
    } catch (error) {
      if (error instanceof Unreachable) await until(connected); // connecting reveals whether a backup was restored meanwhile
      else update(c, { stuck: (error as Problem).detail ?? String(error) });
    }
  }
  sending = false;
}

/** predatesRestore reports whether a backup was restored after the change was made. The user must confirm such a change. */
const predatesRestore = (c: Change, current = epoch()) => Boolean(c.epoch && current && c.epoch !== current);
const blockAfterRestore = (c: Change) => update(c, { body: undefined, stuck: "backup", kind: "backup" });

async function sendOne(c: Change): Promise<void> {
  if (predatesRestore(c)) return c.undo ? dequeue(c) : blockAfterRestore(c);
  if (c.typed) return sendQuickAdd(c, c.typed);
  if (c.whole) return sendListEdit(c, c.whole);
  if (c.undo) {
    const rev = c.rev ?? undoStack.find((d) => d.key === c.undo)?.rev;
    if (rev === undefined) return dequeue(c), outcomeHandlers.failed(t.cannotUndo(c.says));
    return handleReply(c, await request("POST", "/v1/undo", { timeout, key: c.key, body: { rev } }));
  }
  if (!c.body && !prepareBatch(c)) return dequeue(c);
  handleReply(c, await request("POST", `/v1/batch?tz=${encodeURIComponent(zone)}`, { timeout, key: c.key, body: c.body }));
}

async function sendQuickAdd(c: Change, typed: QuickAdd): Promise<void> {
  const line = { tz: zone, date_order: dateOrder, at: c.at, literal: typed.literal.length ? typed.literal : undefined };
  if (!c.body) {
    let date: string | undefined;
    if (typed.day) {
      const parsed = await request("POST", "/v1/quick", { timeout, readOnly: true, body: { ...line, text: typed.text } });
      if (parsed.status === 200 && !(parsed.body as Quick).entry.date) date = typed.day;
    }
    update(c, { body: { ...line, quick: typed.text, uid: c.key, date, parent: typed.parent } });
    if (!c.body) return;
  }
  const reply = await request("POST", `/v1/lists/${encodeURIComponent(typed.list)}/entries`, { timeout, key: c.key, body: c.body });
  if (reply.status === 409 && (reply.body as Problem).detail.endsWith("that uid")) return dequeue(c); // an earlier attempt succeeded
  handleReply(c, reply);
}

async function sendListEdit(c: Change, { op, list, set, as }: ListEdit): Promise<void> {
  const path = `/v1/lists/${encodeURIComponent(list)}`;
  const [method, to, body] = {
    add: ["POST", "/v1/lists", { name: list, ...set }] as const,
    patch: ["PATCH", path, set] as const,
    delete: ["DELETE", path] as const,
    restore: ["POST", `${path}/restore${as ? "?as=" + encodeURIComponent(as) : ""}`] as const,
  }[op];
  update(c, { body: body ?? {} }); // from here on it may be stored, and undo must ask the node
  const reply = await request(method, to, { timeout, key: c.key, body });
  const { name, ...rest } = set ?? {};
  if (reply.status < 300) {
    if (name) void renameInListOrder(list, name);
    return handleSuccess(c, reply);
  }
  dequeue(c);
  // The rename was refused: a deleted list may still hold the name, or another user owns the list. Set only the title instead.
  if (op === "patch" && name && [400, 403, 409].includes(reply.status)) editList({ op, list, set: { ...rest, title: rest.title || name } }, c.says);
  else outcomeHandlers.failed((reply.body as Problem | undefined)?.detail ?? String(reply.status));
}

/** prepareBatch merges the edits with the current to-dos and builds the request body. It returns false if nothing is left to send. */
function prepareBatch(c: Change): boolean {
  const edits: Edit[] = [];
  const commands = c.edits!.flatMap((edit): object[] => {
    const current = edit.uid ? storedEntries().find((e) => e.uid === edit.uid) : storedEntry(edit.list, edit.id);
    const { op, place, to } = edit;
    const id = current?.id ?? edit.id;
    const list = current?.list ?? edit.list;
    if (op !== "patch") {
      edits.push(edit);
      return [op === "add" ? { op, list, ...edit.set } : { op, list, id, place, to }];
    }
    const { set, conflict } = current && edit.old ? merge(current, edit.set!, edit.old) : { set: edit.set!, conflict: {} };
    if (Object.keys(conflict).length) enqueue({ says: c.says, stuck: "clash", kind: "clash", edits: [{ op, list, id, set: conflict }] });
    if (Object.keys(set).length === 0) return [];
    edits.push({ ...edit, set });
    return [{ op, list, id, ...set, if_match: current?.etag && edit.old ? `"${current.etag}"` : undefined }];
  });
  if (commands.length) update(c, { edits, body: { commands } });
  return commands.length > 0;
}

function handleReply(c: Change, reply: Reply): void {
  const problem = reply.body as Problem | undefined;
  switch (reply.status) {
    case 200:
    case 201:
      return handleSuccess(c, reply);
    case 412: // the to-do changed meanwhile: merge again
      if (predatesRestore(c, problem?.current?.etag?.split(".")[0])) return blockAfterRestore(c);
      if (problem?.current) putEntry(problem.current);
      return resend(c);
    case 410:
      if (problem?.code === "moved" && problem.current && c.edits) {
        const { current } = problem;
        const at = failedCommandIndex(problem);
        putEntry(current);
        c.edits[at] = { ...c.edits[at], list: current.list, id: current.id };
        return resend(c);
      }
      break;
    case 403: // an earlier attempt may have succeeded before the list was unshared
      if (c.typed && storedEntries().some((e) => e.uid === c.key)) return dequeue(c);
      break;
    case 404:
      if (c.edits) return resendWithout(c, failedCommandIndex(problem));
      break;
    case 422: // another tab used the key with a different body
      if (c.edits) return resend(c);
  }
  const reason = problem?.detail?.replace(/^commands\[\d+\]: /, "") ?? String(reply.status);
  if (c.undo || c.edits?.some((edit) => edit.op === "place")) { // dropping these loses no user input
    dequeue(c);
    outcomeHandlers.failed(reason);
  } else update(c, { body: undefined, stuck: reason });
}

/** failedCommandIndex returns the index of the refused command of a batch. */
const failedCommandIndex = (problem?: Problem) => Number(/commands\[(\d+)\]/.exec(problem?.detail ?? "")?.[1] ?? 0);

/** resendWithout resends a batch without the edit of a remotely deleted to-do. A dropped patch becomes a blocked change. */
function resendWithout(c: Change, at: number): void {
  const [lost] = c.edits!.splice(at, 1);
  if (lost.op === "patch") enqueue({ says: c.says, stuck: "lost", kind: "lost", edits: [lost] });
  if (c.edits!.length) resend(c);
  else dequeue(c);
}

/** resend queues a change under a new idempotency key, because its body will differ. */
function resend(c: Change): void {
  const key = newKey();
  const next = { ...c, key, body: undefined };
  queue.set([next, ...queue().map((other) => (other.undo === c.key ? { ...other, undo: key } : other))]);
  void dbPut("changes", key, next);
  dequeue(c); // last, so that closing the page in between loses nothing
}

function handleSuccess(c: Change, reply: Reply): void {
  const rev = Number(reply.header("Todod-Rev"));
  const result = reply.body as (Entry & { results?: Item[] }) | undefined;
  const items: Item[] = c.whole ? [{ op: `${c.whole.op}_list`, list: c.whole.as ?? c.whole.list }] : result?.results ?? (result?.id ? [{ op: "add", list: result.list, id: result.id, entry: result }] : []);
  for (const edit of c.edits ?? []) if (edit.op === "place") storePosition(edit);
  applyEvent({ rev: rev || Number(reply.header("Todod-Index")), items }, isOwnUid);
  if (c.undo) undoStack = undoStack.filter((d) => d.key !== c.undo);
  else if (rev && !c.whole?.set?.name) undoStack.push({ key: c.key, rev, says: c.says });
  dequeue(c);
  outcomeHandlers.saved(c, items[0]?.entry);
}

/** storePosition keeps a moved to-do in its new position until the list's order is read again. */
function storePosition(edit: Edit): void {
  const e = storedEntry(edit.list, edit.id);
  if (e) setPosition(e, targetPosition(edit, storedEntries()));
}

/** targetPosition returns the position to which a "place" edit moves its to-do. */
function targetPosition(edit: Edit, all: Entry[]): number {
  const positions = all.filter((e) => e.list === edit.list && e.id !== edit.id).map(storedPosition).sort((a, b) => a - b);
  const { before, after, first } = edit.place!;
  const neighbour = storedEntry(edit.list, before ?? after ?? 0);
  if (first) return (positions[0] ?? 1) - 1;
  if (!neighbour) return (positions.at(-1) ?? 0) + 1;
  const at = storedPosition(neighbour);
  const other = before ? (positions.findLast((p) => p < at) ?? at - 2) : (positions.find((p) => p > at) ?? at + 2);
  return (at + other) / 2;
}

/** The positions of to-dos with a pending "place" edit, by key. */
const pendingPositions = computed(() => {
  const all = new Map<string, number>();
  for (const c of pending()) for (const edit of c.edits ?? []) if (edit.op === "place") all.set(keyOf(edit.list, edit.id), targetPosition(edit, storedEntries()));
  return all;
});

export const positionOf = (e: Entry) => pendingPositions().get(keyOf(e.list, e.id)) ?? storedPosition(e);

// The to-dos as the cluster has stored them, as far as this page has read them.

import { computed, signal } from "./view.ts";
import { Unreachable, ask, forgetSeen, get } from "./nodes.ts";
import type { Change } from "./stream.ts";
import type { Entry, Item, List, Preferences, Start } from "./types.ts";

const most = 20_000; // to-dos that are kept; beyond that lists are read when they are opened

export const keyOf = (list: string, id: number | string) => `${list}/${id}`;

const entries = new Map<string, Entry>();
const gone = new Map<string, number>(); // the rev at which a to-do was deleted: an answer that is older must not bring it back
const places = new Map<string, number>(); // where a to-do stands in the order of its list
const changed = signal(0);
let changes = 0;

/** The lists, by name. */
export const lists = signal<Map<string, List>>(new Map());
/** Lists that were deleted while this page was open. */
export const trashedLists = signal<ReadonlySet<string>>(new Set());
/** Whether all open to-dos have been read. */
export const complete = signal(false);
/** To-dos that somebody else has just added, by key. */
export const fresh = signal<Set<string>>(new Set());
/** The position in the stream of changes that the to-dos reflect. */
export let last = "";

const touch = () => changed.set(++changes);

/** stored returns all to-dos that are known. An effect that reads it runs again after each change. */
export const stored = computed(() => {
  changed();
  return [...entries.values()];
});

export const storedEntry = (list: string, id: number) => entries.get(keyOf(list, id));

/** placeOf orders the to-dos of a list. One that was just added is the last. */
export const placeOf = (e: Entry) => places.get(keyOf(e.list, e.id)) ?? 1e9 + (e.id || 1e9);

/** take stores a to-do, unless a newer state of it is known. */
export function take(e: Entry): void {
  const key = keyOf(e.list, e.id);
  if ((gone.get(key) ?? 0) >= e.rev || (entries.get(key)?.rev ?? 0) >= e.rev) return;
  entries.set(key, e);
  touch();
}

export function remove(list: string, id: number, rev: number): void {
  const key = keyOf(list, id);
  if ((entries.get(key)?.rev ?? 0) > rev) return;
  gone.set(key, rev);
  entries.delete(key);
  touch();
}

/** arrange stores the order of to-dos of a list. */
export function arrange(list: string, ids: number[], from = 0): void {
  ids.forEach((id, i) => places.set(keyOf(list, id), from + i));
  touch();
}

/** moveTo puts a to-do between two others until the order is read again. */
export function moveTo(e: Entry, place: number): void {
  places.set(keyOf(e.list, e.id), place);
  touch();
}

/** begin takes the rows that the document brought along. */
export function begin(start: Start): void {
  last = start.last ?? last;
  if (start.lists) lists.set(new Map(start.lists.map((l) => [l.name, l])));
  start.entries?.forEach(take);
  if (start.order) arrange(start.order, start.entries!.map((e) => e.id));
}

interface Page {
  rev: number;
  entries: Entry[];
  next?: string;
}

async function* pages(path: string, query: Record<string, string>): AsyncGenerator<Entry[]> {
  for (let cursor = ""; ; ) {
    const page: Page = await get(path, { limit: "1000", ...query, ...(cursor && { cursor }) });
    yield page.entries;
    if (!(cursor = page.next ?? "")) return;
  }
}

/** readAll reads all lists and open to-dos, in parts, so that the page stays quick. */
export async function readAll(): Promise<void> {
  await readLists();
  let count = 0;
  for await (const some of pages("/v1/entries", { done: "false" })) {
    some.forEach(take);
    if ((count += some.length) >= most) return;
    await new Promise((resolve) => setTimeout(resolve));
  }
  complete.set(true);
}

async function readLists(): Promise<void> {
  const all: List[] = [];
  for (let cursor = ""; ; ) {
    const page: { lists: List[]; next?: string } = await get("/v1/lists", { limit: "1000", ...(cursor && { cursor }) });
    all.push(...page.lists);
    if (!(cursor = page.next ?? "")) break;
  }
  lists.set(new Map(all.map((l) => [l.name, l])));
}

const newestRead = new Map<string, symbol>(); // by list; only this read knows the current order

/** readList reads a list in its order, with its done to-dos if asked. */
export async function readList(list: string, done = false): Promise<void> {
  const read = Symbol();
  newestRead.set(list, read);
  let from = 0;
  for await (const some of pages(`/v1/lists/${encodeURIComponent(list)}/entries`, { sort: "order", ...(!done && { done: "false" }) })) {
    some.forEach(take);
    if (newestRead.get(list) === read) arrange(list, some.map((e) => e.id), from);
    from += some.length;
  }
}

/** readDone reads what was done since a day. */
export async function readDone(since: string, tz: string): Promise<void> {
  for await (const some of pages("/v1/entries", { filter: `completed>=${since}`, tz })) some.forEach(take);
}

/** epoch changes when the lists are replaced by a backup. */
export const epoch = () => last.split(".")[0];

/** reload forgets everything and reads it again: after a restore, or when the page was away for too long. */
export async function reload(): Promise<void> {
  forgetSeen();
  const beginning = await ask("GET", "/v1/entries?limit=1&consistency=stale");
  entries.clear();
  gone.clear();
  places.clear();
  last = /\d+\.\d+/.exec(beginning.header("ETag"))?.[0] ?? "";
  await readAll();
  touch(); // also if there is no to-do now
}

/** reached says up to which event the to-dos are known. */
export const reached = (id: string) => void (last = id);

/** rename gives a list and its to-dos another name. */
function rename(from: string, to: string): void {
  for (const e of [...entries.values()]) {
    if (e.list !== from) continue;
    entries.delete(keyOf(from, e.id));
    entries.set(keyOf(to, e.id), { ...e, list: to });
    places.set(keyOf(to, e.id), placeOf(e));
  }
  lists.set(new Map([...lists().values()].map((l) => (l.name === from ? [to, { ...l, name: to }] : [l.name, l]))));
  touch();
}

/** applyToList takes what happened to a list itself. */
function applyToList({ op, list, from }: Item, rev: number): void {
  const was = new Set(trashedLists());
  if (op === "patch_list" && from) rename(from.list, list);
  else if (op === "delete_list" || op === "purge_list") {
    for (const e of entries.values()) if (e.list === list) remove(list, e.id, rev);
    was.add(list);
  } else if (op === "restore_list" || (op === "share" && !lists().has(list))) {
    for (const key of gone.keys()) if (key.startsWith(list + "/")) gone.delete(key);
    void readList(list).catch(() => {});
  }
  if (op !== "delete_list") was.delete(list);
  trashedLists.set(was);
}

const orderTimers = new Map<string, number>();

/** readOrderSoon reads the order of a list again. Events do not contain it. */
function readOrderSoon(list: string): void {
  newestRead.delete(list);
  clearTimeout(orderTimers.get(list));
  orderTimers.set(list, window.setTimeout(() => void readList(list).catch((error) => error instanceof Unreachable && readOrderSoon(list)), 300));
}

/** mayReorder reports whether a change may put a to-do at a place that the page does not know. */
function mayReorder({ op, entry }: Item): boolean {
  if (!entry || entry.done || op === "add") return false;
  const known = storedEntry(entry.list, entry.id);
  if (op === "place" || !known || known.done) return true;
  const content = (e: Entry) => JSON.stringify({ ...e, rev: 0, etag: "", updated: "", parent: undefined });
  return known.rev < entry.rev && content(known) === content(entry); // undoing a change of the order looks like this
}

/** apply takes a change of the stream. mine says whether this page added a to-do itself. */
export function apply(change: Change, mine: (uid?: string) => boolean): void {
  let listsChanged = false;
  for (const item of change.items) {
    if (mayReorder(item)) readOrderSoon(item.list);
    if (!item.id) {
      listsChanged = true;
      applyToList(item, change.rev);
    } else if (item.entry) arrive(item, mine);
    else remove(item.list, item.id, change.rev);
    if (item.from?.id && item.op === "move") remove(item.from.list, item.from.id, change.rev);
    if (item.id && !lists().has(item.list)) listsChanged = true;
  }
  if (listsChanged) void readLists().catch(() => {});
}

function arrive(item: Item, mine: (uid?: string) => boolean): void {
  const e = item.entry!;
  const key = keyOf(e.list, e.id);
  if (item.op === "add" && !entries.has(key) && !mine(e.uid) && Date.now() - Date.parse(e.created ?? "") < 60_000) {
    fresh.set(new Set(fresh()).add(key));
    setTimeout(() => fresh.set(new Set([...fresh()].filter((k) => k !== key))), 60_000);
  }
  take(e);
}

/** picture is what a browser keeps of the store for the next start. */
export interface Picture {
  complete?: boolean; // it has all open to-dos
  preferences?: Preferences;
  last: string;
  lists: List[];
  entries: Entry[];
  places: [string, number][];
}

export function picture(at: string): Picture {
  return { complete: complete(), last: at, lists: [...lists().values()], entries: [...entries.values()].filter((e) => !e.done).slice(0, most), places: [...places] };
}

/** isIntact reports whether a stored picture has the shape that this page writes. */
export function isIntact(p: Picture | undefined): boolean {
  const all = <T>(list: T[], fits: (item: T) => boolean) => Array.isArray(list) && list.every((item) => item && fits(item));
  return typeof p?.last === "string" && all(p.lists, (l) => typeof l.name === "string") && all(p.entries, (e) => typeof e.list === "string") && all(p.places, Array.isArray);
}

const mostMissed = 1000; // changes since the last visit; with more of them it is cheaper to read everything

/** continues reports whether the changes since a picture are all that the page needs beside it. They may miss some of a renamed list. */
export function continues(p: Picture): boolean {
  const [[epochNow, now], [epochThen, then]] = [last.split("."), p.last.split(".")];
  return Boolean(p.complete) && epochNow === epochThen && Number(now) - Number(then) < mostMissed && p.lists.map((l) => l.name).join("/") === [...lists().keys()].join("/");
}

/** continueWith takes the to-dos of a picture. The stream brings what changed since then. */
export function continueWith(p: Picture): void {
  restore({ ...p, last, lists: [...lists().values()] });
  complete.set(true);
}

export function restore(p: Picture): void {
  begin(p);
  for (const [key, place] of p.places) if (!places.has(key)) places.set(key, place); // an order that was just read is newer
  touch();
}

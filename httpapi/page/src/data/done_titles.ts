// The latest done to-dos of each list, kept in the browser so that suggestions work offline.
// They stay out of the store, because each change there costs time for every stored to-do.

import { latestFirst } from "../base/completion.ts";
import { difference } from "../base/groups.ts";
import { dbGet, dbPut } from "../base/storage.ts";
import type { Entry, List } from "../base/types.ts";
import { effect, scope, signal } from "../base/view.ts";
import { get } from "./client.ts";
import { historyId, isDeleted, keyOf, storedEntries, storedEntry, storedLists } from "./store.ts";
import { connected } from "./stream.ts";
import { type Earlier, hasDetails } from "./suggestions.ts";

const maxTitles = 500; // of one list
const maxAge = 86_400_000; // ms; until then, only the stream updates a list to which the user adds nothing
const saveDelay = 1000; // ms

interface Memory {
  epoch: string; // the historyId of the store
  rev: number; // of the list, when it was read
  at: number; // when it was read, in Unix ms
  done: Earlier[]; // the one done last comes first
}

/** The memories, by the id of the list. */
const memories = signal<ReadonlyMap<string, Memory>>(new Map());

const idOf = (list: List): string => list.id ?? list.name;

function memoryOf(list: List): Memory {
  const memory = memories().get(idOf(list));
  return memory?.epoch === historyId() ? memory : { epoch: historyId(), rev: 0, at: 0, done: [] };
}

/** doneBefore returns the remembered to-dos of a list that the store knows nothing about. */
export function doneBefore(name: string): Earlier[] {
  const list = storedLists().get(name);
  const done = list ? memoryOf(list).done : [];
  return done.filter(({ id }) => !storedEntry(name, id) && !isDeleted(name, id)).map((e) => ({ ...e, list: name }));
}

/** rememberedParents returns the ids of the remembered to-dos of a list that have subtasks. */
export function rememberedParents(name: string): number[] {
  const list = storedLists().get(name);
  return (list ? memoryOf(list).done : []).filter((e) => e.hasSubtasks).map((e) => e.id);
}

const fields = "id,rev,title,done,completed,section,date,parent,assignee,priority,notes,comment_count,attachment_count";

function brief(e: Earlier, hasSubtasks: boolean): Earlier {
  const { list, id, rev, title, done, completed, section, date, parent, assignee } = e;
  return {
    list,
    id,
    rev,
    title,
    done,
    completed,
    section,
    date,
    parent,
    assignee,
    hasSubtasks,
    hadDetails: hasDetails(e),
  };
}

let savedAs = "";
let merged: Entry[] = []; // the store at the last save

/** save adds the changes in the store to the memories, forgets lists that are gone, and writes the result if it differs. */
function save(justRead = ""): void {
  if (storedLists().size === 0) return;
  const { left, entered } = difference(merged, storedEntries());
  merged = storedEntries();
  const changed = new Set([...left, ...entered].map((e) => e.list)).add(justRead);
  for (const list of storedLists().values()) {
    const isNew = !memories().has(idOf(list)); // its to-dos may have arrived before it
    if (isNew || memoryOf(list).done.some(({ id }) => isDeleted(list.name, id))) changed.add(list.name);
  }
  const todos = merged.filter((e) => changed.has(e.list));
  const parents = new Set(todos.filter((e) => e.parent).map((e) => keyOf(e.list, e.parent ?? 0)));
  const stored = Map.groupBy(todos, (e) => e.done && e.list);
  const todoLists = [...storedLists().values()].filter((list) => !list.values);
  const all = todoLists.map((list): [string, Memory] => {
    if (!changed.has(list.name)) return [idOf(list), memoryOf(list)];
    const known = new Set(rememberedParents(list.name));
    const done = latestFirst([...(stored.get(list.name) ?? []), ...doneBefore(list.name)])
      .slice(0, maxTitles)
      .map((e) => brief(e, known.has(e.id) || parents.has(keyOf(list.name, e.id))));
    return [idOf(list), { ...memoryOf(list), done }];
  });
  const state = all.map(([id, { at, done }]) => [id, at, done.map((e) => `${e.id}.${e.rev}`)]).join();
  if (state === savedAs) return;
  savedAs = state;
  memories.set(new Map(all));
  void dbPut("picture", "done", memories());
}

async function read(list: List): Promise<void> {
  const path = `/v1/lists/${encodeURIComponent(list.name)}/entries`;
  const latest = async (filter: string, fields: string): Promise<Entry[]> =>
    (await get<{ entries: Entry[] }>(path, { filter, fields, sort: "-completed", limit: String(maxTitles) })).entries;
  const readIn = historyId();
  const [all, parents] = await Promise.all([latest("done", fields), latest("done & has:sub", "id")]);
  const ids = new Set(parents.map((e) => e.id));
  const done = all.map((e) => brief(e, ids.has(e.id)));
  memories.set(new Map(memories()).set(idOf(list), { epoch: readIn, rev: list.rev, at: Date.now(), done }));
  save(list.name);
}

let reading: Promise<unknown> | undefined; // one list is read at a time

/** refreshDoneTitles reads the done to-dos of a list if it has changed, unless they were read within some ms. */
export function refreshDoneTitles(name: string, within = 0): void {
  keepDoneTitles();
  const step = async (): Promise<void> => {
    const list = storedLists().get(name);
    if (!list || list.values || !connected() || list.may === "read") return;
    const { rev, at, done } = memoryOf(list);
    const hasAny = list.entries > list.open || done.length > 0;
    if (hasAny && rev !== list.rev && Math.abs(Date.now() - at) >= within) await read(list);
  };
  reading = reading?.then(step).catch(() => {});
}

/** keepDoneTitles loads the memories and keeps them current. Later calls do nothing. */
export function keepDoneTitles(): void {
  let timer = 0;
  const saveNow = (): void => {
    clearTimeout(timer);
    timer = 0;
    save();
  };
  const follow = (): void => {
    effect(() => {
      const wait = Math.max(saveDelay, storedEntries().length / 5); // a larger store takes longer to save
      timer ||= window.setTimeout(saveNow, wait);
    });
    effect(() => {
      if (connected()) for (const name of storedLists().keys()) refreshDoneTitles(name, maxAge);
    });
    document.addEventListener("visibilitychange", () => document.hidden && timer && saveNow());
  };
  reading ??= dbGet<unknown>("picture", "done").then((saved) => {
    if (saved instanceof Map) memories.set(saved);
    scope(follow);
  });
}

// Queues a blocked change again. It first looks for the change's to-dos, which may be gone, or have lost their ids in a restore.

import type { Entry, Problem } from "../base/types.ts";
import { isValue } from "../base/values.ts";
import { blockedChanges, dequeue, enqueue, predatesRestore } from "../data/changes.ts";
import { newKey, request } from "../data/client.ts";
import { dropped, setDropped } from "../data/dropped.ts";
import { getUpTo } from "../data/pages.ts";
import { problemText } from "../data/problems.ts";
import { type Change, type Edit, followed, keyOf, references, uidOf } from "../data/queue.ts";
import { holdsValues, putEntry, storedEntry, storedLists } from "../data/store.ts";
import { isTick } from "../data/ticks.ts";
import { valuesQuery } from "../ui/values_button.ts";
import { mayGetToDo } from "./value_rules.ts";

const words = TEXTS("details");

const maxTrash = 10_000; // deleted to-dos that are searched
const timeout = 10_000; // ms

/** seenAs returns the to-dos that an id of a change may mean. One that was added or moved meanwhile had another id. */
function seenAs({ saw = [] }: Change, list: string, id: number): Entry[] {
  const withId = saw.filter((e) => e.id === id);
  const inList = withId.filter((e) => e.list === list);
  return [inList, withId, saw].find((all) => all.length > 0) ?? [];
}

/** isMeant reports whether a change was made for a to-do, and not for an earlier one with its id. */
function isMeant(c: Change, list: string, id: number, e: Entry): boolean {
  const seen = seenAs(c, list, id);
  if (seen.length > 0) return seen.some(({ created, uid }) => (created ? created === e.created : uid && uid === e.uid));

  // Releases up to 0.11.0 save no to-dos with a change, but its description has the title.
  const edit = c.edits?.find((one) => one.list === list && one.id === id);
  if (edit?.uid) return edit.uid === e.uid;
  const hasTitle = c.says.includes(e.title) || edit?.old?.title === e.title;
  return hasTitle && Date.parse(e.created ?? "") <= Date.parse(c.at);
}

/** readEntry returns the to-do that has an id now, also if it was moved. It asks a node, because the store may be out of date. */
async function readEntry(list: string, id: number): Promise<Entry | undefined> {
  const { status, body } = await request("GET", `/v1/lists/${encodeURIComponent(list)}/entries/${id}`, { timeout });
  if (status === 200) return body as Entry;
  if (status === 404 || status === 410) return (body as Problem | undefined)?.current;
  throw body;
}

/** addresses returns the list and the id of each stored to-do that a change names. */
function addresses(c: Change): [list: string, id: number][] {
  const named = (c.edits ?? []).flatMap((edit) => references({ ...c, edits: [edit] }).map((id) => [edit.list, id]));
  return [[c.typed?.list, c.typed?.parent], ...named].filter(([, id]) => Number(id) > 0) as [string, number][];
}

/** findGone returns the keys of the to-dos of a change that the cluster has lost. */
async function findGone(c: Change): Promise<Set<string>> {
  const needsTrash = c.kind === "lost" || c.edits?.some(({ op }) => op === "restore");
  const query = valuesQuery(addresses(c).some(([list]) => holdsValues(list)));
  const trash = needsTrash ? (await getUpTo<"trash", Entry>(maxTrash, "trash", "/v1/trash", query)).trash : [];
  const checksIdentity = mayNameOthers(c);
  const gone = new Set<string>();
  for (const [list, id] of addresses(c)) {
    const e = trash.find((one) => one.list === list && one.id === id) ?? (await readEntry(list, id));
    if (!e || (checksIdentity && !isMeant(c, list, id, e))) gone.add(keyOf(list, id));
  }
  return gone;
}

/** mayNameOthers reports whether the ids of a change may belong to other to-dos by now. */
function mayNameOthers(c: Change): boolean {
  const isReplaced = ({ list, id, created }: Entry): boolean => (storedEntry(list, id)?.created ?? created) !== created;
  return c.kind === "backup" || predatesRestore(c) || Boolean(c.saw?.some(isReplaced));
}

/** seenEntry returns the to-do of an edit as the user saw it, if the change has it. */
const seenEntry = (c: Change, { list, id }: Edit): Entry | undefined => seenAs(c, list, id).find((e) => e.id === id);

/** asAdd returns an edit that adds a lost to-do anew, with the fields that a patch has set. A value keeps its key. */
function asAdd(c: Change, patch: Edit, as: number): Edit {
  const seen: Partial<Entry> = seenEntry(c, patch) ?? {};
  const { title = c.says, notes, date, time, tz, priority, tags, repeat, repeat_from, remind, start } = seen;
  const fields = { title, notes, date, time, tz, priority, tags, repeat, repeat_from, remind, start };
  const key = seen.uid === title ? seen.uid : undefined; // other lists may have it too, so it cannot name the edit's to-do
  const uid = newKey();
  const set = { ...fields, ...patch.set, parent: undefined, uid: key ?? uid };
  return { op: "add", list: patch.list, id: 0, uid: key ? undefined : uid, as, set };
}

/** addAnew adds the lost to-dos of some patches, and first asks unless the user has chosen that. An expired value stays gone. */
function addAnew(c: Change, patches: Edit[]): void {
  const common = { says: c.says, at: c.at, zone: c.zone };
  const question = { stuck: "lost", kind: "lost" } as const;
  const expired = patches.filter((edit) => seenEntry(c, edit)?.ttl);
  for (const edit of expired) enqueue({ ...common, ...question, edits: [edit], saw: c.saw });

  const lasting = patches.filter((edit) => !expired.includes(edit));
  const adds = lasting.map((edit, i) => asAdd(c, edit, -(c.n * 1000 + i))); // a change has up to 1,000 edits
  if (adds.length > 0) enqueue({ ...common, ...(c.kind !== "lost" && question), edits: adds });
}

/** withoutGone returns the edits whose to-dos are still there. It offers to put back those that have typed fields. */
function withoutGone(c: Change, all: Edit[], gone: Set<string>): Edit[] {
  const isGone = (list: string, id = 0): boolean => gone.has(keyOf(list, id));
  const lacksEntry = ({ op, list, id, set, place }: Edit): boolean =>
    isGone(list, id) || isGone(list, place?.before ?? place?.after) || (op !== "add" && isGone(list, set?.parent));
  const lost = all.filter(lacksEntry);
  const canBeAdded = (edit: Edit): boolean => !seenEntry(c, edit)?.bytes; // the page never had the bytes of such a value
  const patches = lost
    .filter(({ op, list, id, set }) => op === "patch" && !isTick(set) && isGone(list, id))
    .filter(canBeAdded);
  addAnew(c, patches);
  if (lost.length > patches.length) setDropped([...dropped(), `${c.says} · ${words.goneEntry}`]);

  const atTopLevel = (edit: Edit): Edit => ({ ...edit, set: { ...edit.set, parent: undefined } });
  return all.filter((edit) => !lacksEntry(edit)).map((e) => (isGone(e.list, e.set?.parent) ? atTopLevel(e) : e));
}

/** restoresFor returns the edits that take the to-dos of some edits out of the trash. */
function restoresFor(edits: Edit[]): Edit[] {
  const byEntry = new Map(edits.filter(({ op }) => op !== "add").map((edit) => [keyOf(edit.list, edit.id), edit]));
  return [...byEntry.values()].map(({ list, id }) => ({ op: "restore", list, id }));
}

/** queueAgain queues a change, overwriting remote changes. gone has the keys of its lost to-dos. */
function queueAgain(c: Change, gone: Set<string>): void {
  const { says, at, zone, scope, whole, saw, typed } = c;
  const common = { says, at, zone, scope, whole, saw };
  if (typed) {
    const isOrphan = gone.has(keyOf(typed.list, typed.parent ?? 0));
    const refusal = isOrphan && { stuck: problemText({ reason: "no_parent" }), refusedParent: true };
    enqueue({ ...common, typed, n: c.n, uid: uidOf(c), ...refusal });
  } else if (c.edits) {
    const forced = c.edits.map((e) => (c.kind || e.occurrence === undefined ? { ...e, old: undefined } : e));
    const edits = withoutGone(c, forced, gone);
    if (edits.length > 0) enqueue({ ...common, edits: c.kind === "lost" ? [...restoresFor(edits), ...edits] : edits });
  } else enqueue(common);
}

/** withoutRefusedParent moves a typed subtask to the top level, if its parent was the reason for the refusal. */
function withoutRefusedParent(c: Change): Change {
  return c.typed && c.refusedParent ? { ...c, typed: { ...c.typed, parent: undefined } } : c;
}

/** wouldReplaceBytes reports whether the text of a clash is for a value that has become binary or large. Its prompt then says so. */
async function wouldReplaceBytes({ kind, edits: [edit] = [] }: Change): Promise<boolean> {
  if (kind !== "clash" || edit?.set?.notes === undefined) return false;
  const known = storedEntry(edit.list, edit.id);
  if (known && !isValue(known)) return false;

  const current = await readEntry(edit.list, edit.id);
  if (current) putEntry(current);
  return Boolean(current?.bytes);
}

/** retry queues a blocked change again, unless it is no longer blocked by then. It throws as get does. */
export async function retry(blocked: Change): Promise<void> {
  const c = withoutRefusedParent(followed(blocked, storedLists()));
  if (await wouldReplaceBytes(c)) return;
  const gone = c.kind === "lost" || mayNameOthers(c) ? await findGone(c) : new Set<string>();
  const isAddedAnew = (edit: Edit): boolean =>
    edit.op === "add" || (c.kind === "lost" && gone.has(keyOf(edit.list, edit.id)));
  const toValues = c.edits?.find((edit) => holdsValues(edit.list) && isAddedAnew(edit));
  if (toValues && !(await mayGetToDo(toValues.list))) return; // the node takes whatever is added for a to-do
  if (!blockedChanges().includes(blocked)) return;
  queueAgain(c, gone);
  dequeue(blocked); // last, so that closing the page in between loses nothing
}

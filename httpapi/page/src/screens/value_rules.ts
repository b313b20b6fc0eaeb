// What the node does with values, so that the page offers nothing that it would refuse, and asks before values reach phones.

import type { Entry, List } from "../base/types.ts";
import { isValue } from "../base/values.ts";
import { get } from "../data/client.ts";
import { subtasksOf } from "../data/listed.ts";
import { holdsValues, lists } from "../data/store.ts";
import { ask } from "../ui/ask.ts";
import { listTitle } from "../ui/list_names.ts";
import { commentCount } from "../ui/row_texts.ts";
import { toast } from "../ui/toast.ts";

const words = TEXTS("values");

/** isPlainValue reports whether an entry is a value with none of a to-do's fields or comments. */
export function isPlainValue(e: Entry): boolean {
  const isPlanned = e.date || e.start || e.priority || e.remind?.length || e.assignee;
  return isValue(e) && !isPlanned && !e.parent && commentCount(e) === 0;
}

/** staysValue reports whether an entry refuses a to-do's fields, comments and subtasks. */
export const staysValue = (e: Entry): boolean => (holdsValues(e.list) || Boolean(e.ttl)) && isPlainValue(e);

/** areToDos reports whether all of some entries take a to-do's fields. If not, it says so. */
export function areToDos(entries: Entry[]): boolean {
  const value = entries.find(staysValue);
  if (value) toast(words.staysValue(value.title));
  return !value;
}

/** askToReveal asks whether a to-do may make a list of values an ordinary one, whose values reach phones. */
export const askToReveal = (count: number): Promise<boolean> =>
  ask(words.reveal, words.revealHelp(count), TEXTS("wholeList").unmarkValues);

/** mayGetToDo resolves to true if a list hides no values, or if the user agrees to reveal them. */
export async function mayGetToDo(name: string): Promise<boolean> {
  // The page follows a list of values only while it is open, so its count may be out of date.
  const list = await get<List>(`/v1/lists/${encodeURIComponent(name)}`).catch(() => lists().get(name));
  const hidesValues = list?.values && !list.only_locks && list.entries > 0;
  return !hidesValues || askToReveal(list.entries);
}

/** bringInto calls act, which moves or restores an entry into a list. It asks first if that reveals values. */
export function bringInto(list: string, e: Entry, act: () => void, subtasks = subtasksOf(e)): void {
  const isToDo = !isPlainValue(e) || subtasks.length > 0;
  if (isToDo && holdsValues(list)) void mayGetToDo(list).then((agreed) => agreed && act());
  else act();
}

/** askToRenameList asks before a list of values gets another name, because programs reach it by its name. */
export const askToRenameList = (list: string): Promise<boolean> =>
  ask(words.renameList, words.renameListHelp(listTitle(list)), TEXTS("details").rename);

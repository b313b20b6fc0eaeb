// Puts a deleted list back, under another name if its own is taken.

import { t } from "../base/messages.ts";
import { editList } from "../data/changes.ts";
import type { ListEdit } from "../data/queue.ts";
import { findList } from "../ui/list_dialog.ts";
import { promptText } from "../ui/prompt.ts";
import { nameAndTitle, nameProblem } from "./list_sheet.ts";

const text = TEXTS("trash");

/** A Restore names a deleted list, and the name that it is to get. */
type Restore = Pick<ListEdit, "list" | "as" | "title">;

const withoutOwner = (list: string): string => list.replace(/.*\//, "");
const ownerPrefix = (list: string): string => list.slice(0, list.indexOf("/") + 1);

/** putBack queues the restore of the newest deleted list of a name. */
export function putBack({ list, as, title }: Restore): void {
  editList({ op: "restore", list, as, title }, t.wasPutBack(title ?? as ?? withoutOwner(list)));
}

/** proposedName returns "NAME 2", or a higher number if that is in use or was just refused. */
function proposedName({ list, as = "" }: Restore): string {
  const name = withoutOwner(list);
  const refusedNumber = as.startsWith(`${name} `) ? Number(as.slice(name.length)) : 0;
  let number = (refusedNumber || 1) + 1;
  while (findList(`${list} ${number}`)) number++;
  return `${name} ${number}`;
}

/** askForName asks for another name, because the one of a restore is taken. It then puts the list back. */
export function askForName(taken: Restore): void {
  const nameOf = (typed: string): string => nameAndTitle(typed.trim()).name;
  promptText(t.putBack, proposedName(taken), (typed) => putBack({ ...taken, as: nameOf(typed) }), {
    note: text.nameTaken(taken.as ?? withoutOwner(taken.list)),
    problemOf: (typed) => nameProblem(nameOf(typed) && ownerPrefix(taken.list) + nameOf(typed)),
  });
}

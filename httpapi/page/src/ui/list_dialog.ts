// Finds a list by its name, and loads the sheet that creates or edits one.

import { lists } from "../data/store.ts";
import { listTitle } from "./list_names.ts";
import { toast } from "./toast.ts";

/** findList returns the list with a name or title. Case counts only between lists that differ in nothing else. */
export function findList(text: string): string | undefined {
  const find = (same: (name: string) => boolean): string | undefined =>
    [...lists().keys()].find((list) => (!list.includes("/") && same(listTitle(list))) || same(list));
  return find((name) => name === text) ?? find((name) => name.toLowerCase() === text.normalize().toLowerCase());
}

/** listDialog opens the sheet for a list, or for a new list. */
export function listDialog(list?: string): void {
  import("../screens/list_sheet.ts").then((m) => m.listSheet(list), toast);
}

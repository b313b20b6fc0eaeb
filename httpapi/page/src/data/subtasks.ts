// The done subtasks, which the page reads only for the counts on their parents.

import type { Entry } from "../base/types.ts";
import { getUpTo } from "./pages.ts";
import { putEntry, withDoneSubtasks } from "./store.ts";

const maxDone = 2000; // subtasks of a list

/** needDoneSubtasks reads the done subtasks of a list once, when a node answers. The stream brings later changes. */
export function needDoneSubtasks(list: string): void {
  if (withDoneSubtasks.has(list)) return;
  withDoneSubtasks.add(list);
  const path = `/v1/lists/${encodeURIComponent(list)}/entries`;
  getUpTo<"entries", Entry>(maxDone, "entries", path, { filter: "done & has:parent" }, { timeout: 0 }).then(
    (page) => page.entries.forEach(putEntry),
    () => {},
  );
}

// Finds the to-do that the details show, and follows it when somebody else moves it to another list.

import type { Entry, Problem } from "../base/types.ts";
import { computed, effect, signal, stable, untrack } from "../base/view.ts";
import { findEntry, rowKey } from "../data/changes.ts";
import { get } from "../data/client.ts";
import { findMoved } from "../data/moved.ts";
import { onRefresh } from "../data/refresh.ts";
import { route } from "../data/route.ts";
import { hasGap, historyId, putEntry, storedEntry, whenChecked } from "../data/store.ts";
import { carryPlace } from "../ui/place.ts";

export interface Address {
  list: string;
  id: number;
}

export interface OpenEntry {
  known(): Entry | undefined;
  isMissing(): boolean; // the node does not have it either
  address(): Address;
}

/** movedByOthers returns a to-do that has just vanished from the details, if it is in another list now. */
function movedByOthers(left: Entry): Entry | undefined {
  const isOwnChange = left.id < 0 || storedEntry(left.list, left.id) !== undefined; // the change still waits
  const isListRenamed = untrack(route).open?.list !== left.list;
  return isOwnChange || isListRenamed ? undefined : findMoved(left);
}

/** watchEntry returns the to-do at an address, and reads it if the page lacks it. onMove gets each new address. */
export function watchEntry(first: Address, onMove: (to: Address) => void): OpenEntry {
  const address = signal(first);
  const isMissing = signal(false);

  // After a restore or a rollback, another to-do may have the id.
  let opened: { created?: string; history: string } | undefined;
  const isOther = (e: Entry): boolean =>
    Boolean(opened?.created) && opened?.created !== e.created && opened?.history !== historyId();

  let previous: Entry | undefined;
  const known = computed(() => {
    const found = findEntry(address().list, address().id) ?? (previous && movedByOthers(previous));
    previous = found && isOther(found) ? undefined : found;
    if (previous) opened = { created: previous.created, history: historyId() };
    return previous;
  });

  let shown: Entry | undefined;
  let shownList = first.list;
  effect(() => {
    const [e, before] = [known(), shown];
    shown = e;
    if (!e || e.list === shownList) return;
    shownList = e.list;
    address.set(e);
    untrack(() => onMove(e));
    if (before) queueMicrotask(() => carryPlace(rowKey(before), rowKey(e))); // its row has left by then
  });

  const onRefusal = (problem?: Problem): void => {
    const moved = problem?.code === "moved" && problem.current;
    isMissing.set(!moved);
    if (!moved) return;
    putEntry(moved);
    address.set(moved);
  };
  const read = (): Promise<void> =>
    whenChecked() // drafts are kept by the id of the list
      .then(() => get<Entry>(`/v1/lists/${encodeURIComponent(address().list)}/entries/${address().id}`))
      .then(putEntry, onRefusal);
  if (!known()) void read();
  onRefresh(() => known() || read());
  const mayBeLeftOut = stable(() => !known() && hasGap(address().list)); // a reload drops the to-dos above the limit
  effect(() => mayBeLeftOut() && read());
  return { known, isMissing, address };
}

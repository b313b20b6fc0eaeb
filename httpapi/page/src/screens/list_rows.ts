// The rows of one list, in each of its views.

import type { Entry, List } from "../base/types.ts";
import { computed, effect, signal, stable, untrack } from "../base/view.ts";
import { pending } from "../data/changes.ts";
import { get } from "../data/client.ts";
import { doneRows, heldTest, withDoneRow, withHold } from "../data/holds.ts";
import { byTime, inList, inOrder, openIn, todosInPlace } from "../data/listed.ts";
import { onRefresh } from "../data/refresh.ts";
import { hasGap, lastRemoval, lists } from "../data/store.ts";
import { needDoneSubtasks } from "../data/subtasks.ts";
import { countIn } from "../ui/list_links.ts";
import type { RowItem } from "../ui/row.ts";

/** tree orders to-dos so that each is followed by its subtasks. */
function tree(all: Entry[]): RowItem[] {
  const ids = new Set(all.map((e) => e.id));
  const children = Map.groupBy(inOrder(all), (e) =>
    e.parent && ids.has(e.parent) && e.parent !== e.id ? e.parent : 0,
  );
  const out: RowItem[] = [];
  const walk = (parent: number, depth: number): void => {
    for (const e of children.get(parent) ?? []) {
      out.push({ e, depth });
      if (e.id && depth < 5) walk(e.id, depth + 1);
    }
  };
  walk(0, 0);
  return out;
}

/** countStoredDone returns how many done to-dos the node has. The page asks when the list opens and, if there are
 * any, after each tick or deletion. */
function countStoredDone(list: string, open: () => number): () => number {
  const doneIn = ({ entries = 0, open = 0 }: Partial<List> = {}): number => entries - open;
  const count = signal(0);
  const state = (): string => `${open()} ${lastRemoval()}`;
  let before = "";
  let reads = 0; // only the latest counts
  const listed = stable(() => doneIn(lists().get(list))); // as of the last read of all lists
  effect(() => count.set(listed()));
  const load = (): void => {
    const read = ++reads;
    get<List>(`/v1/lists/${encodeURIComponent(list)}`).then(
      (now) => read === reads && count.set(doneIn(now)),
      () => {},
    );
  };
  effect(() => {
    if (pending().length > 0 || state() === before) return;
    before = state();
    if (reads === 0 || untrack(count) > 0) load();
  });
  onRefresh(load);
  return count;
}

export interface ListRows {
  shown(): RowItem[];
  done(): RowItem[]; // newest first
  counts(): { open: number; done: number; deletable: number }; // past dates of repeats are done, but not deletable
}

/** listRows returns the rows of a list in the view list, board, day or done. A board has no cards for subtasks. */
export function listRows(list: string, by: string): ListRows {
  if (by === "board") needDoneSubtasks(list);
  const completed = computed(() => withDoneRow(inList(list)));
  const doneToDos = todosInPlace(() => doneRows(completed()));
  const done = computed(() => doneToDos().map((e) => ({ e })));
  const listed = todosInPlace(() => {
    const isHeld = heldTest();
    return inList(list).filter((e) => !e.done || isHeld(e));
  });
  const shown = computed((): RowItem[] => {
    if (by === "done") return done();
    const open = listed();
    if (by === "day") return byTime(open.map(withHold)).map((e) => ({ e }));
    return by === "board" ? tree(open).filter(({ depth }) => !depth) : tree(open);
  });
  const open = (): number => openIn(list).length;
  const storedDone = countStoredDone(list, open);
  const counts = computed(() => {
    const occurrences = completed().filter((e) => !e.done).length;
    const deletable = Math.max(completed().length - occurrences, storedDone());
    return { open: hasGap(list) ? countIn(list) : open(), done: deletable + occurrences, deletable };
  });
  return { shown, done, counts };
}

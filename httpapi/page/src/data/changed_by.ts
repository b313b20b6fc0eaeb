// Who made the other change of a conflict. Only the history of the to-do says that.

import { type Signal, signal } from "../base/view.ts";
import { get } from "./client.ts";
import type { Change } from "./queue.ts";
import { storedEntry } from "./store.ts";

type History = { by?: string; fields?: Record<string, unknown> }[]; // newest first

const histories = new WeakMap<Change, { rev?: number; changes: Signal<History> }>();

/** changedBy returns who last changed a field of the to-do of a conflict. It is "" until that is known, and without accounts. */
export function changedBy(c: Change, field: string): string {
  const { list, id } = c.edits?.[0] ?? { list: "", id: 0 };
  const rev = storedEntry(list, id)?.rev;
  let known = histories.get(c);
  if (!known || known.rev !== rev) {
    const changes = signal<History>([]);
    known = { rev, changes };
    histories.set(c, known);
    get<{ changes: History }>(`/v1/lists/${encodeURIComponent(list)}/entries/${id}/history`, {}, { timeout: 0 }).then(
      (page) => changes.set(page.changes),
      () => {},
    );
  }
  const names = field === "date" || field === "time" ? ["date", "time"] : [field];
  return known.changes().find(({ fields = {} }) => names.some((name) => name in fields))?.by ?? "";
}

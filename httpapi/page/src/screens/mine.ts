// The Mine screen: the open to-dos that are assigned to the user.

import { due, today } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { computed } from "../base/view.ts";
import { assignedTo, beforeTick, byTime } from "../data/listed.ts";
import { assigneeOf } from "../data/people.ts";
import { signedInAs } from "../data/session.ts";
import { lacksPlanned } from "../data/store.ts";
import { lacksCopy } from "../data/sync.ts";
import { unlessOffline } from "../ui/offline_strip.ts";
import type { RowItem } from "../ui/row.ts";
import { emptyState, type ScreenSpec, scroller, section } from "../ui/screen.ts";

const text = TEXTS("mine");

export const mineTitle: string = text.title;

const mine = computed(() => assignedTo(signedInAs()).filter((e) => assigneeOf(beforeTick(e))));

/** countMine returns the number of the user's open to-dos. */
export const countMine = (): number => mine().filter((e) => !e.done).length;

function groupOf(e: Entry): number {
  const { day } = due(e);
  return !day ? 3 : day < today() ? 0 : day === today() ? 1 : 2;
}

export function mineScreen(): ScreenSpec {
  const rows = scroller();
  const groups = computed(() => Map.groupBy(mine(), groupOf));
  const sections = [t.Overdue, t.Today, t.Upcoming, text.noDate].map((title, i) => {
    const own = (): Entry[] => groups().get(i) ?? [];
    const items = (): RowItem[] => byTime(own()).map((e) => ({ e, withList: true, byTime: i === 1 }));
    return section(rows, title, { items, count: () => own().length });
  });
  const nothing = emptyState(
    () => mine().length > 0 || lacksPlanned() || lacksCopy(),
    () => unlessOffline(text.nothing),
  );
  rows.append(...sections, nothing);
  return {
    title: () => mineTitle,
    note: () => t.toDo(countMine()),
    back: "/lists",
    rows,
    lacksRows: lacksPlanned,
    order: () => byTime(mine()),
  };
}

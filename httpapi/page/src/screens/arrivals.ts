// Says "Ann added Nappies" when a to-do joins the open list outside the view.

import "./arrivals.css";
import { t } from "../base/messages.ts";
import type { Entry, Item } from "../base/types.ts";
import { computed, effect, h, signal, stable } from "../base/view.ts";
import { isOwnUid, rowKey } from "../data/changes.ts";
import { displayName } from "../data/names.ts";
import { route } from "../data/route.ts";
import { signedInAs } from "../data/session.ts";
import { hasAllOf, listHandlers, storedEntry } from "../data/store.ts";
import { screenEntries } from "../ui/actions.ts";
import { focusRow } from "../ui/row.ts";

const words = TEXTS("arrivals");

const showTime = 15_000; // ms

/** Who added each of the announced to-dos, by row key. It is "" without accounts. */
const arrived = signal<ReadonlyMap<string, string>>(new Map());
let timer = 0;

/** Who reopened each to-do whose position is not read yet, by row key. Until then its row may be in the wrong place. */
const unplaced = new Map<string, string>();

const openList = (): string => (route().view === "list" ? route().list : "");

function isInView(key: string): boolean {
  const row = document.querySelector(`li.row[data-key="${CSS.escape(key)}"]`);
  const [box, view] = [row?.getBoundingClientRect(), row?.closest(".rows")?.getBoundingClientRect()];
  if (!box || !view) return false;
  const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
  return x > view.left && x < view.right && y > view.top && y < view.bottom;
}

/** note looks at a change before the store has it. A suggestion adds an item by reopening it, so that counts too. */
function note({ op, entry }: Item, by = ""): void {
  if (!entry || entry.done || entry.list !== openList()) return;
  const known = storedEntry(entry.list, entry.id);
  const isNew = known ? known.done && known.rev < entry.rev : op === "add" || hasAllOf(entry.list);
  const isTheirs = signedInAs() ? by !== "" && by !== signedInAs() : op === "add" && !isOwnUid(entry.uid);
  if (!isNew || !isTheirs) return;
  if (op === "add") announceUnlessInView(rowKey(entry), by);
  else unplaced.set(rowKey(entry), by);
}

function noteOrder(list: string): void {
  if (list !== openList()) return;
  for (const [key, by] of unplaced) announceUnlessInView(key, by);
  unplaced.clear();
}

function announceUnlessInView(key: string, by: string): void {
  requestAnimationFrame(() => {
    if (isInView(key)) return;
    arrived.set(new Map(arrived()).set(key, by));
    clearTimeout(timer);
    timer = window.setTimeout(() => arrived.set(new Map()), showTime);
  });
}

function sentence(all: Entry[]): string {
  const people = new Set(all.map((e) => arrived().get(rowKey(e))));
  const [by] = people;
  const [{ title }, n] = [all[0], all.length];
  if (!by || people.size > 1) return n > 1 ? t.addedMany(n) : t.added(title);
  return n > 1 ? words.addedMany({ by: displayName(by), n }) : words.added({ by: displayName(by), title });
}

/** announceArrivals adds a line of its own to the toasts. So it neither replaces an Undo nor goes with the next tick. */
export function announceArrivals(toasts: Element): void {
  const shown = computed(() =>
    arrived().size > 0 ? screenEntries()().filter((e) => !e.done && arrived().has(rowKey(e))) : [],
  );
  const onclick = (): void => {
    const [first] = shown();
    arrived.set(new Map());
    if (first) focusRow(first);
  };
  const text = h("span", {}, () => (shown().length > 0 ? sentence(shown()) : ""));
  const line = h("div", { class: "toast on", onclick }, text, h("button", {}, words.show));
  const status = h("div", { class: "arrivals", role: "status" });
  const isOn = stable(() => shown().length > 0);
  effect(() => status.replaceChildren(...(isOn() ? [line] : [])));
  const list = stable(openList);
  effect(() => {
    list();
    unplaced.clear();
    arrived.set(new Map());
  });
  toasts.append(status);
  listHandlers.changing = note;
  listHandlers.ordered = noteOrder;
}

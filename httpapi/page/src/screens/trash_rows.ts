// The rows of the trash.

import { instantText } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import type { List } from "../base/types.ts";
import { type Child, computed, h, type Row } from "../base/view.ts";
import { pending } from "../data/changes.ts";
import { overlayEntries } from "../data/overlay.ts";
import { inEffect } from "../data/queue.ts";
import { hasGap, lists, storedEntries } from "../data/store.ts";
import { listDot } from "../ui/list_names.ts";
import { askForName, putBack } from "./put_back.ts";
import { eachRemovable } from "./removable_rows.ts";

const text = TEXTS("trash");

/** goneRow returns the row of a deleted to-do or list. It has a button in place of a box. */
export function goneRow(title: string, deleted: string, button: HTMLElement, ...facts: Child[]): HTMLElement {
  const time = h("time", {}, () => instantText(deleted));
  const meta = h("div", { class: "meta" }, time, ...facts);
  const content = h("div", { class: "content" }, h("span", { dir: "auto" }, title), meta);
  return h("li", { class: "row gone" }, content, button);
}

const rowKey = (l: List): string => `${l.name} ${l.rev} ${l.deleted}`;

/** isComingBack reports whether a restore of a name waits, and no later deletion of it. */
function isComingBack(name: string): boolean {
  const ops = pending().flatMap(({ whole }) => (whole?.list === name ? whole.op : []));
  return ops.lastIndexOf("restore") > ops.lastIndexOf("delete");
}

/** sizeOf returns how many to-dos a deleted list has. While its deletion waits, the node's count lacks the latest changes. */
function sizeOf(l: List): number {
  const changes = inEffect(pending());
  const deletion = changes.findIndex(
    ({ whole, at }) => whole?.op === "delete" && whole.list === l.name && at === l.deleted,
  );
  if (deletion < 0) return l.entries;

  const { entries } = overlayEntries(storedEntries(), changes.slice(0, deletion));
  const loaded = storedEntries().filter((e) => e.list === l.name);
  const loadedDone = loaded.filter((e) => e.done).length;
  const missing = hasGap(l.name) ? l.entries - loaded.length : l.entries - l.open - loadedDone;
  return entries.filter((e) => e.list === l.name).length + Math.max(0, missing);
}

function listRow(l: List, hasNewer: () => boolean): Row<List> {
  const onclick = (): void => {
    const restore = { list: l.name, title: l.title };
    if (lists().has(l.name)) askForName(restore);
    else putBack(restore);
  };
  const button = h("button", { disabled: () => hasNewer() || isComingBack(l.name), onclick }, t.putBack);
  const dot = listDot(() => l.name);
  const size = h("span", {}, dot, t.listWith(sizeOf(l)));
  const hint = h("span", { hidden: () => !hasNewer() }, text.newerFirst);
  return { node: goneRow(l.title ?? l.name, l.deleted ?? "", button, size, hint), update(): void {} };
}

/** deletedListRows shows deleted lists by time. Of those with one name, only the first in deleted can be put back. */
export function deletedListRows(deleted: () => List[]): HTMLElement {
  const newest = computed(
    () =>
      new Map(
        deleted()
          .toReversed()
          .map((l) => [l.name, rowKey(l)]),
      ),
  );
  const byTime = (): List[] => deleted().toSorted((a, b) => Date.parse(b.deleted ?? "") - Date.parse(a.deleted ?? ""));
  const rows = h("ul", { class: "list" });
  const hasNewer = (l: List): boolean => newest().has(l.name) && newest().get(l.name) !== rowKey(l);
  eachRemovable(rows, byTime, rowKey, (l) => listRow(l, () => hasNewer(l)));
  return rows;
}

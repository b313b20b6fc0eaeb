// The trash screen: lists and to-dos that were deleted, newest first.

import { computed, effect, h, signal } from "../base/view.ts";
import { returnToPlace } from "../data/former_place.ts";
import { getUpTo } from "../data/pages.ts";
import { editEntries, entries, pendingDeletions } from "../data/changes.ts";
import { onRefresh } from "../data/refresh.ts";
import { withDescendants } from "../data/undone.ts";
import { isOffline, unlessOffline } from "../ui/offline_strip.ts";
import { listDot, listTitle } from "../ui/row.ts";
import { commentCount } from "../ui/row_texts.ts";
import { type ScreenSpec, emptyState, scroller } from "../ui/screen.ts";
import { keyOf, lists, mayWrite, pendingListDeletions, storedEntries } from "../data/store.ts";
import { toast } from "../ui/toast.ts";
import { deletedListRows, goneRow } from "./trash_rows.ts";
import { bringInto } from "./value_rules.ts";
import { valuesButton, valuesQuery } from "../ui/values_button.ts";
import "./trash.css";
import { t } from "../base/messages.ts";
import type { Entry, List } from "../base/types.ts";
import { eachRemovable } from "./removable_rows.ts";

interface Trashed extends Entry {
  deleted: string;
  with?: number; // set on a subtask that is restored together with its parent
}

const text = TEXTS("trash");

const rowsAtOnce = 1000;

export function screen(): ScreenSpec {
  const rows = scroller();
  const trash = signal<Trashed[] | undefined>(undefined);
  const list = h("ul", { class: "list" });
  const deleted = signal<List[]>([]);
  const days = signal(0); // until a node has answered
  const hasOlder = signal(false);
  const withValues = signal(false);
  let subtasks: Trashed[] = []; // they have no rows
  let wantedRows = rowsAtOnce;
  let [loads, shownLoad] = [0, 0];
  let shownRowsLoad = 0;
  const load = async () => {
    const number = ++loads;
    const page = await getUpTo<"lists", List>(1000, "lists", "/v1/lists", { deleted: "true" }).catch(() => undefined);
    if (!page || number < shownLoad) return; // a later load has overtaken this one
    shownLoad = number;
    deleted.set(page.lists); // the node puts the newest of a name first
    const all = await getUpTo<"trash", Trashed>(wantedRows, "trash", "/v1/trash", valuesQuery(withValues())).catch(() => undefined);
    if (!all || number < shownRowsLoad) return;
    shownRowsLoad = number;
    days.set((all as { keep_days?: number }).keep_days ?? days());
    subtasks = all.trash.filter((e) => e.with);
    trash.set(all.trash.filter((e) => !e.with));
    hasOlder.set(Boolean(all.next));
  };
  const loadOlder = (): void => {
    wantedRows += rowsAtOnce;
    void load();
  };
  let timer = 0;
  effect(() => {
    storedEntries();
    lists();
    withValues();
    clearTimeout(timer);
    timer = window.setTimeout(load, 50);
  });
  onRefresh(load);
  const shown = computed((): Trashed[] => {
    const elsewhere = new Set([...pendingDeletions(), ...entries()].map((e) => keyOf(e.list, e.id)));
    return [...pendingDeletions(), ...(trash() ?? []).filter((e) => !elsewhere.has(keyOf(e.list, e.id)))];
  });
  const putBack = (e: Trashed): void => {
    const isWaiting = pendingDeletions().some((other) => other.list === e.list && other.id === e.id);
    const before = isWaiting ? undefined : withDescendants([e], subtasks).map(({ deleted, with: _, ...todo }) => todo);
    if (!isWaiting) returnToPlace(e);
    editEntries([[e, { op: "restore" }]], t.wasPutBack(e.title), undefined, { before });
  };
  const askAndPutBack = (e: Trashed): void =>
    bringInto(e.list, e, () => putBack(e), subtasks.filter((sub) => sub.list === e.list && sub.parent === e.id));
  const shownRows = eachRemovable(list, shown, (e) => keyOf(e.list, e.id), (e) => {
    let latest = e;
    const restoreButton = h("button", { disabled: () => !mayWrite(e.list), onclick: () => askAndPutBack(latest) }, t.putBack);
    const node = goneRow(e.title, e.deleted, restoreButton, h("span", {}, listDot(() => e.list), h("bdi", {}, listTitle(e.list))), commentCount(e) > 0 && h("span", {}, t.comments(commentCount(e))));
    return { node, update: (now: Trashed) => void (latest = now) };
  });
  const empty = () => import("./empty_trash.ts").then((m) => m.emptyTrash(load, withValues())).catch((error) => toast(String(error)));
  rows.append(h("p", { class: "more trash-tools", hidden: () => deleted().length === 0 && !trash()?.length }, h("button", { class: "link", onclick: empty }, text.empty)));
  const shownLists = (): List[] => [...pendingListDeletions(), ...deleted()];
  rows.append(deletedListRows(shownLists), list, emptyState(() => shownLists().length > 0 || !trash() || shownRows().length > 0 || hasOlder(), () => unlessOffline(text.none)));
  const older = h("button", { class: "link", onclick: loadOlder }, text.older);
  rows.append(h("p", { class: "trash-older", hidden: () => !hasOlder() || isOffline() }, older));
  rows.append(valuesButton(withValues, trash));
  const hasAll = (): boolean => trash() !== undefined && !hasOlder();
  rows.append(emptyState(() => hasAll() || !isOffline(), () => text.offline));
  return { title: () => t.Trash, note: () => (days() ? text.kept(days()) : ""), back: "/lists", rows, order: () => [] };
}

// Multiple selection by mouse or touch, and its action bar.

import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { computed, effect, h, icon } from "../base/view.ts";
import { rowKey } from "../data/changes.ts";
import { route } from "../data/route.ts";
import { holdsValues, lists, mayWrite } from "../data/store.ts";
import {
  actionTargets,
  deleteEntries,
  endSelection,
  focusedKey,
  isOrdered,
  isSelecting,
  screenEntries,
  selectedKeys,
  toggleDone,
} from "../ui/actions.ts";
import { returnToDetails } from "../ui/current.ts";
import { selectableKeys } from "../ui/row.ts";
import { isShared } from "../ui/sharing.ts";
import { toast } from "../ui/toast.ts";
import "./selection.css";

const words = TEXTS("selectionBar");

export function toggleSelected(key: string): void {
  const keys = new Set(selectedKeys());
  if (!keys.delete(key) && key) keys.add(key);
  selectedKeys.set(keys);
}

function selectRange(from: string, to: string): void {
  const keys = screenEntries()().map(rowKey);
  const [a, b] = [keys.indexOf(keys.includes(from) ? from : to), keys.indexOf(to)];
  selectedKeys.set(new Set([...selectedKeys(), ...keys.slice(Math.min(a, b), Math.max(a, b) + 1)]));
}

/** selectByClicks handles Ctrl+click (toggle a row), Shift+click (select a range), and plain clicks in selection mode. */
export function selectByClicks(): void {
  let anchor = ""; // the row that had the focus before the click
  const onclick = (event: MouseEvent): void => {
    const target = event.target as Element;
    const row = target.closest<HTMLElement>("li.row[data-key], li.again");
    const key = row?.dataset.key ?? "";
    const selects = isSelecting() || event.shiftKey || event.ctrlKey || event.metaKey;
    if (!row || !selects || target.closest(".grip")) return;
    if (target.closest(".tick")) {
      // The box selects its own row.
      if (isSelecting() && event.shiftKey && selectableKeys().has(key)) selectRange(anchor, key);
      return;
    }
    if (!selectableKeys().has(key)) return void (isSelecting() && event.preventDefault());
    event.preventDefault();
    if (event.shiftKey) selectRange(anchor, key);
    else toggleSelected(key);
    focusedKey.set(key);
  };
  document.addEventListener("pointerdown", () => (anchor = focusedKey()), true);
  document.addEventListener("click", onclick, true);
}

type Action = (todos: Entry[]) => void;

/** ask returns an action that opens a dialog of palette.ts. */
export const ask =
  (name: "reschedule" | "rescheduleByKeys" | "chooseList" | "chooseAssignee" | "chooseSection" | "chooseTag"): Action =>
  (todos) =>
    void import("./palette.ts").then((m) => m[name](todos), toast);

export function selectionBar(): HTMLElement {
  const selected = computed(() =>
    selectedKeys().size ? screenEntries()().filter((e) => selectedKeys().has(rowKey(e))) : [],
  );
  effect(() => {
    if (selectedKeys().size > 0 && selected().length === 0) endSelection(); // all its rows have left the screen
  });
  effect(() => {
    if (isSelecting()) return;
    if (document.activeElement?.closest("li.row")) queueMicrotask(returnToDetails);
    const losesFocus = document.activeElement?.closest(".selection");
    if (losesFocus) document.querySelector<HTMLElement>("main .rows")?.focus({ preventScroll: true });
  });
  const disabled = (): boolean => !selected().some((e) => mayWrite(e.list));
  const button = (symbol: string, text: string, act: Action, fits = (): unknown => true): HTMLElement =>
    h("button", { disabled, hidden: () => !fits(), onclick: () => act(actionTargets()) }, icon(symbol), text);
  const ending = (symbol: string, text: string, act: Action): HTMLElement =>
    button(symbol, text, (todos) => {
      act(todos);
      endSelection();
    });
  const anyList = (test: (list: string) => unknown) => (): unknown =>
    route().view === "list" ? test(route().list) : [...lists().keys()].some(test);
  const hasToDos = (): boolean => !holdsValues(route().list);
  const hasSections = (list: string): unknown => lists().get(list)?.sections?.length;
  const move = (by: 1 | -1) => (todos: Entry[]) =>
    import("./selection_actions.ts").then((m) => m.moveAllBy(todos, by), toast);
  return h(
    "div",
    { class: "selection", role: "group", "aria-label": t.select, hidden: () => !isSelecting() },
    h("span", { role: "status" }, () => t.selected(selected().length)),
    button("tag", t.tags, ask("chooseTag")),
    h(
      "div",
      {},
      ending("tick", t.Done, toggleDone),
      button("today", t.when, ask("reschedule"), hasToDos),
      button("person", words.assignee, ask("chooseAssignee"), () => hasToDos() && anyList(isShared)()),
      button("section", words.section, ask("chooseSection"), anyList(hasSections)),
      button("lists", t.list, ask("chooseList")),
      button("down", t.moveUp, move(-1), isOrdered),
      button("down", t.moveDown, move(1), isOrdered),
      ending("trash", t.Delete, deleteEntries),
    ),
    h("button", { class: "icon", "aria-label": t.Close, title: t.Close, onclick: endSelection }, icon("close")),
  );
}

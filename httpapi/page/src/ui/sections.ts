// The rows of a list under the headings of their sections. A board is the same elements with the styles of screens/board.ts.

import "./sections.css";
import { computed, each, effect, h, icon, onCleanup, type Row, type Signal, signal } from "../base/view.ts";
import { type Group, groupBySection } from "../data/sections.ts";
import { lists, mayWrite } from "../data/store.ts";
import { listTitle, type RowItem, rowList } from "./row.ts";
import { toast } from "./toast.ts";

export const sectionTexts = TEXTS("sections");

/** Sectioned is a list on the screen. */
export interface Sectioned {
  list: string;
  board: boolean;
  node: HTMLElement;
  scroller: HTMLElement;
  groups(): Group<RowItem>[];
  target: Signal<string>; // the section that gets typed to-dos
}

export const listedSections = (list: string): string[] => lists().get(list)?.sections ?? [];

/** editSections opens the dialog for the sections of a list. */
export function editSections(list: string): void {
  import("../screens/sections_dialog.ts").then((module) => module.sectionsDialog(list), toast);
}

/** sectioned renders the rows of a tree. A list without sections has no heading, and loads its dragging when it is pointed at. */
export function sectioned(list: string, items: () => RowItem[], scroller: HTMLElement, board: boolean): Sectioned {
  const groups = computed(() => groupBySection(items(), listedSections(list)));
  const chosen = signal("");
  const existing = computed(() => (groups().some(({ name }) => name === chosen()) ? chosen() : ""));
  const target = Object.assign(existing, { set: chosen.set });
  const makeSection = (first: Group<RowItem>): Row<Group<RowItem>> => {
    const { name } = first;
    const own = signal(first.items);
    const title = name || sectionTexts.none;
    const onclick = (): void => {
      chosen.set(target() === name ? "" : name);
      document.querySelector<HTMLElement>("main .add .draft")?.focus();
    };
    const pressed = (): string | undefined => (name ? String(target() === name) : undefined);
    const label = sectionTexts.addTo + title;
    const add = h(
      "button",
      { "aria-label": label, title: label, "aria-pressed": pressed, hidden: () => !mayWrite(list), onclick },
      icon("plus"),
    );
    add.addEventListener("mousedown", (event) => event.preventDefault()); // closing the add field would end the choice
    const count = h("small", {}, () => own().filter(({ e }) => !e.done).length);
    const node = h(
      "section",
      { "data-section": name, hidden: () => !name && own().length === 0 },
      (board || name !== "") && h("h2", {}, h("bdi", {}, title), count, add),
      rowList(own, scroller, name || listTitle(list)),
    );
    return { node, update: (group) => own.set(group.items) };
  };
  const node = h("div", { class: "sections", hidden: board });
  each(node, groups, ({ name }) => name, makeSection);
  const view = { list, board, node, scroller, groups, target };

  const listeners = new AbortController();
  let asked = false;
  onCleanup(() => listeners.abort());
  const enhance = (): void => {
    if (asked) return;
    asked = true;
    const failed = (error: string): void => {
      asked = board;
      if (board) toast(error); // the sections remain as headings
    };
    import("../screens/board.ts")
      .then((module) => module.enhance(view, listeners.signal), failed)
      .finally(() => node.removeAttribute("hidden"));
  };
  effect(() => (board || groups().length > 1) && enhance());
  node.addEventListener("pointerover", enhance);
  return view;
}

// Checkboxes with which a form chooses lists.

import type { List } from "../base/types.ts";
import { computed, each, h, type Row, signal } from "../base/view.ts";
import { listTitle } from "../ui/row.ts";
import "./list_choice.css";

/**
 * listChoice returns a checkbox for each stored list. That of first is ticked. A tick outlasts a new name, and a ticked list stays
 * when it is no longer offered, because no tick may mean all lists.
 */
export function listChoice(legend: string, offered: () => List[], first = ""): HTMLElement {
  const boxes = h("div");
  let shown: List[] = [];
  const choices = computed(() => {
    const stored = offered().filter((l) => l.id);
    const ticked = [...boxes.querySelectorAll<HTMLInputElement>(":checked")].map((input) => input.value);
    const gone = shown.filter((l) => ticked.includes(l.name) && !stored.some(({ id }) => id === l.id));
    shown = [...stored, ...gone];
    return shown;
  });
  const box = (list: List): Row<List> => {
    const name = signal(list.name);
    const input = h("input", { type: "checkbox", name: "list", value: name, checked: list.name === first });
    const node = h("label", { class: "check", dir: "auto" }, input, () => listTitle(name()));
    return { node, update: (now) => name.set(now.name) };
  };
  each(boxes, choices, (l) => l.id ?? "", box);
  return h("fieldset", { class: "list-choice", hidden: () => choices().length === 0 }, h("legend", {}, legend), boxes);
}

/** chosenLists returns the lists that are ticked in a form. */
export const chosenLists = (form: HTMLFormElement): string[] => new FormData(form).getAll("list").map(String);

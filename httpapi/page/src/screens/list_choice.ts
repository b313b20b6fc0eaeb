// Checkboxes with which a form chooses lists.

import { h } from "../base/view.ts";
import { listTitle } from "../ui/row.ts";
import { renderKeyed } from "../ui/screen.ts";
import "./list_choice.css";

/** listChoice returns a checkbox for each list. That of first is ticked. */
export function listChoice(legend: string, lists: () => string[], first = ""): HTMLElement {
  const box = (list: string): HTMLElement => {
    const input = h("input", { type: "checkbox", name: "list", value: list, checked: list === first });
    return h("label", { class: "check", dir: "auto" }, input, listTitle(list));
  };
  const all = h("fieldset", { class: "list-choice", hidden: () => lists().length === 0 });
  renderKeyed(
    all,
    () => lists().join("\n"),
    () => [h("legend", {}, legend), ...lists().map(box)],
  );
  return all;
}

/** chosenLists returns the lists that are ticked in a form. */
export const chosenLists = (form: HTMLFormElement): string[] => new FormData(form).getAll("list").map(String);

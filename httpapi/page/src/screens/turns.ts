// The dialog in which people choose who takes turns at a to-do.

import { texts } from "../base/texts.ts";
import type { Entry } from "../base/types.ts";
import { h, scope, signal } from "../base/view.ts";
import { findEntry } from "../data/changes.ts";
import { assigneeOf } from "../data/people.ts";
import { setFields } from "../ui/actions.ts";
import { peopleTexts } from "../ui/assignee.ts";
import { dialog } from "../ui/dialog.ts";
import "./turns.css";

const maxRotation = 16;

const t = texts(
  {
    how: "Tick people in the order of their turns. Each time the to-do is done, it goes to the next one.",
    few: "Tick one more person.",
    many: `At most ${maxRotation} people can take turns.`,
    save: "Save",
    cancel: "Cancel",
  },
  {
    how: "Wähl die Leute in der Reihenfolge, in der sie dran sind. Nach jedem Erledigen ist die nächste Person zuständig.",
    few: "Wähl noch eine Person.",
    many: `Höchstens ${maxRotation} Leute können sich abwechseln.`,
    save: "Speichern",
    cancel: "Abbrechen",
  },
);

/** editTurns asks for the rotation of a to-do, among the people who may write its list. */
export function editTurns(e: Entry, people: string[]): void {
  const before = (e.rotation ?? []).filter((name) => people.includes(name));
  const chosen = signal(before);
  const problem = (): string => (chosen().length === 1 ? t.few : chosen().length > maxRotation ? t.many : "");
  const choice = (name: string): HTMLElement => {
    const place = (): number => chosen().indexOf(name) + 1;
    const onchange = (): void => chosen.set(place() ? chosen().toSpliced(place() - 1, 1) : [...chosen(), name]);
    const box = h("input", { type: "checkbox", value: name, checked: place() > 0, onchange });
    return h(
      "label",
      { class: "check" },
      box,
      h("span", { dir: "auto" }, name),
      h("b", {}, () => (place() ? `${place()}.` : "")),
    );
  };
  const onsubmit = (event: Event): void => {
    event.preventDefault();
    const rotation = chosen();
    const unassigned = !assigneeOf(findEntry(e.list, e.id) ?? e);
    if (rotation.join() !== (e.rotation ?? []).join())
      setFields([e], { rotation, ...(unassigned && rotation[0] && { assignee: rotation[0] }) });
    box.close();
  };
  const [form, dispose] = scope(() =>
    h(
      "form",
      { class: "turn-order", onsubmit },
      h("h2", {}, peopleTexts.rotation),
      h("p", {}, t.how),
      ...[...new Set([...before, ...people])].map(choice),
      h("p", { role: "status" }, problem),
      h(
        "div",
        {},
        h("button", { type: "button", onclick: () => box.close() }, t.cancel),
        h("button", { class: "main", disabled: () => problem() !== "" }, t.save),
      ),
    ),
  );
  const box = dialog(peopleTexts.rotation, form);
  box.addEventListener("close", dispose);
}

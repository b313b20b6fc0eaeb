// The open to-dos that are assigned to a person who leaves. Only the user's own screens are counted, so nothing is
// revealed about other lists.

import type { Entry } from "../base/types.ts";
import { each, h, icon, scope } from "../base/view.ts";
import { people } from "../data/accounts.ts";
import { editEntries } from "../data/changes.ts";
import { assignedTo } from "../data/listed.ts";
import { displayName } from "../data/names.ts";
import { writersOf } from "../data/people.ts";
import { mayWrite } from "../data/store.ts";
import { avatar } from "../ui/avatar.ts";
import { sheet } from "../ui/sheet.ts";

const t = TEXTS("leftToDos");

const openOf = (person: string): Entry[] => assignedTo(person).filter((e) => !e.done && e.assignee === person);

const changeableOf = (person: string): Entry[] => openOf(person).filter((e) => mayWrite(e.list));

/** toDosNote says how many to-dos a person has, and how many of them the user can hand over. */
export function toDosNote(person: string): string {
  const [all, changeable] = [openOf(person).length, changeableOf(person).length];
  if (changeable === 0) return t.has(all);
  return `${t.has(all)} ${changeable === all ? t.canHandOverAll(all) : t.canHandOver(changeable)}`;
}

/** handOverSheet offers everybody who can take some of a person's to-dos. The heir "" is nobody. */
function handOverSheet(person: string): void {
  const takenBy = (heir: string): Entry[] =>
    changeableOf(person).filter((e) => !heir || writersOf(e.list)?.includes(heir));
  const heirs = (): string[] => [...people().map((p) => p.name), ""].filter((heir) => takenBy(heir).length > 0);
  const row = (heir: string): HTMLElement => {
    const name = heir ? displayName(heir) : t.nobody;
    const count = (): string => t.count(takenBy(heir).length);
    const onclick = (): void => {
      const says = t.handedOver({ todos: count(), name });
      box.close();
      editEntries(
        takenBy(heir).map((e) => [e, { set: { assignee: heir } }]),
        says,
      );
    };
    const outcome = (): string => (heir ? t.gets : t.unassigns)(takenBy(heir).length);
    const label = h("span", { class: "grow" }, h("bdi", {}, name), h("small", {}, outcome));
    return h("button", { class: "item", onclick }, heir ? avatar(heir) : icon("minus"), label);
  };
  const rows = h("div");
  const [, dispose] = scope(() => each(rows, heirs, String, (heir) => ({ node: row(heir), update() {} })));
  const box = sheet({ title: t.title(displayName(person)), note: t.help, class: "heirs" }, rows);
  box.addEventListener("close", dispose);
}

/** leftToDos returns the row that hands over the to-dos of a removed person. It is hidden once there are none. */
export function leftToDos(person: string): HTMLElement {
  const count = (): number => changeableOf(person).length;
  const onclick = (): void => handOverSheet(person);
  const label = t.title(displayName(person));
  const button = h("button", { class: "link", "aria-label": label, onclick }, TEXTS("leftLists").handOver);
  const text = h("b", {}, () => t.assigned(count()));
  return h("ul", { class: "left todos", hidden: () => count() === 0 }, h("li", {}, text, button));
}

// The items of a list that were ticked last, as chips in its empty add field.

import { computed, each, h, icon, type Row, signal } from "../base/view.ts";
import { caseless, type Earlier } from "../data/suggestions.ts";
import { isPhone } from "../ui/dock.ts";
import type { Draft } from "./add_draft.ts";

const words = TEXTS("adding");

const maxChips = 8;

/** isItem reports whether a done to-do is like an item of a shopping list. Appointments and steps are not. */
const isItem = (e: Earlier): boolean => e.done && !e.date && !e.parent;

/** recentChips returns the chips. While the field is open they keep their places, so a second tap adds nothing else. */
export function recentChips(draft: Draft, isOpen: () => boolean): HTMLElement {
  const wasTyped = signal(false); // since the field was entered
  draft.field.input.addEventListener("input", () => draft.field.input.value && wasTyped.set(true));
  draft.field.form.addEventListener("focusout", () => wasTyped.set(false));
  let offered: Earlier[] = [];
  const items = computed(() => {
    if (!isOpen() || !draft.field.list) offered = [];
    else {
      const section = draft.section();
      const fits = (e: Earlier): boolean =>
        (!section || e.section === section) && draft.earlier().has(caseless(e.title));
      const done = [...draft.earlier().values()].map(({ e }) => e).filter(isItem);
      const byTitle = new Map([...offered, ...done].filter(fits).map((e) => [caseless(e.title), e]));
      offered = [...byTitle.values()].slice(0, maxChips);
    }
    return offered;
  });
  const chip = ({ title }: Earlier): Row<Earlier> => {
    const done = (): Earlier | undefined => {
      const e = draft.earlier().get(caseless(title))?.e;
      return e?.done ? e : undefined;
    };
    const onclick = (): void => {
      const e = done();
      if (e) draft.addAgain(e);
    };
    const states = {
      "aria-disabled": () => !done() && "true",
      "aria-description": () => !done() && words.alreadyThere,
    };
    const button = h(
      "button",
      { type: "button", ...states, onclick },
      icon("plus"),
      icon("lists"),
      h("bdi", {}, title),
    );
    return { node: h("span", { class: "chip" }, button), update(): void {} };
  };
  // On a desktop the chips lie over the rows, so they stay away from somebody who types one line after another.
  const hidden = (): boolean =>
    items().length === 0 || draft.line.text() !== "" || draft.asking() !== "" || (wasTyped() && !isPhone());
  const node = h("div", { class: "recent", role: "group", "aria-label": words.recent, hidden });
  each(node, items, (e) => caseless(e.title), chip);
  return node;
}

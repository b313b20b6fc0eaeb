// The listbox of the add field. No option is chosen beforehand, so Enter adds the line as it is typed, unless an option is implied.

import { computed, each, effect, h, type Row, setProp, signal } from "../base/view.ts";
import { isPhone } from "../ui/dock.ts";
import type { Draft } from "./add_draft.ts";
import { type Option, optionsFor } from "./add_options.ts";

const words = TEXTS("adding");

/** listbox returns the options of the field while it is open, and makes its input a combobox. */
export function listbox(
  draft: Draft,
  isOpen: () => boolean,
): { node: HTMLElement; shows(): boolean; pickImplied(): void } {
  const { input } = draft.field;
  const dismissed = signal(false); // by Escape, until the next key
  const activeKey = signal("");
  const options = computed(() => (isOpen() && (!dismissed() || draft.asking()) ? optionsFor(draft) : []));
  const shows = computed(() => options().length > 0);
  const indexOf = (key: string): number => options().findIndex((option) => option.key === key);
  const pick = (key: string): void => {
    activeKey.set("");
    options()[indexOf(key)]?.pick?.();
  };
  const row = ({ key, content, pick: picks }: Option): Row<Option> => {
    const states = { "aria-selected": () => String(activeKey() === key), "aria-disabled": !picks && "true" };
    const id = (): string => `suggestion${indexOf(key)}`;
    const node = h("li", { role: "option", class: "item", id, ...states, onclick: () => pick(key) }, ...content());
    return { node, update(): void {} };
  };
  const node = h("ul", { role: "listbox", id: "suggestions", "aria-label": words.suggestions, hidden: () => !shows() });
  each(node, options, ({ key }) => key, row);

  setProp(input, "role", "combobox");
  setProp(input, "aria-autocomplete", "list");
  setProp(input, "aria-controls", node.id);
  effect(() => {
    const at = indexOf(activeKey());
    setProp(input, "aria-expanded", String(shows()));
    setProp(input, "aria-activedescendant", at >= 0 && `suggestion${at}`);
    node.children[at]?.scrollIntoView({ block: "nearest" });
  });
  input.addEventListener("input", () => {
    dismissed.set(false);
    activeKey.set("");
    draft.asking.set("");
  });
  input.addEventListener("keydown", (event) => {
    if (!shows()) return;
    const [all, at] = [options(), indexOf(activeKey())];
    const down = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (down) {
      const away = isPhone() ? -down : down; // a phone has the options above the field
      activeKey.set(all[at < 0 && away < 0 ? all.length - 1 : at + away]?.key ?? "");
    } else if (event.key === "Enter" && at >= 0) pick(activeKey());
    else if (event.key === "Escape") {
      dismissed.set(true);
      draft.asking.set("");
    } else return;
    event.preventDefault();
    event.stopPropagation();
  });
  return {
    node,
    shows,
    pickImplied: () =>
      options()
        .find((option) => option.isImplied)
        ?.pick?.(),
  };
}

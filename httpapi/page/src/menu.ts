// The menu of a to-do: what dragging and keys do, for everybody else.

import { h, icon, once } from "./view.ts";
import { indent, outdent, step } from "./actions.ts";
import { t } from "./words.ts";
import type { Entry } from "./types.ts";

export function menu(e: () => Entry): HTMLElement {
  const does = (text: string, act: (e: Entry) => void) => h("button", { role: "menuitem", onclick: () => ((box.open = false), act(once(e))) }, text);
  const items = h("div", { role: "menu" }, does(t.moveUp, (e) => step(e, -1)), does(t.moveDown, (e) => step(e, 1)), does(t.below, indent), does(t.out, outdent));
  const box = h("details", { class: "menu" }, h("summary", { "aria-label": t.more }, icon("dots")), items);
  box.addEventListener("focusout", (event) => !box.contains(event.relatedTarget as Node | null) && (box.open = false));
  items.addEventListener("mousedown", (event) => event.preventDefault()); // Safari would move the focus out, which closes the menu
  return box;
}

// The menu that moves and indents a to-do without dragging or shortcuts.

import { h, icon, untrack } from "../base/view.ts";
import { indent, moveBy, outdent } from "./actions.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";

export function menu(e: () => Entry): HTMLElement {
  const item = (text: string, act: (e: Entry) => void) => h("button", { role: "menuitem", onclick: () => ((box.open = false), act(untrack(e))) }, text);
  const items = h("div", { role: "menu" }, item(t.moveUp, (e) => moveBy(e, -1)), item(t.moveDown, (e) => moveBy(e, 1)), item(t.indent, indent), item(t.outdent, outdent));
  const box = h("details", { class: "menu" }, h("summary", { "aria-label": t.more }, icon("dots")), items);
  box.addEventListener("focusout", (event) => !box.contains(event.relatedTarget as Node | null) && (box.open = false));
  items.addEventListener("mousedown", (event) => event.preventDefault()); // Safari would move the focus out, which closes the menu
  return box;
}

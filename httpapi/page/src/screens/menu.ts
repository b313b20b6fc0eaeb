// The menus of the buttons with three dots.

import type { Child } from "../base/view.ts";
import { type SheetOptions, sheet } from "../ui/sheet.ts";
import "./menu.css";

/** menuAt opens a sheet below a button. On a phone it rises from the bottom, like any other. */
export function menuAt(button: Element, options: SheetOptions, ...items: Child[]): HTMLDialogElement {
  const box = sheet(options, ...items);
  const place = (): void => {
    const { bottom, right } = button.getBoundingClientRect();
    box.classList.toggle("at-button", right > 0); // turning a phone may hide the button
    box.style.setProperty("--top", `${bottom + 4}px`);
    box.style.setProperty("--right", `${innerWidth - right}px`);
  };
  place();
  addEventListener("resize", place);
  box.addEventListener("close", () => removeEventListener("resize", place));
  return box;
}

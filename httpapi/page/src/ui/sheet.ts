// Sheets are the modal dialogs of the page. They rise from the bottom of a phone.

import { t } from "../base/messages.ts";
import { type Child, effect, h, icon, scope } from "../base/view.ts";
import { syncHistory } from "../data/route.ts";
import { lists } from "../data/store.ts";
import { isPhone } from "./dock.ts";
import "./sheet.css";

const closingPull = 90; // px

export interface SheetOptions {
  title: string; // the heading and the accessible name
  note?: Child; // a line below the heading
  head?: Node[]; // replaces the heading
  full?: boolean; // as high as the screen allows
  class?: string; // "form" gives styles to plain fields and lists
  list?: string; // the sheet closes when the user no longer has this list
}

/** isScrolled reports whether a pull down at an element would scroll, or move the caret of a field. */
function isScrolled(from: Element | null, box: Element): boolean {
  if (!from) return false;
  if (from.scrollTop > 0 || from.matches("textarea:focus, input:focus, [data-drags]")) return true;
  return from !== box && isScrolled(from.parentElement, box);
}

/** pullToClose lets a finger pull an element down, and calls close if it is released far enough. Parts with data-drags are exempt. */
export function pullToClose(box: HTMLElement, close: () => void): void {
  let start: Touch | undefined;
  let pulled = 0;
  const end = (event: TouchEvent): void => {
    box.style.translate = "";
    if (event.type === "touchend" && pulled > closingPull) close();
    start = undefined;
    pulled = 0;
  };
  const begin = (event: TouchEvent): void => {
    end(event); // a second finger takes a pull back
    const isZoomed = (window.visualViewport?.scale ?? 1) > 1.01; // then a finger moves the page
    const free = isPhone() && !isZoomed && event.touches.length === 1 && !isScrolled(event.target as Element, box);
    start = free ? event.touches[0] : undefined;
  };
  const move = (event: TouchEvent): void => {
    if (!start) return;
    const down = event.touches[0].clientY - start.clientY;
    if (!pulled && down < Math.abs(event.touches[0].clientX - start.clientX)) {
      start = undefined;
      return;
    }
    if (event.cancelable) event.preventDefault();
    pulled = Math.max(1, down);
    box.style.translate = `0 ${pulled}px`;
  };
  box.addEventListener("touchstart", begin, { passive: true });
  box.addEventListener("touchmove", move, { passive: false });
  box.addEventListener("touchend", end);
  box.addEventListener("touchcancel", end);
}

/** sheet opens a sheet. The cross, Escape, Back, a tap beside it and a pull down close it. The browser then restores the focus. */
export function sheet(
  { title, note, head, full, class: kind = "", list }: SheetOptions,
  ...children: Child[]
): HTMLDialogElement {
  const close = (): void => box.close();
  const cross = h("button", { type: "button", class: "icon", "aria-label": t.Close, onclick: close }, icon("close"));
  const top = h("div", { class: "top" }, ...(head ?? [h("h2", { dir: "auto" }, title)]), cross);
  const body = h("div", { class: "body" }, ...children);
  // The frame takes the first focus, so that no field opens the keyboard unasked.
  const frame = h("div", { tabindex: -1 }, top, note !== undefined && h("p", { class: "note" }, note), body);
  frame.autofocus = !body.querySelector("[autofocus]");
  const box = h("dialog", { class: `drawer ${kind}${full ? " full" : ""}`, "aria-label": title }, frame);
  const [, dispose] = scope(() => list && lists().has(list) && effect(() => lists().has(list) || close()));
  box.addEventListener("close", () => {
    dispose();
    box.remove();
    syncHistory();
  });
  box.addEventListener("click", (event) => event.target === box && close());
  pullToClose(box, close);
  document.body.append(box);
  box.showModal();
  syncHistory();
  return box;
}

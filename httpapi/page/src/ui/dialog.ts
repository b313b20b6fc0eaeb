// Modal dialogs.

import { h } from "../base/view.ts";
import { keepTyped } from "../data/drafts.ts";
import { syncHistory } from "../data/route.ts";

/** dialog opens a modal dialog. Back closes it. The browser then restores the focus. */
export function dialog(label: string, ...children: HTMLElement[]): HTMLDialogElement {
  const box = h("dialog", { "aria-label": label }, ...children);
  box.addEventListener("close", () => {
    box.remove();
    syncHistory();
  });
  box.addEventListener("click", (event) => event.target === box && box.close());
  document.body.append(box);
  box.showModal();
  syncHistory();
  return box;
}

/** promptText asks for a line of text. */
export function promptText(label: string, value: string, done: (text: string) => unknown): void {
  const input = h("input", { "aria-label": label, value, autocomplete: "off" });
  const dropDraft = keepTyped(input, `${label} ${value}`);
  const onsubmit = (event: Event): void => {
    event.preventDefault();
    dropDraft();
    box.close();
    done(input.value);
  };
  const form = h("form", { onsubmit }, h("label", {}, label, input));
  const box = dialog(label, form);
  input.select();
}

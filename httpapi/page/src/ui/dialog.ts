// Modal dialogs.

import { h } from "../view.ts";

/** dialog opens a modal dialog. The browser restores the focus when it closes. */
export function dialog(label: string, ...children: HTMLElement[]): HTMLDialogElement {
  const box = h("dialog", { "aria-label": label }, ...children);
  box.addEventListener("close", () => box.remove());
  box.addEventListener("click", (event) => event.target === box && box.close());
  document.body.append(box);
  box.showModal();
  return box;
}

/** promptText asks for a line of text. */
export function promptText(label: string, value: string, done: (text: string) => unknown): void {
  const input = h("input", { "aria-label": label, value, autocomplete: "off" });
  const onsubmit = (event: Event): void => {
    event.preventDefault();
    box.close();
    done(input.value);
  };
  const form = h("form", { onsubmit }, h("label", {}, label, input));
  const box = dialog(label, form);
  input.select();
}

// A sheet that asks for a line of text.

import { t } from "../base/messages.ts";
import { h } from "../base/view.ts";
import { keepTyped } from "../data/drafts.ts";
import { sheet } from "./sheet.ts";

/** promptText asks for a line of text, and passes it to done. */
export function promptText(title: string, value: string, done: (text: string) => unknown, note?: string): void {
  const label = note ? `${title}. ${note}` : title;
  const input = h("input", { "aria-label": label, value, autocomplete: "off" });
  const dropDraft = keepTyped(input, `${label} ${value}`);
  const onsubmit = (event: Event): void => {
    event.preventDefault();
    dropDraft();
    box.close();
    done(input.value);
  };
  const form = h("form", { class: "one-line", onsubmit }, input, h("button", { class: "btn main" }, t.save));
  const box = sheet({ title, note }, form);
  input.focus();
  input.select();
}

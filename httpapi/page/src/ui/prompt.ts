// A sheet that asks for a line of text.

import { t } from "../base/messages.ts";
import { h } from "../base/view.ts";
import { keepTyped } from "../data/drafts.ts";
import { sheet } from "./sheet.ts";

interface PromptOptions {
  note?: string; // a line below the heading
  problemOf?(text: string): string; // says why a text is refused, or returns ""
}

/** promptText asks for a line of text, and passes it to done. */
export function promptText(
  title: string,
  value: string,
  done: (text: string) => unknown,
  { note, problemOf }: PromptOptions = {},
): void {
  const label = note ? `${title}. ${note}` : title;
  const input = h("input", { "aria-label": label, value, autocomplete: "off" });
  const dropDraft = keepTyped(input, `${label} ${value}`);
  const problem = h("p", { class: "late", role: "alert" });
  const onsubmit = (event: Event): void => {
    event.preventDefault();
    problem.textContent = problemOf?.(input.value) ?? "";
    if (problem.textContent) return;
    dropDraft();
    box.close();
    done(input.value);
  };
  const form = h("form", { class: "one-line", onsubmit }, input, h("button", { class: "btn main" }, t.save), problem);
  const box = sheet({ title, note }, form);
  input.focus();
  input.select();
}

// Forms and questions for requests that are sent at once, not through the queue of changes.

import { t } from "../base/messages.ts";
import { type Child, h } from "../base/view.ts";
import { dialog } from "../ui/dialog.ts";
import { submitTo, task } from "./controls.ts";

/** requestForm returns a form that runs send, once at a time. After a failure it says why, and keeps its input. */
export function requestForm(button: string, send: () => Promise<void>, ...fields: Child[]): HTMLFormElement {
  const job = task();
  const onsubmit = submitTo(job, () => send().then(() => form.reset()));
  const form: HTMLFormElement = h("form", { onsubmit }, ...fields, h("button", {}, button), job.error);
  return form;
}

/** askFirst asks before an action that cannot be undone. */
export function askFirst(question: string, consequence: string, button: string, act: () => unknown): void {
  const confirm = (): void => {
    box.close();
    act();
  };
  const cancel = h("button", { onclick: () => box.close() }, t.cancel);
  const buttons = h("div", { class: "buttons" }, h("button", { class: "main", onclick: confirm }, button), cancel);
  const box = dialog(question, h("h2", {}, question), h("p", {}, consequence), buttons);
  cancel.focus();
}

// Forms for requests that are sent at once, not through the queue of changes.

import { type Child, h } from "../base/view.ts";
import { submitTo, task } from "./controls.ts";

/** requestForm returns a form that runs send, once at a time. After a failure it says why, and keeps its input. */
export function requestForm(button: string, send: () => Promise<void>, ...fields: Child[]): HTMLFormElement {
  const job = task();
  const onsubmit = submitTo(job, () => send().then(() => form.reset()));
  const form: HTMLFormElement = h("form", { onsubmit }, ...fields, h("button", {}, button), job.error);
  return form;
}

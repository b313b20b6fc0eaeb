// Disables the detail panel of a to-do that the user may only read.

import { effect, setProp } from "../base/view.ts";
import { mayWrite } from "../data/store.ts";

const texts = "dl input:not(.calendar), .title, .notes";
const controls = "dl select, dl button, .calendar, .top select";
const extras = ".top .menu, .top .menu + button, form.small";

/** lockUnlessWritable keeps the controls of a panel disabled while its list is read-only. Texts can still be selected and copied. */
export function lockUnlessWritable(panel: HTMLElement, list: string, rendered: () => unknown): void {
  effect(() => {
    const locked = !mayWrite(list);
    rendered();
    if (!locked && !panel.classList.contains("locked")) return;
    panel.classList.toggle("locked", locked);
    queueMicrotask(() => {
      for (const field of panel.querySelectorAll(texts)) setProp(field, "readonly", locked);
      for (const control of panel.querySelectorAll(controls)) setProp(control, "disabled", locked);
      for (const extra of panel.querySelectorAll(extras)) setProp(extra, "hidden", locked);
    });
  });
}

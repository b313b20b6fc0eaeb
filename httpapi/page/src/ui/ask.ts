// A question before something that cannot be undone.

import { t } from "../base/messages.ts";
import { type Child, h, scope } from "../base/view.ts";
import { sheet } from "./sheet.ts";
import "./ask.css";

/** ask opens a sheet, and resolves to true if the user presses the button named yes. The kind "late" is red. */
export function ask(title: string, note: Child, yes: string, kind = "main"): Promise<boolean> {
  const buttons = h(
    "div",
    { class: "answers" },
    h("button", { class: "btn", onclick: () => box.close() }, t.cancel),
    h("button", { class: `btn ${kind}`, onclick: () => box.close("yes") }, yes),
  );
  const [box, dispose] = scope(() => sheet({ title, note, class: "ask" }, buttons));
  box.addEventListener("close", dispose);
  return new Promise((resolve) => box.addEventListener("close", () => resolve(box.returnValue === "yes")));
}

/** askFirst asks, and then acts if the user agrees. */
export function askFirst(title: string, note: string, yes: string, act: () => unknown): void {
  void ask(title, note, yes).then((agreed) => agreed && act());
}

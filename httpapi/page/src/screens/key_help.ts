// The dialog that lists the keyboard shortcuts.

import { t } from "../base/messages.ts";
import { h } from "../base/view.ts";
import { setSingleKeys, singleKeys } from "../data/single_keys.ts";
import { dialog } from "../ui/dialog.ts";

const shortcuts = TEXTS("keyHelp").shortcuts;

export function keyHelp(): void {
  const box = h("input", { type: "checkbox", checked: singleKeys(), onchange: () => setSingleKeys(box.checked) });
  const close = h("button", { onclick: () => shown.close() }, t.Close);
  const rows = shortcuts.flatMap(([key, does]) => [h("dt", {}, h("kbd", {}, key)), h("dd", {}, does)]);
  const single = h("label", { class: "check" }, box, ` ${t.singleKeys}`);
  const docs = h("p", { class: "buttons" }, h("a", { class: "link", href: "/docs", target: "_blank" }, t.apiDocs));
  const shown = dialog(t.keys, h("h2", {}, t.keys), h("dl", { class: "keys" }, ...rows), single, docs, close);
  shown.tabIndex = -1;
  shown.focus(); // the checkbox would scroll the first keys out of view
  shown.scrollTop = 0;
}

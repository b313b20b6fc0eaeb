// The dialog that lists the keyboard shortcuts, and the hint for a key that works only in a row.

import { t } from "../base/messages.ts";
import { h } from "../base/view.ts";
import { setSingleKeys, singleKeys } from "../data/single_keys.ts";
import { keysReachToDos, screenEntries } from "../ui/actions.ts";
import { sheet } from "../ui/sheet.ts";
import { currentToast, toast } from "../ui/toast.ts";

const { apiDocs, deleteInDetails, howToDelete, scrolling, shortcuts, undoOutside, where } = TEXTS("keyHelp");

/** explainKey says why a key does nothing. A hint that replaces a message keeps its Undo. */
export function explainKey(key: string): void {
  if (key === "u") toast(undoOutside, currentToast()?.key);
  else if (key === "Delete" && keysReachToDos()) toast(deleteInDetails, currentToast()?.key);
  else if (key === "x" && keysReachToDos()) toast(howToDelete, currentToast()?.key);
  else if (!currentToast() && screenEntries()().length > 0) toast(key === "x" ? howToDelete : where);
}

export function keyHelp(): void {
  const box = h("input", { type: "checkbox", checked: singleKeys(), onchange: () => setSingleKeys(box.checked) });
  const rows = shortcuts.flatMap(([key, does]) => [h("dt", {}, h("kbd", {}, key)), h("dd", {}, does)]);
  const single = h("label", { class: "check" }, box, ` ${t.singleKeys}`);
  const docs = h("p", { class: "buttons" }, h("a", { class: "link", href: "/docs", target: "_blank" }, apiDocs));
  const keys = h("dl", { class: "keys", tabindex: -1 }, ...rows);
  const inDetails = h("p", { class: "soft" }, `${deleteInDetails} ${scrolling}`);
  sheet({ title: t.keys, class: "form" }, h("p", { class: "soft" }, where), keys, inDetails, single, docs);
  keys.focus({ preventScroll: true }); // so that the arrow keys scroll
}

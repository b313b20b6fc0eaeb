// The dialog that lists the keyboard shortcuts.

import { t } from "../base/messages.ts";
import { texts } from "../base/texts.ts";
import { h } from "../base/view.ts";
import { setSingleKeys, singleKeys } from "../data/single_keys.ts";
import { dialog } from "../ui/dialog.ts";

const shortcuts = texts(
  [
    ["j k ↑ ↓", "choose"],
    ["a", "add"],
    ["e", "edit the title"],
    ["space", "done, or not"],
    ["Enter Esc", "open, close"],
    ["t", "when"],
    ["1-9 0", "priority, none"],
    ["x", "to the trash"],
    ["u", "undo"],
    ["m", "to another list"],
    ["J K", "down, up in the order"],
    ["H L", "to the section before, after"],
    ["h l ← →", "choose a column of a board"],
    ["] [", "below the one above, out again"],
    ["v Shift+↑↓", "choose several"],
    ["/ f", "search, filter"],
    ["Ctrl+K", "go to a list, do anything"],
    ["g t, g u, g l", "Today, Upcoming, Lists"],
    ["?", "this help"],
  ],
  [
    ["j k ↑ ↓", "wählen"],
    ["a", "hinzufügen"],
    ["e", "Titel ändern"],
    ["Leertaste", "erledigt oder nicht"],
    ["Enter Esc", "öffnen, schließen"],
    ["t", "wann"],
    ["1-9 0", "Priorität, keine"],
    ["x", "in den Papierkorb"],
    ["u", "rückgängig"],
    ["m", "in eine andere Liste"],
    ["J K", "in der Reihenfolge nach unten, oben"],
    ["H L", "in den Abschnitt davor, danach"],
    ["h l ← →", "eine Spalte des Boards wählen"],
    ["] [", "unter die Aufgabe darüber, wieder heraus"],
    ["v Umschalt+↑↓", "mehrere wählen"],
    ["/ f", "suchen, filtern"],
    ["Strg+K", "zu einer Liste gehen, alles tun"],
    ["g t, g u, g l", "Heute, Demnächst, Listen"],
    ["?", "diese Hilfe"],
  ],
);

export function keyHelp(): void {
  const box = h("input", { type: "checkbox", checked: singleKeys(), onchange: () => setSingleKeys(box.checked) });
  const close = h("button", { onclick: () => shown.close() }, t.Close);
  const rows = shortcuts.flatMap(([key, does]) => [h("dt", {}, h("kbd", {}, key)), h("dd", {}, does)]);
  const single = h("label", { class: "check" }, box, ` ${t.singleKeys}`);
  const docs = h("p", { class: "buttons" }, h("a", { class: "link", href: "/docs", target: "_blank" }, t.apiDocs));
  const shown = dialog(t.keys, h("h2", {}, t.keys), h("dl", { class: "keys" }, ...rows), single, docs, close);
}

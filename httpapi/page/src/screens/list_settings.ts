// The dialog with the rarely used settings of a list: its time zone, archiving, and its files.

import { zone } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import { texts } from "../base/texts.ts";
import type { ListFields } from "../base/types.ts";
import { h } from "../base/view.ts";
import { editList } from "../data/changes.ts";
import { preferences } from "../data/preferences.ts";
import { navigate } from "../data/route.ts";
import { lists } from "../data/store.ts";
import { dialog } from "../ui/dialog.ts";
import { listTitle } from "../ui/row.ts";
import { toast } from "../ui/toast.ts";
import { choice, labelled } from "./controls.ts";

const text = texts(
  {
    ownZone: (name: string) => `Your time zone (${name})`,
    zoneHelp: "Reminders of this list ring by this clock, for everybody who sees it.",
    archive: "Archive this list",
    archiveHelp:
      "It moves to “Archived” under All lists, also for those you share it with. Its open to-dos still show on their day, and remind.",
    archived: (list: string) => `Archived: ${list}`,
    files: "Import or export …",
  },
  {
    ownZone: (name) => `Deine Zeitzone (${name})`,
    zoneHelp: "Nach dieser Uhr erinnert die Liste alle, die sie sehen.",
    archive: "Diese Liste archivieren",
    archiveHelp:
      "Sie steht dann unter „Archiviert“ in Alle Listen, auch für die, mit denen du sie teilst. Offene Aufgaben erscheinen weiter an ihrem Tag und erinnern.",
    archived: (list) => `Archiviert: ${list}`,
    files: "Importieren oder exportieren …",
  },
);

function zoneMenu(current: string): HTMLSelectElement {
  const names = [...new Set([...Intl.supportedValuesOf("timeZone"), "UTC", zone, current])].filter(Boolean).sort();
  const options = names.map((name): [string, string] => [name, name.replaceAll("_", " ")]);
  return choice("tz", [["", text.ownZone(preferences().tz ?? "UTC")], ...options], current);
}

/** listSettings opens the dialog for one of the user's own lists. */
export function listSettings(list: string): void {
  const { tz = "", archived = false } = lists().get(list) ?? {};
  const title = listTitle(list);
  const zones = zoneMenu(tz);
  const archive = h("input", { type: "checkbox", name: "archived", checked: archived });
  const save = (event: Event) => {
    event.preventDefault();
    box.close();
    const set: ListFields = {
      ...(zones.value !== tz && { tz: zones.value }),
      ...(archive.checked !== archived && { archived: archive.checked }),
    };
    if (Object.keys(set).length === 0) return;
    const says = set.archived ? text.archived(title) : t.changed(title);
    editList({ op: "patch", list, set }, says);
    toast(says);
  };
  const files = () => {
    for (const open of document.querySelectorAll("dialog")) open.close();
    navigate(`/settings/import?list=${encodeURIComponent(list)}`);
  };
  const form = h(
    "form",
    { class: "stack", onsubmit: save },
    h("div", {}, labelled(t.ownZone, zones), h("small", {}, text.zoneHelp)),
    h("div", {}, h("label", { class: "check" }, archive, text.archive), h("small", {}, text.archiveHelp)),
    h(
      "div",
      { class: "line" },
      h("button", { class: "button main" }, t.save),
      h("button", { type: "button", class: "button", onclick: () => box.close() }, t.cancel),
      h("button", { type: "button", class: "button files", onclick: files }, text.files),
    ),
  );
  const box = dialog(title, h("h2", { dir: "auto" }, title), h("div", { class: "settings controls" }, form));
}

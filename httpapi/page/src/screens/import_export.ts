// The screen for import, export and backup.

import { h } from "../base/view.ts";
import { isAdmin } from "../data/role.ts";
import { route } from "../data/route.ts";
import { download } from "../data/transfer.ts";
import type { ScreenSpec } from "../ui/screen.ts";
import { mayWrite } from "../ui/sharing.ts";
import { task } from "./controls.ts";
import { exportSection } from "./export.ts";
import { importSection } from "./import.ts";
import { feedSection } from "./public_links.ts";
import { section, settingsScreen } from "./settings.ts";

const text = TEXTS("import");

function backupSection(): HTMLElement {
  const job = task();
  const button = h(
    "button",
    { class: "button backup", onclick: () => job.run(() => download("/v1/backup")) },
    text.downloadBackup,
  );
  const bar = h("progress", { "aria-label": text.downloadBackup, hidden: () => !job.running() });
  return section(text.backup, h("p", { class: "soft" }, text.backupHelp), button, bar, job.error);
}

export function screen(): ScreenSpec {
  const list = route().query.get("list") ?? undefined;
  const importer = importSection(list && mayWrite(list) ? list : undefined);
  const spec = settingsScreen(
    "controls",
    text.title,
    importer.node,
    exportSection(list),
    isAdmin() && backupSection(),
    feedSection(),
  );
  acceptDrops(spec.rows, importer.take);
  return spec;
}

function acceptDrops(area: HTMLElement, take: (files: FileList) => void): void {
  area.addEventListener("dragover", (event) => {
    if (!event.dataTransfer?.types.includes("Files")) return;
    event.preventDefault();
    area.classList.add("over");
  });
  area.addEventListener("dragleave", () => area.classList.remove("over"));
  area.addEventListener("drop", (event) => {
    if (!event.dataTransfer?.files.length) return;
    event.preventDefault();
    area.classList.remove("over");
    take(event.dataTransfer.files);
  });
}

// The screen for import and export.

import type { ScreenSpec } from "../screen.ts";
import { texts } from "../ui/texts.ts";
import { h } from "../view.ts";
import { settingsScreen } from "./settings.ts";

const t = texts(
  { title: "Import and export", help: "Use the command line: todo import, todo export" },
  { title: "Import und Export", help: "Benutze die Kommandozeile: todo import, todo export" },
);

export function screen(): ScreenSpec {
  return settingsScreen("import-export", t.title, h("p", {}, t.help));
}

// The screen for reminders.

import type { ScreenSpec } from "../screen.ts";
import { texts } from "../ui/texts.ts";
import { h } from "../view.ts";
import { settingsScreen } from "./settings.ts";

const t = texts(
  { title: "Reminders", help: "The command line chooses where reminders go. See: todo help" },
  { title: "Erinnerungen", help: "Die Kommandozeile bestimmt, wohin Erinnerungen gehen. Siehe: todo help" },
);

export function screen(): ScreenSpec {
  return settingsScreen("reminders", t.title, h("p", {}, t.help));
}

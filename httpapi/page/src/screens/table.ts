// The screens that are loaded on demand. A row gives a screen its address and its place in the navigation and the
// command palette.

import { texts } from "../base/texts.ts";
import { isAdmin } from "../data/role.ts";
import { signedInAs } from "../data/session.ts";
import type { ScreenSpec } from "../ui/screen.ts";

export type ScreenRow = [
  path: "/account" | `/settings/${string}`,
  icon: string,
  title: string | (() => string),
  load: () => Promise<{ screen(): ScreenSpec }>,
  offered?: () => unknown, // the default is always
];

// biome-ignore format: one screen a line
export const screenTable: ScreenRow[] = [
  ["/settings/reminders", "bell", texts("Reminders", "Erinnerungen"), () => import("./reminders.ts")],
  ["/settings/import", "file", texts("Import and export", "Import und Export"), () => import("./import_export.ts")],
  ["/settings/phone", "phone", texts("Connect a phone", "Telefon verbinden"), () => import("./phone.ts")],
  ["/settings/people", "people", texts("People", "Personen"), () => import("./people.ts"), isAdmin],
  ["/settings/cluster", "nodes", "Cluster", () => import("./cluster.ts"), isAdmin],
  ["/settings/language", "today", texts("Language and dates", "Sprache und Datum"), () => import("./language.ts")],
  ["/account", "person", () => signedInAs() || texts("Account", "Konto"), () => import("./account.ts"), signedInAs],
];

// The screens that are loaded on demand. A row gives a screen its address and its place in the navigation and the
// command palette.

import { t } from "../base/messages.ts";
import { isAdmin } from "../data/role.ts";
import { signedInAs } from "../data/session.ts";
import type { ScreenSpec } from "../ui/screen.ts";

export type ScreenRow = [
  path: "/account" | "/group" | "/trash" | "/news" | "/settings" | `/settings/${string}`,
  icon: string,
  title: string | (() => string),
  load: () => Promise<{ screen(): ScreenSpec }>,
  offered?: () => unknown, // the default is always
];

// biome-ignore format: one screen a line
export const screenTable: ScreenRow[] = [
  ["/news", "news", TEXTS("screens").news, () => import("./news.ts"), signedInAs],
  ["/trash", "trash", t.Trash, () => import("./trash.ts")],
  ["/settings", "knobs", TEXTS("screens").settings, () => import("./all_settings.ts")],
  ["/settings/reminders", "bell", TEXTS("screens").reminders, () => import("./reminders.ts")],
  ["/settings/import", "file", TEXTS("screens").import, () => import("./import_export.ts")],
  ["/settings/phone", "phone", TEXTS("screens").phone, () => import("./phone.ts")],
  ["/settings/people", "people", TEXTS("screens").people, () => import("./people.ts"), isAdmin],
  ["/settings/cluster", "nodes", "Cluster", () => import("./cluster.ts"), isAdmin],
  ["/settings/language", "today", TEXTS("screens").language, () => import("./language.ts")],
  ["/account", "person", () => signedInAs() || TEXTS("screens").account, () => import("./account.ts"), signedInAs],
  ["/group", "nodes", t.Nodes, () => import("./nodes.ts")],
];

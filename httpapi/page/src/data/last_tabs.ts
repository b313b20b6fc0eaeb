// The tabs that the user last chose on this device. The navigation leads back to them.

import { setting } from "../base/storage.ts";
import type { Signal } from "../base/view.ts";
import { person } from "./client.ts";
import { listPath } from "./route.ts";
import { lists } from "./store.ts";

const settings = new Map<string, Signal<string>>();

/** lastTab returns the remembered tab of a list, or else of Upcoming. It is "" for the usual one. */
export function lastTab(list = ""): Signal<string> {
  const key = `tab ${person} ${lists().get(list)?.id ?? list}`;
  const tab = settings.get(key) ?? setting(key);
  settings.set(key, tab);
  return tab;
}

/** lastTabPath returns the address of that tab. */
export function lastTabPath(list?: string): string {
  const path = list ? listPath(list) : "/upcoming";
  const by = lastTab(list)();
  return by ? `${path}?by=${by}` : path;
}

// Remembers the screen on which the app opens next time. data/route.ts opens it.

import { effect, until } from "../base/view.ts";
import { backgroundPath, lastScreen, navigate, openedOn, route } from "../data/route.ts";
import { fullyLoaded, lists } from "../data/store.ts";
import { connected } from "../data/stream.ts";

/** leaveLostList goes to Lists if the app opened on a list that was renamed, deleted or unshared meanwhile. */
async function leaveLostList(): Promise<void> {
  await until(() => connected() && fullyLoaded());
  const { view, list } = route();
  if (view === "list" && backgroundPath() === openedOn && !lists().has(list)) navigate("/lists");
}

/** keepLastScreen saves each screen with to-dos or lists. Signing out forgets it, because it may name a list. */
export function keepLastScreen(): void {
  const saved = lastScreen();
  effect(() => {
    const { view } = route();
    const path = backgroundPath().replace(/&from=[^&]*/, ""); // a calendar opens on today
    if (/^(today|upcoming|mine|lists?|news)$/.test(view)) saved.set(view === "today" ? "" : path);
  });
  addEventListener("pagehide", () => document.body.hidden && saved.set("")); // see leave in base/storage.ts
  if (openedOn) void leaveLostList();
}

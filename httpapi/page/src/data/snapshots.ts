// Saves the store in the browser, so that the page can start offline.

import { dbPut } from "../base/storage.ts";
import { effect } from "../base/view.ts";
import { preferences } from "./preferences.ts";
import { lastEventId, storedEntries, storedLists, takeSnapshot } from "./store.ts";

/** saveSnapshots saves the store after each change. A larger store takes longer to save, so it waits for more changes. */
export function saveSnapshots(): void {
  let timer = 0;
  const save = (): void => {
    if (!timer) return;
    clearTimeout(timer);
    timer = 0;
    void dbPut("picture", "all", { ...takeSnapshot(lastEventId), preferences: preferences() });
  };
  effect(() => {
    storedLists();
    preferences();
    const wait = storedEntries().length / 5; // ms: 2 s for 10,000 to-dos
    timer ||= window.setTimeout(save, wait);
  });
  document.addEventListener("visibilitychange", () => document.hidden && save());
}

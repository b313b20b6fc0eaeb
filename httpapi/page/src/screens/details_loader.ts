// Shows the details of the open to-do. Their code is not needed for the first rows, so it is loaded right after those.

import { effect, h, signal } from "../base/view.ts";
import { closeEntry, route } from "../data/route.ts";
import { toast } from "../ui/toast.ts";

const isLoaded = signal(false);
const isWaiting = (): boolean => route().open !== undefined && !isLoaded();
const holder = h("div", { class: "panel", "aria-busy": () => isWaiting() && "true" });

async function load(): Promise<void> {
  const module = await import("./details.ts");
  if (!isLoaded()) module.showOpenEntry(holder);
  isLoaded.set(true);
}

/** preloadDetails loads the code ahead, so that the first tap on a row need not wait and works offline. */
export function preloadDetails(): void {
  load().catch(() => {}); // opening a to-do tries again
}

/** openDetails returns the element that holds the open to-do. */
export function openDetails(): HTMLElement {
  const fail = (error: string): void => {
    toast(error);
    closeEntry();
  };
  effect(() => isWaiting() && load().catch(fail));
  return holder;
}

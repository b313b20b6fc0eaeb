// The theme of this device: light, dark, or "" for the system's.

import { setting } from "../base/storage.ts";
import { effect, type Signal } from "../base/view.ts";

export const theme: Signal<string> = setting("theme");

/** useTheme applies the theme, now and when it changes. */
export function useTheme(): void {
  effect(() => {
    document.documentElement.dataset.theme = theme();
  });
}

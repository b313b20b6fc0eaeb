// Rows with a button that removes them. After a tap they stay for a few seconds, so that no other row comes under the finger.

import "./removable_rows.css";
import { computed, each, effect, type Row } from "../base/view.ts";
import { holdTapped, inPlace } from "../data/holds.ts";

/** holdOnTap holds the row with a key, unless a key press has made the click. */
export function holdOnTap(click: MouseEvent, key: string): void {
  if (click.detail > 0) holdTapped(key);
}

/** eachRemovable is each for such rows. A row that items no longer has is inert until it leaves. It returns the rows shown. */
export function eachRemovable<T>(
  parent: HTMLElement,
  items: () => T[],
  key: (item: T) => string,
  make: (item: T) => Row<T>,
): () => T[] {
  const presentKeys = computed(() => new Set(items().map(key)));
  const shown = inPlace(items, key);
  each(parent, shown, key, (item) => {
    const row = make(item);
    row.node.addEventListener("click", (click) => holdOnTap(click, key(item)), { capture: true });
    effect(() => {
      row.node.inert = !presentKeys().has(key(item));
    });
    return row;
  });
  return shown;
}

// The sentences about waiting changes that were dropped. The browser keeps them until the user closes them.

import { dbGet, dbPut } from "../base/storage.ts";
import { type Signal, signal } from "../base/view.ts";

export const dropped: Signal<string[]> = signal<string[]>([]);

export function setDropped(all: string[]): void {
  dropped.set([...new Set(all)]);
  void dbPut("picture", "dropped", dropped());
}

/** loadDropped shows the sentences that an earlier visit has left. */
export async function loadDropped(): Promise<void> {
  const saved = await dbGet<string[]>("picture", "dropped");
  if (Array.isArray(saved)) dropped.set([...new Set([...saved, ...dropped()])]);
}

// Keeps the focused row and the open details on the same to-do, so that all keys act on one.

import type { Entry } from "../base/types.ts";
import { flush } from "../base/view.ts";
import { findEntry, rowKey } from "../data/changes.ts";
import { closeEntry, openEntry, route } from "../data/route.ts";
import { focusedKey } from "./actions.ts";

/** openKey returns the row key of the to-do in the details, if there is one. */
function openKey(): string | undefined {
  const { open } = route();
  const e = open && findEntry(open.list, open.id);
  return e && rowKey(e);
}

/** followInDetails shows a to-do in the details, if they are open. */
export function followInDetails(e: Entry): void {
  if (!route().open || openKey() === rowKey(e)) return;
  if (e.id) openEntry(e.list, e.id);
  else closeEntry(); // a to-do without an id has no details yet
  flush();
  focusedKey.set(rowKey(e)); // the row of a past date has another key than its to-do
}

/** returnToDetails aims the keys at the open to-do again, after the focus was left in a row that the user did not open. */
export function returnToDetails(): void {
  const isAstray = document.activeElement?.closest(".rows") && !document.activeElement.closest("li.row.open");
  if (isAstray) document.querySelector<HTMLElement>("aside.details")?.focus({ preventScroll: true });
}

/** leaveRow takes the focus out of a row that the mouse ticks or drags, because typed words would act there. */
export function leaveRow(row: HTMLElement): void {
  row.closest<HTMLElement>(".rows")?.focus({ preventScroll: true });
  focusedKey.set(openKey() ?? focusedKey());
}

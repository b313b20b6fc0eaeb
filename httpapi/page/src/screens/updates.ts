// Reloads the page when its document is out of date: after an upgrade, or with another language, name, role or set of nodes.

import { isSignedOut, mainScript, readShell, updateCopy } from "../base/offline_copy.ts";
import { storageError } from "../base/storage.ts";
import type { InitialData } from "../base/types.ts";
import { pending } from "../data/changes.ts";
import { writesUnderWay } from "../data/client.ts";
import { unsentComments } from "../data/comment_counts.ts";
import { draftError } from "../data/drafts.ts";
import { route } from "../data/route.ts";
import { isSelecting } from "../ui/actions.ts";

/** identity returns all in a document that takes a reload to change. */
const identity = (script: string, { person, members }: InitialData): string =>
  JSON.stringify([mainScript.exec(script)?.[0], person, members]);

/** nextDocument returns the document that a reload would show. It throws if that is not to be had. */
const nextDocument = async (): Promise<string> => (globalThis.caches ? updateCopy() : (await readShell()).text());

/** reloadAnew reloads the page with the node's present document, if a node answers. */
export const reloadAnew = (): Promise<void> =>
  nextDocument()
    .catch(() => {})
    .then(() => location.reload());

/** isBusy reports whether something is typed, picked or sent. Files are picked, and secrets shown once, in to-dos, dialogs and settings. */
function isBusy(): boolean {
  const fields = [...document.querySelectorAll<HTMLInputElement>("input:not([type=checkbox]), textarea")];
  const typed = draftError() || fields.some((field) => field.value || field === document.activeElement);
  const picked = isSelecting() || route().open || document.querySelector("dialog[open], .handover");
  const sent = pending().length + unsentComments() + writesUnderWay > 0 || storageError();
  return Boolean(typed || picked || sent) || /settings|account/.test(route().view);
}

/** hasJustReloaded reports whether this start is the result of an update. One address may lead to two releases in turn. */
function hasJustReloaded(): boolean {
  try {
    const updated = sessionStorage.getItem("updated");
    sessionStorage.removeItem("updated");
    return updated !== null;
  } catch {
    return true;
  }
}

function reload(): void {
  try {
    sessionStorage.setItem("updated", "");
  } catch {
    // Then no start reloads.
  }
  location.reload();
}

/** followUpdates looks for a new document whenever the page comes into view. Once the user has acted, it waits for the next time. */
export function followUpdates(start: InitialData): void {
  const own = identity(document.querySelector<HTMLScriptElement>("script[src]")?.src ?? "", start);
  let isOutdated = false;
  let hasActed = hasJustReloaded() || navigator.userActivation?.hasBeenActive;
  const reloadIfFree = (): unknown => isOutdated && !document.hidden && !hasActed && !isBusy() && reload();
  const look = async (): Promise<void> => {
    const html = await nextDocument();
    const data = /id="start">(.*?)<\/script>/s.exec(html)?.[1];
    isOutdated = data !== undefined && !isSignedOut(html) && identity(html, JSON.parse(data)) !== own;
    reloadIfFree();
  };
  for (const type of ["pointerdown", "keydown", "wheel"]) {
    addEventListener(type, () => (hasActed = true), { capture: true, passive: true });
  }
  document.addEventListener("visibilitychange", () => {
    if (document.hidden) return;
    hasActed = false;
    if (globalThis.caches) reloadIfFree(); // the copy has it, so that takes no request
    look().catch(() => {});
  });
  if (!start.last) look().catch(() => {});
}

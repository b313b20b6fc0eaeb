// Lets the browser ask before it leaves a page that has the only copy of typed text or of a waiting change.

import { storageError } from "../base/storage.ts";
import { effect } from "../base/view.ts";
import { pending } from "../data/changes.ts";
import { unsentComments } from "../data/comment_counts.ts";
import { draftError } from "../data/drafts.ts";

function hasOnlyCopy(): boolean {
  if (draftError()) return true;
  return storageError() !== "" && pending().length + unsentComments() > 0;
}

function ask(event: Event): void {
  const hasSessionEnded = document.body.hidden;
  if (!hasSessionEnded) event.preventDefault();
}

/** askBeforeLosingText listens only while something would be lost, because a listener keeps a page out of the back-forward cache. */
export function askBeforeLosingText(): void {
  effect(() => {
    if (hasOnlyCopy()) addEventListener("beforeunload", ask);
    else removeEventListener("beforeunload", ask);
  });
}

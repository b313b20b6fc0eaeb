// Delays the requests of the details while the arrow keys may only be passing their to-do.

import { onCleanup, signal } from "../base/view.ts";

const shortestLookMs = 400;

/** isFollowingRow reports whether new details replace open ones while the keyboard is in the rows. */
function isFollowingRow(): boolean {
  const isInRow = document.activeElement?.matches("li.row input") ?? false;
  return isInRow && document.querySelector("aside.details") !== null;
}

/**
 * watchForLook returns a signal that is true once the user looks at the details that are being made. After an arrow key
 * that takes a pause. Requests wait for the signal, so passed to-dos send none and keep their new comments.
 */
export function watchForLook(): () => boolean {
  if (!isFollowingRow()) return () => true;

  const isLookedAt = signal(false);
  const timer = setTimeout(() => isLookedAt.set(true), shortestLookMs);
  onCleanup(() => clearTimeout(timer));
  return isLookedAt;
}

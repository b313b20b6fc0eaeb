// Delays the requests of the details while the arrow keys may only be passing their to-do.

import { onCleanup, signal } from "../base/view.ts";

const delayMs = 400; // longer than the pause between quick presses of a key

/** isFollowingRow reports whether new details replace open ones while the keyboard is in the rows. */
function isFollowingRow(): boolean {
  const isInRow = document.activeElement?.matches("li.row input") ?? false;
  return isInRow && document.querySelector("aside.details") !== null;
}

/**
 * delayRequests returns a signal that is true when new details may load their comments and subtasks. If they follow the
 * focused row, it becomes true after delayMs. So a to-do that the user passes costs no request, and stays unread.
 */
export function delayRequests(): () => boolean {
  if (!isFollowingRow()) return () => true;

  const mayRequest = signal(false);
  const timer = setTimeout(() => mayRequest.set(true), delayMs);
  onCleanup(() => clearTimeout(timer));
  return mayRequest;
}

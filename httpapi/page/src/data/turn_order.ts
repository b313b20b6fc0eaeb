// Who has which turn of a to-do, as pure functions.

import type { Entry, Fields } from "../base/types.ts";
import { swapped } from "./turns.ts";

/**
 * turnOrder returns the assignee, and then the people whom the next completions assign, for one round. The first is "" if nobody is
 * assigned. mayWrite tells who still counts.
 */
export function turnOrder(e: Entry, mayWrite: (name: string) => boolean): string[] {
  const { assignee = "", rotation = [], instead_of: owner = assignee } = e;
  const at = rotation.indexOf(owner);
  const round = [...rotation.slice(at + 1), ...rotation.slice(0, at + 1)];
  const next = owner === assignee ? round.filter((name) => name !== owner) : round;
  return [assignee && mayWrite(assignee) ? assignee : "", ...next.filter(mayWrite)];
}

/** swapsWith returns the person who would get the current turn by a swap, or undefined unless both people still count. */
export function swapsWith(e: Entry, mayWrite: (name: string) => boolean): string | undefined {
  const { assignee = "", rotation = [], instead_of: owner = assignee } = e;
  const [current, next] = turnOrder(e, mayWrite);
  const hasTurn = current && rotation.includes(owner) && mayWrite(owner);
  return hasTurn && next !== owner ? next : undefined;
}

/** exchanged returns the fields that exchange two people of the rotation. The current turn goes with its place. */
export function exchanged(e: Entry, a: string, b: string): Fields {
  if (a === e.assignee || b === e.assignee) return swapped(e, a === e.assignee ? b : a);
  return { rotation: e.rotation?.map((name) => (name === a ? b : name === b ? a : name)) };
}

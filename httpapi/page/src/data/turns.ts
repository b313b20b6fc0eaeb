// The rules for taking back a completion, and for skipping, handing over and swapping a turn, as pure functions.

import type { Entry, Fields } from "../base/types.ts";

/** A TurnEdit acts on the occurrence of a repeating to-do that the user saw. */
export interface TurnEdit {
  op: "reopen" | "skip" | "hand_over";
  occurrence?: string; // when the to-do was last completed, "" for never
  set?: Fields; // of hand_over: the assignee
  old?: Fields; // of skip: the date; of hand_over: the assignee
  etag?: string;
}

export const isTurnEdit = (edit: { op: string }): boolean => /^(reopen|skip|hand_over)$/.test(edit.op);

/**
 * turnOutcome tells what becomes of a turn edit, given the current to-do. It is needless if others have taken back the
 * completion, or moved the to-do off the skipped day. A hand-over clashes if the turn is another one by now.
 */
export function turnOutcome(
  edit: Omit<TurnEdit, "op"> & { op: string },
  current: Entry,
): "send" | "needless" | "clash" {
  const [seen, completed] = [edit.occurrence ?? "", current.completed ?? ""];
  if (edit.op === "reopen") return Date.parse(completed) >= Date.parse(seen) ? "send" : "needless";
  if (edit.op === "skip") return current.date === edit.old?.date ? "send" : "needless";
  if (current.assignee === edit.set?.assignee) return "needless";
  return completed === seen && current.assignee === edit.old?.assignee ? "send" : "clash";
}

/** insteadOf returns whose turn the assignee has after an edit. A hand-over remembers that, and a plain change of the people forgets it. */
export function insteadOf(e: Entry, op: string, set: Fields = {}): string | undefined {
  const { assignee = e.assignee, rotation = e.rotation } = set;
  if (op !== "hand_over")
    return assignee === e.assignee && `${rotation}` === `${e.rotation}` ? e.instead_of : undefined;
  const person = e.instead_of ?? e.assignee;
  return rotation?.find((name) => name === person && name !== assignee);
}

/** swapped returns the fields that exchange the person whose turn it is with another of the rotation. */
export function swapped(e: Entry, other: string): Fields {
  const person = e.instead_of ?? e.assignee ?? "";
  return {
    assignee: other,
    rotation: e.rotation?.map((name) => (name === person ? other : name === other ? person : name)),
  };
}

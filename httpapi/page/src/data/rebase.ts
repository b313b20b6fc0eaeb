// The node makes more of a change than the page can show: it reads a typed line, advances a repeat and adds a reminder.
// These pure functions put the later waiting edits on top of that result, so that none clashes with the user's own change.

import { same } from "../base/merge.ts";
import type { Entry, Fields } from "../base/types.ts";
import { type Change, type Edit, keyOf } from "./queue.ts";
import { isToggle } from "./ticks.ts";

type Name = keyof Fields;

/** An Outcome is what a stored change of this browser did to one to-do. */
export interface Outcome {
  stored: Entry;
  at: string; // when the user made the change
  op?: Edit["op"] | "tick";
  wrote?: string[]; // the names of the fields that it wrote; unset if it added the to-do
  toggled?: boolean; // it completed, reopened or skipped to-dos
  ifMatch?: string; // the condition of its command
  isTheirs?: boolean; // somebody else made the same change first
}

interface Body {
  commands?: { list: string; id: number; if_match?: string }[];
}

/** The node writes these when a repeat moves to another occurrence. */
const occurrenceFields: Name[] = ["date", "time", "repeat", "start", "remind", "done"];
const turnFields: Name[] = ["assignee", "rotation"];

/** unnamedFields returns the fields that a command without a condition may have written, beside those that it names. */
function unnamedFields(c: Change, edit: Edit | undefined, stored: Entry): Name[] {
  if (c.whole?.section) return ["section"];
  if (!edit) return c.edits ? occurrenceFields : []; // a subtask follows its repeating parent
  if (edit.op === "reopen") return [...occurrenceFields, ...turnFields];
  return edit.op === "move" && !stored.assignee ? turnFields : []; // its people may lack the right to the new list
}

/** advancesTheirs reports whether a tick has moved a field on from a value that others set, and that the user has not seen. */
function advancesTheirs(name: Name, edit?: Edit, before?: Entry): boolean {
  const { set, old = {} } = edit ?? {};
  if (!before || !set?.done || name in set) return false;
  return name in old && !same(old[name], before[name]);
}

/** outcomeOf describes what a change did to a to-do. edit is the part of the change that names it, if there is one. */
export function outcomeOf(c: Change, stored: Entry, edit?: Edit): Outcome {
  const isSame = (e: { list: string; id: number }): boolean => e.id === stored.id && e.list === stored.list;
  const ifMatch = (c.body as Body | undefined)?.commands?.find(isSame)?.if_match;
  const outcome: Outcome = { stored, at: c.at, op: edit?.set?.done ? "tick" : edit?.op, toggled: isToggle(c), ifMatch };
  if (c.typed || edit?.op === "add") return outcome;

  // The version before the change is known only if the node has checked it. An undo leaves out what others have changed.
  const before = [...(c.bases ?? []), ...(c.saw ?? [])].find((e) => isSame(e) && (c.undo || `"${e.etag}"` === ifMatch));
  const names = Object.keys({ ...before, ...stored }) as Name[];
  const unnamed = before ? names.filter((name) => !same(before[name], stored[name])) : unnamedFields(c, edit, stored);
  const wrote = [...unnamed, ...Object.keys({ ...edit?.set, ...edit?.next })] as Name[];
  return { ...outcome, wrote: wrote.filter((name) => !advancesTheirs(name, edit, before)) };
}

/** rebasedEdit returns an edit that has seen an outcome. edited has the fields that an earlier waiting edit sets. */
function rebasedEdit(edit: Edit, outcome: Outcome, edited: Set<string>): Edit {
  const { stored, at, op, wrote, toggled, ifMatch, isTheirs } = outcome;
  const { etag, seen, occurrence, old, set } = edit;
  if (edit.op === "delete") {
    const othersCameFirst = isTheirs || (etag && ifMatch && ifMatch !== `"${etag}"`);
    return etag === undefined || othersCameFirst ? edit : { ...edit, etag: stored.etag };
  }

  const followsTick = op === "tick" && occurrence === at; // the page shows a waiting tick with that time
  const wasAdded = !wrote; // then it came after all earlier ticks of its parent
  const now: Edit = {
    ...edit,
    ...((toggled || wasAdded) && seen && seen < stored.rev && { seen: stored.rev }),
    ...(followsTick && { occurrence: stored.completed }),
  };
  const sawResult = Number(etag?.split(".")[1]) >= stored.rev;
  const meansSameOccurrence = op === "tick" ? occurrence !== undefined : op === "skip" && edit.op === "skip";
  const getsBase = followsTick || !(sawResult || meansSameOccurrence);
  for (const name of old && getsBase ? (Object.keys({ ...old, ...set }) as Name[]) : []) {
    if (!edited.has(name) && (wasAdded || wrote.includes(name))) now.old = { ...now.old, [name]: stored[name] };
  }
  for (const name in set) if (name !== "date" || !edit.keepsDay) edited.add(name);
  if (edit.op === "skip" && edit.next) edited.add("date");
  return now;
}

/** postponesNewRepeat reports whether an edit gives another day or time to a new to-do that has turned out to repeat. */
function postponesNewRepeat({ set, keepsDay }: Edit, { stored, wrote }: Outcome): boolean {
  const moves = keepsDay ? stored.time && set?.time : set?.date; // a first time is for all dates
  return Boolean(!wrote && stored.repeat && stored.repeat_from !== "done" && moves && set?.repeat === undefined);
}

/**
 * rebaser returns a function for the waiting changes, in their order. The next edit of each field that the user's own change has
 * written gets the stored value as its base. Other bases stay, so a change by somebody else still clashes. Ticks and deletes count
 * as having seen the change. A change that names none of its to-dos is returned as it is.
 */
export function rebaser(outcomes: Outcome[]): (c: Change) => Change {
  const byKey = new Map<string, [Outcome, Set<string>]>();
  const byUid: typeof byKey = new Map(); // finds a new subtask that waits to be moved with its parent
  for (const outcome of outcomes) {
    const edited = new Set(["tags"]); // they merge as sets, which needs the tags that the user saw
    const { list, id, uid } = outcome.stored;
    byKey.set(keyOf(list, id), [outcome, edited]);
    if (uid) byUid.set(uid, [outcome, edited]);
  }
  return (c) => {
    let { scope } = c;
    const edits = c.edits?.map((edit) => {
      const found = byKey.get(keyOf(edit.list, edit.id)) ?? byUid.get(edit.uid ?? "");
      if (!found) return edit;
      if (edit.to && edit.as) byKey.set(keyOf(edit.to, edit.as), found); // later edits name it by that provisional id
      if (postponesNewRepeat(edit, found[0])) scope ??= "occurrence";
      return rebasedEdit(edit, ...found);
    });
    return edits?.some((edit, i) => edit !== c.edits?.[i]) ? { ...c, scope, edits } : c;
  };
}

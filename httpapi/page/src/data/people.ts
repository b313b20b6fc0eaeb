// Who can be assigned in a list. Names and rights change without the rev of a to-do, so they are checked against the shares.

import type { Entry } from "../base/types.ts";
import { type Signal, signal } from "../base/view.ts";
import { get } from "./client.ts";
import { signedInAs } from "./session.ts";
import { lists, replaceEntry } from "./store.ts";

interface Writers {
  rev?: number; // of the list, when the shares were asked for
  names: Signal<string[] | undefined>;
  reread?: boolean; // the to-dos were read again since
}

const known = new Map<string, Writers>();

const path = (list: string): string => `/v1/lists/${encodeURIComponent(list)}`;

/** writersOf returns the people who may write a list, or undefined until they are known. */
export function writersOf(list: string): string[] | undefined {
  const { rev, owner = signedInAs() } = lists().get(list) ?? {};
  const writers = known.get(list) ?? { names: signal<string[] | undefined>(undefined) };
  known.set(list, writers);
  if (writers.rev !== rev) {
    writers.rev = rev;
    get<{ shares: { person: string; may: string }[] }>(`${path(list)}/shares`).then(
      ({ shares }) => {
        if (writers.rev !== rev) return;
        writers.reread = false;
        writers.names.set([owner, ...shares.filter((s) => s.may === "write").map((s) => s.person)]);
      },
      () => (writers.rev = undefined),
    );
  }
  return writers.names();
}

/** counts reports whether a person of a to-do may write its list. If not, they may have a new name, so the to-dos are read again. */
export function counts({ list }: Entry, name: string): boolean {
  if (writersOf(list)?.includes(name) ?? true) return true;
  const writers = known.get(list) as Writers;
  if (!writers.reread) {
    writers.reread = true;
    get<{ entries: Entry[] }>(`${path(list)}/entries`, {
      filter: "open & (has:assignee | has:rotation)",
      limit: "1000",
    }).then(
      (page) => page.entries.forEach(replaceEntry),
      () => {},
    );
  }
  return false;
}

/** assigneeOf returns the assignee of a to-do, or "" if there is none who may write the list. */
export const assigneeOf = (e: Entry): string => (e.assignee && counts(e, e.assignee) ? e.assignee : "");

// The rules of sections as pure functions.

import type { Entry } from "../base/types.ts";

/** A SectionRename renames a section, or deletes it if to is "". */
export interface SectionRename {
  from: string;
  to: string;
}

/** A Group is a section with its rows. The name is "" for the to-dos without a section. */
export interface Group<T> {
  name: string;
  items: T[];
}

/**
 * groupBySection groups the rows of a tree. Those without a section come first, then the listed sections, then the others
 * by name. A subtask stays with its parent.
 */
export function groupBySection<T extends { e: Entry; depth?: number }>(items: T[], listed: string[]): Group<T>[] {
  let name = "";
  const groups = Map.groupBy(items, ({ e, depth }) => {
    name = depth ? name : (e.section ?? "");
    return name;
  });
  const names = new Set(["", ...listed, ...[...groups.keys()].sort()]);
  return [...names].map((name) => ({ name, items: groups.get(name) ?? [] }));
}

/** renamedSections returns the order of sections after a rename. A merged section stays at the place of the other. */
export function renamedSections(listed: string[], { from, to }: SectionRename): string[] {
  return listed.flatMap((name) => (name !== from ? name : to && !listed.includes(to) ? to : []));
}

// The rules of sections as pure functions.

import type { Entry } from "../base/types.ts";

/** A SectionRename renames a section, or deletes it if to is "". */
export interface SectionRename {
  from: string;
  to: string;
}

/** A SectionPlace moves a section next to another. Without before and after, it adds the section last. */
export interface SectionPlace {
  name: string;
  before?: string;
  after?: string;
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

/** placedSections returns the order of sections after one was added or moved. A move needs both sections. */
export function placedSections(listed: string[], { name, before, after }: SectionPlace): string[] {
  const neighbour = before ?? after;
  if (!neighbour) return [...new Set([...listed, name])];
  const others = listed.filter((other) => other !== name);
  const at = others.indexOf(neighbour);
  return at < 0 || !listed.includes(name) ? listed : others.toSpliced(before ? at : at + 1, 0, name);
}

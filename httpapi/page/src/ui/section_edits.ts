// The changes of a list's sections. Each names only its own section, so it leaves alone what others do meanwhile.

import { t } from "../base/messages.ts";
import { editList, entries } from "../data/changes.ts";
import { groupBySection, type SectionPlace } from "../data/sections.ts";
import { listedSections, sectionTexts } from "./sections.ts";

/** The API's limit on the sections of a list. */
export const maxSections = 50;

/** The API's limit on the name of a section, in code points. */
export const maxSectionName = 64;

/** sectionName returns a typed text as the cluster would store it, or "" if it is no valid name. */
export function sectionName(text: string): string {
  const name = text
    .replace(/[\s\p{Cc}]+/gu, " ")
    .trim()
    .normalize();
  return [...name].length > maxSectionName || name === "." || name === ".." ? "" : name;
}

/** sectionNames returns the listed sections, then those that only open to-dos name. */
export function sectionNames(list: string): string[] {
  const tops = entries().flatMap((e) => (e.list === list && !e.done && !e.parent ? { e } : []));
  return groupBySection(tops, listedSections(list))
    .slice(1)
    .map(({ name }) => name);
}

/** place queues a change of the order. */
function place(list: string, listing: SectionPlace): void {
  editList({ op: "patch", list, listing }, t.changed(sectionTexts.Sections));
}

/** addSection adds a section after the listed ones. */
export const addSection = (list: string, name: string): void => place(list, { name });

/** moveSection exchanges a section with the one above or below it. Only listed sections have a place, so it may add some. */
export function moveSection(list: string, name: string, by: 1 | -1): void {
  const [names, listed] = [sectionNames(list), listedSections(list)];
  const at = names.indexOf(name);
  const other = names[at + by];
  if (at < 0 || !other) return;
  for (const unlisted of names.slice(listed.length, Math.max(at, at + by) + 1)) addSection(list, unlisted);
  place(list, by > 0 ? { name, after: other } : { name, before: other });
}

/** renameSection renames a section with its to-dos, or deletes it if to is "". */
export function renameSection(list: string, from: string, to: string, says = t.changed(sectionTexts.Sections)): void {
  editList({ op: "patch", list, section: { from, to } }, says);
}

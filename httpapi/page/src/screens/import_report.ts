// Shows the report of an import or of its preview.

import { dueText } from "../base/dates.ts";
import { language, t } from "../base/messages.ts";
import { repeatText } from "../base/repeat.ts";
import { h } from "../base/view.ts";
import { listPath } from "../data/route.ts";
import { lists } from "../data/store.ts";
import type { ImportLine, ImportReport } from "../data/transfer.ts";
import { listTitle } from "../ui/row.ts";

const text = TEXTS("import");

const maxRemarks = 200; // shown; a report has up to 10,000
const maxPreview = 20; // rows
const maxPlaces = 5; // of a repeated remark

export const stored = (r: ImportReport): number => r.added + r.changed + r.left;

/** counts is "12 new, 3 unchanged". */
export function counts(r: ImportReport): string {
  const names = Object.entries(text.counts) as [keyof typeof text.counts, string][];
  const parts = names.filter(([name]) => r[name]).map(([name, word]) => `${r[name].toLocaleString(language)} ${word}`);
  return parts.join(", ") || text.nothing;
}

/** receivingLists shows the lists that get to-dos. After the import they are links. */
export function receivingLists(r: ImportReport, oneList: boolean, done: boolean): HTMLElement {
  const all = oneList ? [{ name: r.list, entries: stored(r), created: !lists().has(r.list) }] : (r.lists ?? []);
  const rows = all.slice(0, maxRemarks).map((l) => {
    const name = done
      ? h("a", { class: "link", href: listPath(l.name), dir: "auto" }, listTitle(l.name))
      : h("span", { dir: "auto" }, listTitle(l.name));
    return h(
      "li",
      {},
      name,
      h("small", {}, text.todos(l.entries) + (done ? "" : `, ${l.created ? text.isNew : text.exists}`)),
    );
  });
  return h(
    "ul",
    { class: "receiving" },
    ...rows,
    all.length > maxRemarks && h("li", {}, text.moreRemarks(all.length - maxRemarks)),
  );
}

function previewRow({ preview: e = {}, list, did }: ImportLine, withList: boolean): HTMLElement {
  const tags = (e.tags ?? []).map((tag) => `#${tag}`);
  const facts = [
    e.done && t.Done,
    dueText(e),
    repeatText(e),
    e.priority && `p${e.priority}`,
    ...tags,
    e.assignee,
    withList && list,
    e.section,
  ];
  const notes = e.notes && h("small", { dir: "auto" }, e.notes.length > 120 ? `${e.notes.slice(0, 120)} …` : e.notes);
  const outcome = h(did === "added" ? "strong" : "span", {}, text.counts[did as keyof typeof text.counts]);
  return h(
    "li",
    {},
    h("div", {}, h("span", { dir: "auto" }, e.title ?? ""), notes || undefined),
    h("small", {}, ...facts.filter(Boolean).map((fact) => `${fact} · `), outcome),
  );
}

/** previewRows shows the first to-dos as they were read: the new ones, then the changed ones, then the others. */
export function previewRows(r: ImportReport): HTMLElement[] {
  const lines = Object.keys(text.counts).flatMap((did) => r.lines.filter((line) => line.preview && line.did === did));
  const rows = lines.slice(0, maxPreview).map((line) => previewRow(line, (r.lists?.length ?? 0) > 1));
  const note = rows.length < stored(r) ? text.firstOf({ n: rows.length, todos: text.todos(stored(r)) }) : "";
  return rows.length
    ? [h("h3", {}, `${text.preview} `, h("small", {}, note)), h("ul", { class: "read" }, ...rows)]
    : [];
}

/** lineRemarks returns the place and the text of each remark about a line. A repeated remark comes once, with its count. */
function lineRemarks(lines: ImportLine[]): string[][] {
  const byText = new Map<string, ImportLine[]>();
  for (const line of lines)
    for (const remark of line.remarks ?? []) byText.get(remark)?.push(line) ?? byText.set(remark, [line]);
  const place = (l: ImportLine) => [l.file, text.line(l.line)].filter(Boolean).join(", ");
  return [...byText].map(([remark, at]) => {
    const places = [...new Set(at.map(place))];
    const shown = places.slice(0, maxPlaces).join(" · ") + (places.length > maxPlaces ? " …" : "");
    return [at.length > 1 ? `${shown} (${text.times(at.length)})` : shown, remark];
  });
}

/** remarks shows what was left out or not understood. The node words these in English. */
export function remarks(r: ImportReport): HTMLElement[] {
  const all = [
    ...(r.remarks ?? []).map((remark) => ["", remark]),
    ...(r.columns ?? []).flatMap((c) => (c.remark ? [[c.name, c.remark]] : [])),
    ...lineRemarks(r.lines),
  ];
  const rows = all
    .slice(0, maxRemarks)
    .map(([where, remark]) => h("li", {}, h("div", {}, h("small", {}, where), h("span", { lang: "en" }, remark))));
  if (all.length > maxRemarks) rows.push(h("li", {}, text.moreRemarks(all.length - maxRemarks)));
  return all.length
    ? [
        h(
          "details",
          { open: all.length <= 5 || r.refused + r.changed > 0 },
          h("summary", {}, text.remarks(all.length)),
          h("ul", {}, ...rows),
        ),
      ]
    : [];
}

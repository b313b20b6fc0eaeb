// Reads a pasted list: its bullets, boxes, indents and headings.

export interface PastedLine {
  text: string;
  done: boolean;
  depth: number; // 0 at the top
  parent?: number; // the index of a line above
  section?: string; // the heading above it
}

const bullet = /^(?:[-*+–—](?:\s+|$)|[•◦▪▫‣·●○■]\s*|\d{1,3}\)\s+)/;
const heading = /^#{1,6}\s+(.*?)[\s#:]*$/;
const numbered = /^\d{1,3}\.\s+/;
const box = /^(?:\[([ xX]?)\](?!\()|([☑☒✅✓✔▣⊠🗸🗹🗷])|[☐□▢◻◽⬜❏❐❑❒◯⚪🔲🔳])[\uFE0E\uFE0F]?\s*/u;

/**
 * pastedLines returns the lines that have text. A line is below the last one that is indented less, up to maxDepth.
 * sectionOf returns the section for a Markdown heading. If that is "", the heading is a line like the others.
 */
export function pastedLines(
  text: string,
  maxDepth: number,
  sectionOf = (_heading: string): string => "",
): PastedLine[] {
  const lines = text.split(/\r\n|[\r\n\u2028]/);
  // "3. März" is a date, unless the text numbers its lines.
  const isNumbered = ["1.", "2."].every((n) => lines.some((line) => line.trim().startsWith(`${n} `)));
  const out: PastedLine[] = [];
  let above: { indent: number; index: number }[] = [];
  let section: string | undefined;
  for (const line of lines) {
    const title = heading.exec(line.trim())?.[1];
    if (title && sectionOf(title)) {
      [section, above] = [sectionOf(title), []];
      continue;
    }
    const indent = line.replaceAll("\t", "    ").search(/\S/);
    const item = title ?? line.trim().replace(isNumbered && numbered.test(line.trim()) ? numbered : bullet, "");
    const [mark = "", letter = "", tick] = box.exec(item) ?? [];
    if (item === mark) continue;
    above = above.filter((other) => other.indent < indent).slice(0, maxDepth);
    const done = Boolean(letter.trim() || tick);
    const index = out.push({
      text: item.slice(mark.length),
      done,
      depth: above.length,
      parent: above.at(-1)?.index,
      section,
    });
    above.push({ indent, index: index - 1 });
  }
  return out;
}

/** repeatedLines says of each line whether an earlier one in the same place is the same. A line with subtasks never is. */
export function repeatedLines(lines: PastedLine[]): boolean[] {
  const parents = new Set(lines.map((line) => line.parent));
  const seen = new Set<string>();
  return lines.map(({ text, done, parent, section }, i) => {
    const key = JSON.stringify([text.toLowerCase(), done, parent, section]);
    const isRepeated = seen.has(key) && !parents.has(i);
    seen.add(key);
    return isRepeated;
  });
}

// Reads a pasted list: its bullets, boxes and indents.

export interface PastedLine {
  text: string;
  done: boolean;
  depth: number; // 0 at the top
  parent?: number; // the index of a line above
}

const bullet = /^(?:[-*+–—](?:\s+|$)|[•◦▪▫‣·●○■]\s*|\d{1,3}\)\s+)/;
const numbered = /^\d{1,3}\.\s+/;
const box = /^(?:\[([ xX]?)\](?!\()|([☑☒✅✓✔])\uFE0F?|[☐□◻⬜]\uFE0F?)\s*/;

/** pastedLines returns the lines that have text. A line is below the last one that is indented less, up to maxDepth. */
export function pastedLines(text: string, maxDepth: number): PastedLine[] {
  const lines = text.split(/\r\n|[\r\n\u2028]/);
  // "3. März" is a date, unless the text numbers its lines.
  const isNumbered = ["1.", "2."].every((n) => lines.some((line) => line.trim().startsWith(`${n} `)));
  const out: PastedLine[] = [];
  let above: { indent: number; index: number }[] = [];
  for (const line of lines) {
    const indent = line.replaceAll("\t", "    ").search(/\S/);
    const item = line.trim().replace(isNumbered && numbered.test(line.trim()) ? numbered : bullet, "");
    const [mark = "", letter = "", tick] = box.exec(item) ?? [];
    if (item === mark) continue;
    above = above.filter((other) => other.indent < indent).slice(0, maxDepth);
    const done = Boolean(letter.trim() || tick);
    const index = out.push({ text: item.slice(mark.length), done, depth: above.length, parent: above.at(-1)?.index });
    above.push({ indent, index: index - 1 });
  }
  return out;
}

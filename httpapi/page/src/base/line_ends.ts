// A text area turns all line ends into LF. This puts the stored ones back.

/** linesOf splits a text into lines, each with its line end. */
const linesOf = (text: string): string[] => text.split(/(?<=\n|\r(?!\n))/);

/** hasMixedLineEnds reports whether the lines of a text end in several ways. An edit may then give a line the end of another. */
export const hasMixedLineEnds = (text: string): boolean => new Set(text.match(/\r\n?|\n/g)).size > 1;

/** withLineEndsOf gives each unchanged line of an edited text its old end. Other lines end as the first one did. */
export function withLineEndsOf(stored: string, edited: string): string {
  const usualEnd = /\r\n?|\n/.exec(stored)?.[0] ?? "\n";
  const storedLines = Map.groupBy(linesOf(stored), (line) => line.replace(/\r\n?/, "\n"));
  const restore = (line: string): string => storedLines.get(line)?.shift() ?? line.replace("\n", usualEnd);
  return linesOf(edited).map(restore).join("");
}

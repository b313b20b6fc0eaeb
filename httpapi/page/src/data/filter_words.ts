// Turns the words that people type into the node's filter language.

import { language } from "../base/locale.ts";

const english: [string, string][] = [
  ["no (?:due )?date", "no:date"],
  ["no (tag|priority|time)s?", "no:$1"],
  ["(?:next )?(\\d+) days?", "(due>=today & due<today+$1)"],
  ["[@](?=[^\\s@])([^\\s()&|]+)", "#$1"],
  ["recurring|repeating", "has:repeat"],
];

const german: [string, string][] = [
  ["(?:kein|ohne) datum", "no:date"],
  ["(?:nächste )?(\\d+) tage?", "(due>=today & due<today+$1)"],
  ["heute([+-]\\d+)?", "today$1"],
  ["morgen", "tomorrow"],
  ["gestern", "yesterday"],
  ["überfällig", "overdue"],
  ["fällig(?= *[<>=])", "due"],
  ["erledigt", "done"],
  ["offen", "open"],
];

/** filterOf translates phrases such as "no date", "7 days" and "@errand". Quoted text and tags stay as they are. */
export function filterOf(typed: string): string {
  const phrases = language === "de" ? [...english, ...german] : english;
  const translate = (text: string): string =>
    phrases.reduce(
      (out, [from, to]) =>
        out.replace(new RegExp(`(?<=^|[\\s()&|!<>=])(?<![+-] *)(?:${from})(?=$|[\\s()&|<>=])`, "gi"), to),
      text,
    );
  return typed
    .split(/("(?:[^"\\]|\\.)*"?)/)
    .map((piece, i) => (i % 2 ? piece : translate(piece)))
    .join("");
}

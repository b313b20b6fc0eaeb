// Finds the commands of the palette and of the pickers by a typed text.

import { folded } from "../base/words.ts";

/** matching returns the commands that contain a text, without regard to case and accents. Closer spellings come first. */
export function matching<Command extends { text: string }>(commands: Command[], typed: string): Command[] {
  const wanted = typed.toLowerCase();
  const distance = ({ text }: Command): number => {
    if (text.toLowerCase() === wanted) return 0;
    return text.toLowerCase().includes(wanted) ? 1 : 2;
  };
  return commands.filter(({ text }) => folded(text).includes(folded(typed))).sort((a, b) => distance(a) - distance(b));
}

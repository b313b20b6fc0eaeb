// Finds the commands of the palette and of the pickers by a typed text.

import { folded } from "../base/words.ts";

/** matching returns the commands that contain a text, without regard to case and accents. The closest come first. */
export function matching<Command extends { text: string }>(commands: Command[], typed: string): Command[] {
  const wanted = typed.toLowerCase();
  const distance = ({ text }: Command): number => {
    if (text.toLowerCase().startsWith(wanted)) return 0;
    if (folded(text).startsWith(folded(typed))) return 1;
    return text.toLowerCase().includes(wanted) ? 2 : 3;
  };
  const found = commands.filter(({ text }) => folded(text).includes(folded(typed)));
  if (!typed) return found;
  // Of two that begin with the text, the shorter one is closer.
  const rest = (command: Command): number => (distance(command) < 2 ? command.text.length : 0);
  return found.sort((a, b) => distance(a) - distance(b) || rest(a) - rest(b));
}

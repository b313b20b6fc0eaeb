// The typed line of the add field as the node reads it. Recognised words are marked, and can be kept as a part of the title.

import type { Part, Quick } from "../base/types.ts";
import { computed, effect, h, signal, untrack } from "../base/view.ts";
import { sleep, Unreachable } from "../data/client.ts";
import { parseNewLine } from "../data/quick.ts";
import { onRefresh } from "../data/refresh.ts";
import { showsCalendar } from "../data/route.ts";

const words = TEXTS("adding");

const retryPause = 5000; // ms after which a line is asked about again, if no node has replied

/** A TypedLine follows an input. Its functions are reactive. */
export interface TypedLine {
  text(): string;
  caret(): number;
  /** The newest reading of the line or of its beginning. A slow node is some keys behind. */
  reading(): Quick | undefined;
  isRead(): boolean; // the reading covers the whole line
  literal(): string[];
  /** keepAsTitle makes the parts of some kinds plain text. */
  keepAsTitle(...kinds: string[]): void;
  /** remove takes the parts of some kinds out of the line. */
  remove(...kinds: string[]): void;
  set(text: string, caret?: number): void;
}

/** A Reply is the reading of a line, with what was asked. One of an earlier round may be out of date. */
interface Reply {
  text: string;
  literal: string[];
  day?: string;
  round: number;
  quick: Quick;
}

/** joinDateAndTime merges adjacent date and time parts, so that they are marked as one. */
function joinDateAndTime(parts: Part[]): Part[] {
  const out: Part[] = [];
  const isWhen = (p?: Part): boolean => p?.as === "date" || p?.as === "time";
  const goesOn = (i: number): boolean => isWhen(parts[i]) || (/^ +$/.test(parts[i]?.text) && isWhen(parts[i + 1]));
  for (let i = 0; i < parts.length; i++) {
    const part = { ...parts[i] };
    while (isWhen(part) && goesOn(i + 1)) part.text += parts[++i].text;
    out.push(part);
  }
  return out;
}

/** showMarks underlines the recognised parts. A click on one, or the first Backspace after it, calls keep. */
function showMarks(input: HTMLInputElement, line: TypedLine, keep: (text: string) => void): void {
  const marks = h("div", { class: "marks", "aria-hidden": "true" });
  const parts = (): Part[] => joinDateAndTime(line.reading()?.parts ?? []);
  const mark = ({ text, as }: Part): HTMLElement => {
    const onmousedown = (event: Event): void => {
      event.preventDefault();
      keep(text);
    };
    return as ? h("mark", { title: words.keepLiteral, onmousedown }, text) : h("span", {}, text);
  };
  effect(() => marks.replaceChildren(...parts().map(mark)));
  input.after(marks);
  input.addEventListener("scroll", () => marks.style.setProperty("translate", `${-input.scrollLeft}px`));
  input.addEventListener("keydown", (event) => {
    if (event.key !== "Backspace" || input.selectionStart !== input.selectionEnd || !line.isRead()) return;
    let end = 0;
    const part = parts().find(({ text }) => {
      end += text.length;
      return end === input.selectionStart;
    });
    if (!part?.as || part.as === "tag") return;
    event.preventDefault();
    keep(part.text);
  });
}

/** typedLine asks the node about the text of an input, one request at a time. day is the date of a line that names none. */
export function typedLine(input: HTMLInputElement, day: () => string | undefined): TypedLine {
  const [text, caret] = [signal(input.value), signal(input.value.length)];
  const literal = signal<string[]>([]);
  const reply = signal<Reply | undefined>(undefined);
  const round = signal(0);
  const fits = (last = reply()): boolean => last?.literal === literal() && text().startsWith(last.text);
  const reading = computed(() => (fits() ? reply()?.quick : undefined));
  const isRead = (last = reply()): boolean =>
    fits() && last?.text === text() && last.day === day() && last.round === round();
  const nextRound = (): void => round.set(round() + 1);
  // A short outage may not break the event stream, and then onRefresh misses its end.
  const retryLater = async (failed: number): Promise<void> => {
    await sleep(retryPause);
    if (input.isConnected && round() === failed) nextRound();
  };
  let asking = false;
  const ask = async (): Promise<void> => {
    if (asking) return; // the running loop picks up the new text
    asking = true;
    while (text().trim() && !isRead()) {
      const asked = { text: text(), literal: literal(), day: day(), round: round() };
      const unread = { entry: { title: asked.text }, parts: [{ text: asked.text }], remarks: [words.offlineDates] };
      const quick = await parseNewLine(asked.text, asked.literal, asked.day, showsCalendar()).catch((error) => {
        if (error instanceof Unreachable) void retryLater(asked.round);
        return unread;
      });
      reply.set({ ...asked, quick });
    }
    asking = false;
  };
  const keep = (...texts: string[]): void => {
    literal.set([...literal(), ...texts]);
    input.focus();
    void ask();
  };
  const followCaret = (): void => caret.set(input.selectionStart ?? 0);
  input.addEventListener("keyup", followCaret);
  input.addEventListener("click", followCaret);
  input.addEventListener("input", () => {
    text.set(input.value);
    followCaret();
    if (!input.value) literal.set([]);
    void ask();
  });
  const parts = (kinds: string[]): Part[] => reading()?.parts.filter(({ as = "" }) => kinds.includes(as)) ?? [];
  const line: TypedLine = {
    text,
    caret,
    reading,
    isRead,
    literal,
    keepAsTitle: (...kinds) => keep(...parts(kinds).map((part) => part.text)),
    remove(...kinds: string[]): void {
      const going = parts(kinds);
      if (going.length === 0) return;
      const kept = reading()?.parts.map((part) => (going.includes(part) ? "" : part.text)) ?? [];
      line.set([...kept, text().slice(reply()?.text.length)].join("").replace(/ +/g, " ").trimStart());
    },
    set(value: string, at = value.length): void {
      input.value = value;
      input.setSelectionRange(at, at);
      input.dispatchEvent(new Event("input")); // saves the draft too
    },
  };
  showMarks(input, line, keep);
  onRefresh(nextRound);
  effect(() => {
    day();
    round();
    void untrack(ask);
  });
  return line;
}

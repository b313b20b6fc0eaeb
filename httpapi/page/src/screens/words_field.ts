// The text field of the When and Repeat sheets. It is read while the user types, and says beside itself why it is refused.

import { h, onCleanup, signal } from "../base/view.ts";
import { keepTyped } from "../data/drafts.ts";
import { onRefresh } from "../data/refresh.ts";
import { isPhone } from "../ui/dock.ts";

interface Options<T> {
  label: string;
  placeholder?: string;
  example?: string; // a line below the field
  draft?: string; // the key under which the text outlives a reload
  read(text: string): Promise<T>; // it throws a sentence
  submit(): void; // on Enter
}

export interface WordsField<T> {
  node: HTMLElement;
  input: HTMLInputElement;
  /** isTyped reports whether the field has a text of the user. */
  isTyped(): boolean;
  /** reading returns the meaning of the typed text, or of an earlier one while the node is asked. */
  reading(): T | undefined;
  /** settled waits until reading is that of the typed text. */
  settled(): Promise<void>;
  /** accept returns the meaning of the typed text. It returns undefined if the text is refused or was changed meanwhile. */
  accept(): Promise<T | undefined>;
  /** show replaces the typed text by one of the sheet. */
  show(text: string): void;
  /** offer gives the field the focus, unless a keyboard on the screen would then cover the sheet. */
  offer(hasKeyboard?: boolean): void;
}

/** wordsField returns a field that lives as long as the current scope. */
export function wordsField<T>({ label, placeholder, example, draft, read, submit }: Options<T>): WordsField<T> {
  const [typed, problem] = [signal(""), signal("")];
  const reading = signal<T | undefined>(undefined);
  const states = {
    "aria-invalid": () => problem() !== "" && "true",
    "aria-describedby": "words-problem words-example",
  };
  const input = h("input", { "aria-label": label, placeholder, autocomplete: "off", enterkeyhint: "done", ...states });
  const dropDraft = draft ? keepTyped(input, draft) : undefined;

  let isReading = false;
  let settled = Promise.resolve();
  const readTyped = async (): Promise<void> => {
    isReading = true;
    for (let text = ""; typed() && typed() !== text;) {
      text = typed();
      const meaning = await read(text).catch(() => undefined);
      if (typed() === text) reading.set(meaning);
    }
    isReading = false;
  };
  const follow = (): void => {
    typed.set(input.value.trim());
    problem.set("");
    if (!typed()) reading.set(undefined);
    if (!isReading) settled = readTyped(); // a running loop picks up the new text
  };
  const accept = async (): Promise<T | undefined> => {
    const text = typed();
    const isCurrent = (): boolean => typed() === text && Boolean(input.closest("dialog[open]"));
    try {
      const meaning = await read(text);
      return isCurrent() ? meaning : undefined;
    } catch (reason) {
      if (!isCurrent()) return undefined;
      problem.set(String(reason));
      input.focus();
      return undefined;
    }
  };
  const show = (text: string): void => {
    input.value = text;
    typed.set("");
    problem.set("");
    reading.set(undefined);
    dropDraft?.();
  };
  const offer = (hasKeyboard?: boolean): void => {
    const mayCoverSheet = isPhone() || matchMedia("(pointer: coarse)").matches;
    if (mayCoverSheet && !hasKeyboard) return;
    input.focus();
    if (!typed()) input.select();
  };
  const onsubmit = (event: Event): void => {
    event.preventDefault();
    submit();
  };

  input.addEventListener("input", follow);
  onRefresh(() => settled.then(() => typed() && follow()));
  onCleanup(() => dropDraft?.());
  follow();
  const why = h("p", { id: "words-problem", class: "late", role: "alert" }, problem);
  const node = h("form", { class: "when-words", onsubmit }, input, why);
  node.append(h("p", { id: "words-example", class: "soft" }, example));
  return { node, input, isTyped: () => typed() !== "", reading, settled: () => settled, accept, show, offer };
}

// The add field. It sends the line as it is typed. screens/add_helper.ts gives it a preview, chips and suggestions.

import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { flush, h, icon, onCleanup, type Signal } from "../base/view.ts";
import { quickAdd } from "../data/changes.ts";
import { keepLine } from "../data/drafts.ts";
import { orderedLists, todoLists } from "../data/preferences.ts";
import { showsCalendar } from "../data/route.ts";
import { usualList } from "../data/usual_list.ts";
import { isPhone } from "./dock.ts";
import { listTitle } from "./row.ts";
import { isShared } from "./sharing.ts";
import { toast } from "./toast.ts";
import "./add_field.css";

interface Options {
  list?: string; // if unset, the user chooses the list
  day?: () => string; // the default date; a function, because it changes at midnight
  section?: Signal<string>; // of the list
  isAlone?: boolean; // the screen is known to have no to-dos, so a desktop gives the field the focus
}

/** A PasteTarget is where new to-dos go. */
export interface PasteTarget {
  list: string;
  day?: string; // the default date
  parent?: Entry;
  section?: string;
  assignee?: string;
}

/** An AddField is the field on a screen. add_helper.ts replaces its functions. */
export interface AddField extends Options {
  form: HTMLElement;
  input: HTMLInputElement;
  target(): PasteTarget;
  submit(): void;
}

/** defaultList returns the list that the user always adds to, else the first private one, else a name that no visible list has. */
export function defaultList(): string {
  const taken = orderedLists().flatMap((l) => [l.name.replace(/.*\//, "").toLowerCase(), l.title?.toLowerCase()]);
  let unused = "home";
  for (let n = 1; taken.includes(unused.toLowerCase()); n++) unused = t.privateList + (n > 1 ? ` ${n}` : "");
  return usualList() ?? todoLists().find((l) => !l.archived && !isShared(l.name))?.name ?? unused;
}

/** addField returns the form. */
export function addField(opt: Options = {}): HTMLElement {
  const placeholder = (): string => (opt.list ? t.addTo(opt.section?.() || listTitle(opt.list)) : t.add);
  const props = { class: "draft", enterkeyhint: "done", autocomplete: "off", "aria-label": t.add, placeholder };
  const input = h("input", props);
  keepLine(input, opt.list ?? "");
  const onsubmit = (event: Event): void => {
    event.preventDefault();
    field.submit();
  };
  const line = h("div", { class: "line" }, icon("plus"), h("div", { class: "typed" }, input));
  const form = h("form", { class: "add compose", onsubmit }, line);
  const field: AddField = {
    ...opt,
    form,
    input,
    target: () => ({ list: opt.list ?? defaultList(), day: opt.day?.(), section: opt.section?.() || undefined }),
    submit(): void {
      const [text, { list, day, section }] = [input.value.trim(), field.target()];
      const isDayChosen = showsCalendar();
      if (text) quickAdd({ list, day, isDayChosen, section, text, literal: [], shown: { title: text, date: day } });
      input.value = "";
      input.dispatchEvent(new Event("input")); // drops the draft
    },
  };
  const left = new AbortController();
  onCleanup(() => left.abort());
  let loading: Promise<unknown> | undefined;
  const enhance = (): void => {
    loading ??= import("../screens/add_helper.ts").then(
      (module) => module.enhance(field, left.signal),
      () => (loading = undefined), // the plain field works
    );
  };
  input.addEventListener("focus", enhance);
  input.addEventListener("input", enhance);
  if (input.value || /[?&](add|text|url)=/.test(location.search)) enhance();
  onPastedLines(input, () => field.target());
  if (opt.isAlone && !isPhone() && navigator.maxTouchPoints === 0) queueMicrotask(() => input.focus());
  return form;
}

/** keepDraft calls rerender and preserves the text and focus of the add field. */
export function keepDraft(rerender: () => void): void {
  const field = (): HTMLInputElement | null => document.querySelector("main .add .draft");
  const before = field();
  const focused = before !== null && document.activeElement === before;
  rerender();
  flush();
  const after = field();
  if (!after || !before || after === before) return;
  after.value = before.value;
  before.value = "";
  for (const input of [before, after]) input.dispatchEvent(new Event("input")); // the draft moves too
  if (focused) after.focus();
}

/** onPastedLines shows a preview when several lines are pasted into a field. */
export function onPastedLines(input: HTMLInputElement, target: () => PasteTarget): void {
  input.addEventListener("paste", (event) => {
    const text = event.clipboardData?.getData("text") ?? "";
    if (!/[\r\n]/.test(text.trim())) return;
    event.preventDefault();
    void import("../screens/paste.ts").then((m) => m.previewLines(text, target()), toast);
  });
}

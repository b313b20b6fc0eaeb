// The quick-add field. The node parses the line for a live preview. Enter sends the raw line.

import { effect, flush, h, icon, setProp } from "../base/view.ts";
import { setting } from "../base/storage.ts";
import { quickAdd } from "../data/changes.ts";
import { fullDay, timeText } from "../base/dates.ts";
import { orderedLists } from "../data/preferences.ts";
import { parseLine } from "../data/quick.ts";
import { repeatText } from "../base/repeat.ts";
import { keepTyped } from "../data/drafts.ts";
import { toast } from "./toast.ts";
import { isShared, mayWrite } from "./sharing.ts";
import { listTitle } from "./row.ts";
import { lists } from "../data/store.ts";
import { withTypedZone } from "../data/zones.ts";
import { t } from "../base/messages.ts";
import type { Entry, Fields, Part, Quick } from "../base/types.ts";

interface Options {
  list?: string; // if unset, the user chooses the list
  day?: () => string; // the default date; a function, because it changes at midnight
  section?: () => string; // of the list
  text?: string;
}

/** The target list on screens that show several lists. A shared list is the default only if the user chose it. */
const lastUsedList = setting("list");
export function defaultList(): string {
  const chosen = lastUsedList();
  if (chosen && ((lists().has(chosen) && mayWrite(chosen)) || lists().size === 0)) return chosen;
  let unused = "home";
  for (let n = 1; lists().has(unused); n++) unused = t.privateList + (n > 1 ? ` ${n}` : "");
  return orderedLists().find((l) => !l.archived && !isShared(l.name))?.name ?? unused;
}

/** joinDateAndTime merges adjacent date and time parts, so that they are highlighted as one. */
function joinDateAndTime(parts: Part[]): Part[] {
  const out: Part[] = [];
  const isWhen = (p?: Part) => p?.as === "date" || p?.as === "time";
  for (let i = 0; i < parts.length; i++) {
    const part = { ...parts[i] };
    while (isWhen(part) && (isWhen(parts[i + 1]) || (/^ +$/.test(parts[i + 1]?.text ?? "") && isWhen(parts[i + 2])))) part.text += parts[++i].text;
    out.push(part);
  }
  return out;
}

/** addField returns the quick-add form. */
export function addField(opt: Options = {}): HTMLElement {
  const input = h("input", { class: "draft", enterkeyhint: "done", autocomplete: "off", "aria-label": t.add, placeholder: () => (opt.list ? t.addTo(opt.section?.() || listTitle(opt.list)) : t.add) });
  const dropDraft = keepTyped(input, `add ${opt.list ?? ""}`);
  if (opt.text && !input.value.includes(opt.text)) input.value = `${input.value} ${opt.text}`.trim();
  const marks = h("div", { class: "marks", "aria-hidden": "true" });
  const preview = h("div", { class: "preview", hidden: true });
  const form = h("form", { class: "add", onsubmit: (event) => (event.preventDefault(), submit()) }, h("div", { class: "line" }, icon("plus"), h("div", { class: "typed" }, input, marks)), preview);
  let literal: string[] = [];
  let parsed: { text: string; quick: Quick } | undefined;
  let parsing = false;

  const submit = () => {
    const text = input.value.trim();
    if (!text) return;
    const list = opt.list ?? defaultList();
    const known = parsed?.text === input.value ? parsed.quick.entry : {};
    const shown: Fields = withTypedZone(list, { title: text, ...known, date: known.date ?? opt.day?.() });
    quickAdd({ list, text, literal, shown, day: opt.day?.(), section: opt.section?.() || undefined });
    if (!opt.list) lastUsedList.set(list);
    input.value = "";
    dropDraft();
    onInput();
  };

  const keepLiteral = (part: string) => {
    literal.push(part);
    parsed = undefined;
    input.focus();
    void parse();
  };

  const parse = async () => {
    if (parsing) return; // one request at a time; the running loop picks up the new text
    parsing = true;
    while (input.value.trim() && parsed?.text !== input.value) {
      const text = input.value;
      try {
        parsed = { text, quick: await parseLine(text, literal) };
      } catch {
        parsed = { text, quick: { entry: { title: text }, parts: [{ text }], remarks: [t.offlineDates] } };
      }
    }
    parsing = false;
    renderPreview();
  };

  const renderPreview = () => {
    const quick = input.value.trim() && parsed?.text === input.value ? parsed.quick : undefined;
    preview.hidden = !quick;
    marks.replaceChildren(...joinDateAndTime(quick?.parts ?? []).map((p) => (p.as ? h("mark", { title: t.keepLiteral, onpointerdown: (event) => (event.preventDefault(), keepLiteral(p.text)) }, p.text) : h("span", {}, p.text))));
    if (!quick) return;
    const { title, date = opt.day?.(), time, tags = [], priority } = quick.entry;
    const details = [date && fullDay(date) + (time ? ", " + timeText(time) : ""), repeatText(quick.entry), ...tags.map((tag) => "#" + tag), priority ? `p${priority}` : ""];
    preview.replaceChildren(h("strong", { dir: "auto" }, title), ...details.filter(Boolean).map((text) => h("span", {}, text as string)), ...(quick.remarks ?? []).map((text) => h("span", { class: "remark" }, text)), ...(opt.list ? [] : [chooser]), h("kbd", {}, "Enter"));
  };

  const onInput = () => {
    if (!input.value) literal = [];
    if (parsed && !input.value.startsWith(parsed.text)) marks.replaceChildren();
    if (!input.value.trim()) renderPreview();
    void parse();
  };

  const chooser = opt.list ? h("span") : listChooser();
  input.addEventListener("input", onInput);
  input.addEventListener("scroll", () => (marks.style.translate = `${-input.scrollLeft}px`));
  input.addEventListener("keydown", (event) => {
    const at = input.selectionStart;
    if (event.key !== "Backspace" || at !== input.selectionEnd || parsed?.text !== input.value) return;
    let end = 0;
    const part = joinDateAndTime(parsed.quick.parts).find((p) => (end += p.text.length) === at);
    if (!part?.as || part.as === "tag") return;
    event.preventDefault(); // the first Backspace only turns the part into plain text
    keepLiteral(part.text);
  });
  onPastedLines(input, () => ({ list: opt.list ?? defaultList(), day: opt.day?.(), section: opt.section?.() || undefined }));
  void parse();
  return form;
}

/** keepDraft calls rerender and preserves the text and focus of the quick-add field. */
export function keepDraft(rerender: () => void): void {
  const field = () => document.querySelector<HTMLInputElement>("main .add .draft");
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

/** listChooser returns the menu for the target list. */
function listChooser(): HTMLElement {
  const select = h("select", { "aria-label": t.list, onchange: () => lastUsedList.set(select.value) });
  effect(() => {
    const names = [...new Set([...orderedLists().map((l) => l.name).filter(mayWrite), defaultList()])];
    select.replaceChildren(...names.map((name) => h("option", { value: name }, listTitle(name), isShared(name) && ` (${t.shared})`)));
    setProp(select, "value", defaultList());
  });
  return h("label", { class: "to" }, t.to + " ", select);
}

export interface PasteTarget {
  list: string;
  day?: string; // the default date
  parent?: Entry;
  section?: string;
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

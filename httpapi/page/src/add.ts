// The field that adds to-dos. While one types, the node says what it understands; Enter sends the line as it was typed.

import { effect, flush, h, icon, put } from "./view.ts";
import { setting } from "./kept.ts";
import { add, addAll } from "./changes.ts";
import { clock, fullDay } from "./dates.ts";
import { ordered } from "./preferences.ts";
import { read } from "./quick.ts";
import { repeatText } from "./repeat.ts";
import { mayWrite } from "./sharing.ts";
import { titleOf } from "./row.ts";
import { lists } from "./store.ts";
import { t } from "./words.ts";
import type { Fields, Part, Quick } from "./types.ts";

interface Options {
  list?: string; // of the screen; without it the person chooses one
  day?: () => string; // for a line without a date; it changes at midnight
  text?: string;
}

/** The list that a to-do goes to when its screen is not one of a list. It is somebody else's only if the person chose that. */
const usual = setting("list");
export const usualList = () => (lists().has(usual()) || lists().size === 0 ? usual() : "") || ordered().find((l) => !l.archived && !l.owner)?.name || "home";

/** spans joins a day and its time into one part, as one says them. */
function spans(parts: Part[]): Part[] {
  const out: Part[] = [];
  const isWhen = (p?: Part) => p?.as === "date" || p?.as === "time";
  for (let i = 0; i < parts.length; i++) {
    const part = { ...parts[i] };
    while (isWhen(part) && (isWhen(parts[i + 1]) || (/^ +$/.test(parts[i + 1]?.text ?? "") && isWhen(parts[i + 2])))) part.text += parts[++i].text;
    out.push(part);
  }
  return out;
}

/** addField makes the field. */
export function addField(opt: Options = {}): HTMLElement {
  const input = h("input", { class: "draft", enterkeyhint: "done", autocomplete: "off", "aria-label": t.add, placeholder: () => (opt.list ? t.addTo(titleOf(opt.list)) : t.add), value: opt.text });
  const marks = h("div", { class: "marks", "aria-hidden": "true" });
  const will = h("div", { class: "will", hidden: true });
  const form = h("form", { class: "add", onsubmit: (event) => (event.preventDefault(), submit()) }, h("div", { class: "line" }, icon("plus"), h("div", { class: "typed" }, input, marks)), will);
  let literal: string[] = [];
  let understood: { text: string; quick: Quick } | undefined;
  let asking = false;

  const submit = () => {
    const text = input.value.trim();
    if (!text) return;
    const list = opt.list ?? usualList();
    const known = understood?.text === input.value ? understood.quick.entry : {};
    const shown: Fields = { title: text, ...known, date: known.date ?? opt.day?.() };
    add({ list, text, literal, shown, day: opt.day?.() });
    if (!opt.list) usual.set(list);
    input.value = "";
    typed();
  };

  const refuse = (part: string) => {
    literal.push(part);
    understood = undefined;
    input.focus();
    void look();
  };

  const look = async () => {
    if (asking) return; // one request at a time: the answer looks again
    asking = true;
    while (input.value.trim() && understood?.text !== input.value) {
      const text = input.value;
      try {
        understood = { text, quick: await read(text, literal) };
      } catch {
        understood = { text, quick: { entry: { title: text }, parts: [{ text }], remarks: [t.offlineDates] } };
      }
    }
    asking = false;
    show();
  };

  const show = () => {
    const quick = input.value.trim() && understood?.text === input.value ? understood.quick : undefined;
    will.hidden = !quick;
    marks.replaceChildren(...spans(quick?.parts ?? []).map((p) => (p.as ? h("mark", { title: t.refuse, onpointerdown: (event) => (event.preventDefault(), refuse(p.text)) }, p.text) : h("span", {}, p.text))));
    if (!quick) return;
    const { title, date = opt.day?.(), time, tags = [], priority } = quick.entry;
    const says = [date && fullDay(date) + (time ? ", " + clock(time) : ""), repeatText(quick.entry), ...tags.map((tag) => "#" + tag), priority ? `p${priority}` : ""];
    will.replaceChildren(h("strong", { dir: "auto" }, title), ...says.filter(Boolean).map((text) => h("span", {}, text as string)), ...(quick.remarks ?? []).map((text) => h("span", { class: "remark" }, text)), ...(opt.list ? [] : [chooser]), h("kbd", {}, "Enter"));
  };

  const typed = () => {
    if (!input.value) literal = [];
    if (understood && !input.value.startsWith(understood.text)) marks.replaceChildren();
    if (!input.value.trim()) show();
    void look();
  };

  const chooser = opt.list ? h("span") : listChooser();
  input.addEventListener("input", typed);
  input.addEventListener("scroll", () => (marks.style.translate = `${-input.scrollLeft}px`));
  input.addEventListener("keydown", (event) => {
    const at = input.selectionStart;
    if (event.key !== "Backspace" || at !== input.selectionEnd || understood?.text !== input.value) return;
    let end = 0;
    const part = spans(understood.quick.parts).find((p) => (end += p.text.length) === at);
    if (!part?.as || part.as === "tag") return;
    event.preventDefault(); // the first one only says that it was no date
    refuse(part.text);
  });
  input.addEventListener("paste", (event) => {
    const lines = event.clipboardData?.getData("text").split(/\r?\n/).map((line) => line.trim()).filter(Boolean) ?? [];
    if (lines.length < 2) return;
    event.preventDefault();
    void addLines(lines, opt);
  });
  if (opt.text) void look();
  return form;
}

/** keepDraft does something that draws the screen again, and leaves in the field what the person was typing. */
export function keepDraft(does: () => void): void {
  const field = () => document.querySelector<HTMLInputElement>("main .add .draft");
  const before = field();
  const focused = before !== null && document.activeElement === before;
  does();
  flush();
  const now = field();
  if (!now || !before || now === before) return;
  now.value = before.value;
  now.dispatchEvent(new Event("input"));
  if (focused) now.focus();
}

/** listChooser says where the to-do goes, and changes it. */
function listChooser(): HTMLElement {
  const select = h("select", { "aria-label": t.list, onchange: () => usual.set(select.value) });
  effect(() => {
    const names = [...new Set([...ordered().map((l) => l.name).filter(mayWrite), usualList()])];
    select.replaceChildren(...names.map((name) => h("option", { value: name }, titleOf(name))));
    put(select, "value", usualList());
  });
  return h("label", { class: "to" }, t.to + " ", select);
}

/** addLines adds a to-do for each pasted line, in one step. If the node cannot read a line now, the rest wait like typed ones. */
async function addLines(lines: string[], opt: Options): Promise<void> {
  const [list, day] = [opt.list ?? usualList(), opt.day?.()];
  const all: Fields[] = [];
  for (const line of lines.length <= 500 ? lines : []) { // reading more would take long, and nothing is kept meanwhile
    const quick = await read(line).catch(() => undefined);
    if (!quick) break;
    all.push({ ...quick.entry, date: quick.entry.date ?? day });
  }
  addAll(list, all, t.addedMany(all.length));
  for (const text of lines.slice(all.length)) add({ list, text, literal: [], shown: { date: day }, day });
}

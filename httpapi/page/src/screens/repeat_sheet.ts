// The Repeat sheet: a number, a unit, "after it is done", and the rule in words. Each control changes only its own part of the rule.

import { due, today } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import { clamped, partOf, repeatText, unclamped, withInterval, withUnit } from "../base/repeat.ts";
import type { Entry, Fields } from "../base/types.ts";
import { effect, h, icon, scope, signal } from "../base/view.ts";
import { setFields } from "../ui/actions.ts";
import { saveWhens } from "../ui/schedule.ts";
import { sheet } from "../ui/sheet.ts";
import { type Rule, readRepeat, type When, withRule } from "../ui/when_words.ts";
import { wordsField } from "./words_field.ts";
import "./when_picker.css";
import "./repeat_sheet.css";

const words = TEXTS("repeat");

const units = ["DAILY", "WEEKLY", "MONTHLY", "YEARLY"];
const maxInterval = 9999;
const example: Rule = { repeat: "FREQ=WEEKLY;INTERVAL=2", repeat_from: "done" };

type Change = (more: Partial<Rule>) => void;

/** numberRow returns the row for the interval, and a function that reports whether its text is one, and says so if not. */
function numberRow(rule: () => Rule, change: Change, submit: () => void): [HTMLElement, () => boolean] {
  const interval = (): number => Number(partOf(rule().repeat, "INTERVAL") || 1);
  const problem = signal("");
  const set = (n: number): void => change({ repeat: withInterval(rule().repeat, n) });
  const isValid = (): boolean => /^\d+$/.test(input.value) && +input.value >= 1 && +input.value <= maxInterval;
  const check = (): boolean => {
    problem.set(isValid() ? "" : words.badNumber);
    return isValid();
  };
  const input: HTMLInputElement = h("input", {
    inputmode: "numeric",
    "aria-label": words.every,
    "aria-invalid": () => problem() !== "" && "true",
    "aria-describedby": "number-problem",
    onfocus: () => input.select(),
    oninput: () => input.value && check() && set(Number(input.value)),
    onkeydown: (event) => {
      if (event.key !== "Enter") return;
      event.preventDefault();
      submit();
    },
  });
  effect(() => {
    input.value = String(interval());
    problem.set("");
  });
  const step = (label: string, name: string, by: number): HTMLElement => {
    const onclick = (): void => set(Math.min(maxInterval, Math.max(1, interval() + by)));
    return h("button", { class: "icon", "aria-label": label, onclick }, icon(name));
  };
  const buttons = [step(words.fewer, "minus", -1), input, step(words.more, "plus", 1)];
  const stepper = h("div", { class: "when-stepper" }, ...buttons);
  const row = h("div", { class: "item" }, icon("again"), h("span", { class: "grow" }, words.every), stepper);
  return [h("div", {}, row, h("p", { id: "number-problem", class: "late", role: "alert" }, problem)), check];
}

function unitButtons(rule: () => Rule, change: Change): HTMLElement {
  const button = (unit: string, i: number): HTMLElement => {
    const isChosen = (): string => String(partOf(rule().repeat, "FREQ") === unit);
    const onclick = (): void => change({ repeat: withUnit(rule().repeat, unit) });
    return h("button", { "aria-pressed": isChosen, onclick }, words.units[i]);
  };
  return h("div", { class: "when-common", role: "group", "aria-label": words.unit }, ...units.map(button));
}

function afterDoneSwitch(rule: () => Rule, change: Change): HTMLElement {
  const onchange = (): void => change({ repeat_from: box.checked ? "done" : "" });
  const box = h("input", { type: "checkbox", role: "switch", checked: () => rule().repeat_from === "done", onchange });
  const text = h("span", { class: "grow" }, words.afterDone, h("small", {}, words.afterDoneHint));
  return h("label", { class: "item" }, icon("tick"), text, box);
}

/** askRepeat opens the sheet, and passes a new rule to done. It passes nothing if the user leaves the rule as it is. */
export function askRepeat(e: Fields, done: (when: When) => void): void {
  const start = due(e);
  const firstDay = e.date || today();
  const answer = (when?: When): void => {
    box.close();
    if (when) done(when);
  };
  const end = (): void => answer(e.repeat ? withRule(start, { repeat: "", repeat_from: "" }) : undefined);
  const [{ field, content }, dispose] = scope(() => {
    const first: Rule = { repeat: e.repeat || "FREQ=WEEKLY", repeat_from: e.repeat_from ?? "" };
    const picked = signal(first);
    const rule = (): Rule => field.reading()?.rule ?? picked();
    const textOf = (shown: Rule): string => repeatText({ ...e, ...shown });
    const change: Change = (more) => {
      const next = { ...rule(), ...more };
      const repeat = (next.repeat_from ? unclamped : clamped)(next.repeat, firstDay);
      picked.set({ ...next, repeat });
      field.show(textOf(picked()));
    };
    const submit = async (): Promise<void> => {
      if (!checkNumber()) return;
      const text = field.input.value.trim();
      if (!text) end();
      else if (text === textOf(picked()))
        answer(e.repeat && picked() === first ? undefined : withRule(start, picked()));
      else {
        const when = await field.accept();
        if (when) answer(when);
      }
    };
    const read = (text: string): Promise<When> => readRepeat(text, start, picked().repeat_from);
    const field = wordsField({ label: words.rule, example: words.example(repeatText(example)), read, submit });
    field.show(textOf(first));

    const [number, checkNumber] = numberRow(rule, change, submit);
    const never = h("button", { class: "btn", hidden: !e.repeat, onclick: end }, words.never);
    const foot = h(
      "div",
      { class: "when-foot" },
      never,
      h("button", { class: "btn main grow", onclick: submit }, t.save),
    );
    return { field, content: [field.node, number, unitButtons(rule, change), afterDoneSwitch(rule, change), foot] };
  });
  const box = sheet({ title: t.repeat, note: e.title, class: "when-picker repeat-sheet" }, ...content);
  box.addEventListener("close", dispose);
  field.offer();
}

/** pickRepeat opens the sheet for a to-do, and saves the choice. */
export function pickRepeat(e: Entry): void {
  askRepeat(e, (when) => {
    if (when.rule?.repeat) saveWhens([e], [when]);
    else setFields([e], { repeat: "", repeat_from: "" });
  });
}

// The Repeat sheet: a number, a unit, weekdays, "after it is done", the rule in words, and the dates that follow.
// Each control changes only its own part of the rule.

import { due, fullDay, timeText } from "../base/dates.ts";
import { firstWeekday } from "../base/locale.ts";
import { t } from "../base/messages.ts";
import { partOf, repeatText, withInterval, withUnit } from "../base/repeat.ts";
import type { Entry, Fields } from "../base/types.ts";
import { effect, h, icon, scope, signal, stable, untrack } from "../base/view.ts";
import { type Dates, readFollowing, scheduleOf } from "../data/occurrences.ts";
import { connected } from "../data/stream.ts";
import { setSuppliedDay } from "../data/supplied_days.ts";
import { setFields } from "../ui/actions.ts";
import { changeOf, saveWhens } from "../ui/schedule.ts";
import { sheet } from "../ui/sheet.ts";
import { type Rule, type When, withRule } from "../ui/when_words.ts";
import {
  firstRepeat,
  type Repeat,
  readAfter,
  weekdaysOf,
  withMonthEnd,
  withRepeat,
  withWeekdayToggled,
} from "./repeat_choice.ts";
import { wordsField } from "./words_field.ts";
import "./when_picker.css";
import "./repeat_sheet.css";

const words = TEXTS("repeat");

const units = ["DAILY", "WEEKLY", "MONTHLY", "YEARLY"];
const maxInterval = 9999;
const example: Rule = { repeat: "FREQ=WEEKLY;INTERVAL=2", repeat_from: "done" };

type Change = (edit: (when: Repeat) => Repeat) => void;

/** numberRow returns the row for the interval, and a function that reports whether its text is one, and says so if not. */
function numberRow(rule: () => Rule, change: Change, submit: () => void): [HTMLElement, () => boolean] {
  const interval = ({ repeat }: Rule): number => Number(partOf(repeat, "INTERVAL") || 1);
  const problem = signal("");
  const set = (next: (n: number) => number): void =>
    change((when) => withRepeat(when, withInterval(when.rule.repeat, next(interval(when.rule)))));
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
    oninput: () => {
      const typed = Number(input.value);
      if (input.value && check()) set(() => typed);
    },
    onkeydown: (event) => {
      if (event.key !== "Enter") return;
      event.preventDefault();
      submit();
    },
  });
  effect(() => {
    input.value = String(interval(rule()));
    problem.set("");
  });
  const step = (label: string, name: string, by: number): HTMLElement => {
    const onclick = (): void => set((n) => Math.min(maxInterval, Math.max(1, n + by)));
    return h("button", { class: "icon", "aria-label": label, onclick }, icon(name));
  };
  const buttons = [step(words.fewer, "minus", -1), input, step(words.more, "plus", 1)];
  const stepper = h("div", { class: "when-stepper" }, ...buttons);
  const row = h("div", { class: "item" }, icon("again"), h("span", { class: "grow" }, words.every), stepper);
  // A phone's sheet grows upwards, so a message above the row leaves its buttons in place.
  return [h("div", {}, h("p", { id: "number-problem", class: "late", role: "alert" }, problem), row), check];
}

function unitButtons(rule: () => Rule, change: Change): HTMLElement {
  const button = (unit: string, i: number): HTMLElement => {
    const isChosen = (): string => String(partOf(rule().repeat, "FREQ") === unit);
    const onclick = (): unknown => change((when) => withRepeat(when, withUnit(when.rule.repeat, unit)));
    return h("button", { "aria-pressed": isChosen, onclick }, words.units[i]);
  };
  return h("div", { class: "when-common", role: "group", "aria-label": words.unit }, ...units.map(button));
}

/** weekdayButtons returns the days of a weekly rule. They keep their room for the other units. */
function weekdayButtons(e: Entry, shown: () => Repeat, change: Change): HTMLElement {
  const button = (i: number): HTMLElement => {
    const day = (firstWeekday - 1 + i) % 7;
    const props = {
      "aria-pressed": () => String(weekdaysOf(e, shown()).includes(day)),
      disabled: () => partOf(shown().rule.repeat, "FREQ") !== "WEEKLY",
      onclick: () => change((when) => withWeekdayToggled(e, when, day)),
    };
    return h("button", props, t.repeats.days[day]);
  };
  const buttons = Array.from({ length: 7 }, (_, i) => button(i));
  return h("div", { class: "when-common weekdays", role: "group", "aria-label": words.weekdays }, ...buttons);
}

function afterDoneSwitch(rule: () => Rule, change: Change): HTMLElement {
  const onchange = (): void => {
    const repeat_from = box.checked ? "done" : "";
    change((when) => ({ ...when, rule: { ...when.rule, repeat_from } }));
  };
  const box = h("input", { type: "checkbox", role: "switch", checked: () => rule().repeat_from === "done", onchange });
  const text = h("span", { class: "grow" }, words.afterDone, h("small", {}, words.afterDoneHint));
  return h("label", { class: "item" }, icon("tick"), text, box);
}

/** datesRow shows the first dates of a to-do as it would be saved. It has none while no node names them. */
function datesRow(planned: () => Entry | undefined): HTMLElement {
  const dates = signal<Dates[]>([]);
  const schedule = stable(() => scheduleOf(planned() ?? {}));
  effect(() => {
    const asked = schedule();
    const e = untrack(planned);
    dates.set([]);
    if (!e || !connected()) return;
    readFollowing(e).then(
      (later) => asked === schedule() && dates.set([e, ...later]),
      () => {},
    );
  });
  const text = (i: number): string => {
    if (!dates()[i]) return i === 0 ? "–" : "";
    const { day, time } = due(dates()[i]);
    return [fullDay(day), timeText(time)].filter(Boolean).join(", ");
  };
  const lines = [0, 1, 2].map((i) => h("li", {}, () => text(i)));
  const list = h("ul", { "aria-live": "polite" }, ...lines);
  const kind = (): string => (dates().length ? "item next-dates" : "item next-dates unknown");
  return h("div", { class: kind }, icon("today"), h("span", { class: "grow" }, words.dates), list);
}

/** askRepeat opens the sheet, and passes a new rule to done. It passes nothing if the user leaves the rule as it is. */
export function askRepeat(fields: Fields, done: (when: When) => void): void {
  const e: Entry = { list: "", id: 0, rev: 0, title: "", done: false, ...fields };
  const answer = (when?: When): void => {
    box.close();
    if (when) done(when);
  };
  const end = (): void => answer(e.repeat ? withRule(due(e), { repeat: "", repeat_from: "" }) : undefined);
  const [{ field, content }, dispose] = scope(() => {
    const first = firstRepeat(e);
    const picked = signal(first);
    const isUnchanged = (when: Repeat): boolean => Boolean(e.repeat) && when === first;
    const planned = (when: Repeat): Entry => (isUnchanged(when) ? e : { ...e, ...changeOf(e, when) });
    const textOf = (when: Repeat): string => repeatText({ ...planned(when), ...when.rule });
    const shown = (): Repeat => field.reading() ?? picked();
    const rule = (): Rule => shown().rule;
    const change: Change = async (edit) => {
      await field.settled();
      picked.set(withMonthEnd(e, edit(shown())));
      field.show(textOf(picked()));
    };
    const submit = async (): Promise<void> => {
      await field.settled();
      if (!box.open || !checkNumber()) return;
      const text = field.input.value.trim();
      if (!text) end();
      else if (text === textOf(picked())) answer(isUnchanged(picked()) ? undefined : picked());
      else {
        const when = await field.accept();
        if (when) answer(when);
      }
    };
    const read = async (text: string): Promise<Repeat> =>
      text === textOf(picked()) ? picked() : readAfter(e, picked(), text);
    const field = wordsField({ label: words.rule, example: words.example(repeatText(example)), read, submit });
    field.show(textOf(first));

    const [number, checkNumber] = numberRow(rule, change, submit);
    const controls = [unitButtons(rule, change), weekdayButtons(e, shown, change), afterDoneSwitch(rule, change)];
    const dates = datesRow(() => (field.isTyped() && !field.reading() ? undefined : planned(shown())));
    const never = h("button", { class: "btn", hidden: !e.repeat, onclick: end }, words.never);
    const save = h("button", { class: "btn main grow", onclick: submit }, t.save);
    const foot = h("div", { class: "when-foot" }, never, save);
    return { field, content: [field.node, number, ...controls, dates, foot] };
  });
  const box = sheet({ title: t.repeat, note: fields.title, class: "when-picker repeat-sheet" }, ...content);
  box.addEventListener("close", dispose);
  field.offer();
}

/** pickRepeat opens the sheet for a to-do, and saves the choice. */
export function pickRepeat(e: Entry): void {
  askRepeat(e, (when) => {
    if (!when.rule?.repeat) return setFields([e], { repeat: "", repeat_from: "" });
    setSuppliedDay(e, when.isSupplied ? (changeOf(e, when).date ?? e.date) : undefined);
    saveWhens([e], [when]);
  });
}

// The sheet that sets a reminder to any time: a span before the to-do is due, or a day and a time.

import { addDays, dayAt, due, today } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { effect, h, icon, type Signal, scope, signal } from "../base/view.ts";
import { isPhone } from "../ui/dock.ts";
import { sheet } from "../ui/sheet.ts";
import type { When } from "../ui/when_words.ts";
import { dayGrid } from "./when_grid.ts";
import { choice, choices, timeRows } from "./when_picker.ts";
import type { WordsField } from "./words_field.ts";
import "./reminder_time.css";

const words = TEXTS("reminderTime");

const spans = ["-PT#M", "-PT#H", "-P#D", "-P#W"]; // durations of RFC 5545, in the order of the units
const maxAmount = 500; // so many weeks are within the node's limit of ten years
const minuteStep = 5;

/** A Part is one way to give the time. Its result is the reminder, or undefined if the choice is not valid. */
interface Part {
  node: HTMLElement;
  result(): string | undefined;
}

/** spanPart returns the number and the unit of a span before the to-do is due. */
function spanPart(current = ""): Part {
  const number = /[1-9]\d*/.exec(current)?.[0] ?? "";
  const span = spans.find((one) => one.replace("#", number) === current);
  const unit = signal(span ?? spans[0]);
  const firstAmount = (): string => {
    if (unit() === span) return number;
    return unit() === spans[0] ? "30" : "1";
  };
  const chosenAmount = signal<string | undefined>(undefined); // it stays when the unit changes
  const amount = (): string => chosenAmount() ?? firstAmount();
  const oninput = (): void => chosenAmount.set(input.value);
  const onfocus = (): void => input.select();
  const input = h("input", { inputmode: "numeric", "aria-label": words.amount, value: amount, oninput, onfocus });

  const stepButton = (label: string, name: string, by: 1 | -1): HTMLElement => {
    const onclick = (): void => {
      const step = unit() === spans[0] ? minuteStep : 1;
      const steps = (by > 0 ? Math.floor : Math.ceil)((Number(amount()) || 0) / step) + by;
      chosenAmount.set(String(Math.min(maxAmount, Math.max(1, steps * step))));
    };
    return h("button", { class: "icon", "aria-label": label, onclick }, icon(name));
  };
  const { fewer, more } = TEXTS("repeat");
  const buttons = [stepButton(fewer, "minus", -1), input, stepButton(more, "plus", 1)];
  const stepper = h("div", { class: "when-stepper" }, ...buttons);
  const units = spans.map((one, i) => choice(unit, one, words.units[i]));
  const node = h(
    "div",
    { class: "before" },
    h("div", { class: "item" }, icon("bell"), h("span", { class: "grow" }, words.amount), stepper),
    h("div", { class: "when-common", role: "group", "aria-label": words.unit }, ...units),
  );

  const result = (): string | undefined => {
    const n = Number(amount());
    return Number.isInteger(n) && n >= 1 && n <= maxAmount ? unit().replace("#", String(n)) : undefined;
  };
  return { node, result };
}

/** instantPart returns the text field, the days and the time.
 * Without an instant it starts at 9:00 on the due day, or else tomorrow. */
function instantPart(e: Entry, instant: string | undefined, submit: () => void): Part & { field: WordsField<When[]> } {
  const usualDay = due(e).day > today() ? due(e).day : addDays(today(), 1);
  const start = {
    day: instant ? dayAt(instant) : usualDay,
    time: instant ? new Date(instant).toTimeString().slice(0, 5) : "09:00",
  };
  const { field, whens, day, time } = choices({ starts: [start] }, submit);

  const result = (): string | undefined => {
    const [when] = field.isTyped() ? (field.reading() ?? []) : whens();
    if (!when || when.rule) return undefined; // a reminder has no repeat of its own
    const at = new Date(`${when.day}T${when.time}`);
    return at.getTime() > Date.now() ? at.toISOString().replace(".000", "") : undefined;
  };
  return { node: h("div", { class: "at" }, field.node, ...dayGrid(day), ...timeRows(time, false)), result, field };
}

function kindButtons(isRelative: Signal<boolean>): HTMLElement {
  const buttons = [choice(isRelative, true, words.before), choice(isRelative, false, words.at)];
  return h("div", { class: "when-scope", role: "group", "aria-label": t.remind }, ...buttons);
}

/** askReminder asks for a reminder in place of the current one, and passes it to done. */
export function askReminder(e: Entry, current: string | undefined, done: (remind: string) => void): void {
  const instant = current?.includes("P") ? undefined : current;
  const isRelative = signal(Boolean(e.date) && !instant);
  const problem = signal("");

  const [{ content, submit }, dispose] = scope(() => {
    const [before, at] = [spanPart(current), instantPart(e, instant, () => submit())];
    const result = (): string | undefined => (isRelative() ? before : at).result();
    effect(() => {
      before.node.hidden = !isRelative();
      at.node.hidden = isRelative();
      if (result()) problem.set("");
    });
    effect(() => {
      if (!isRelative()) queueMicrotask(at.field.offer); // the field shows by then
    });
    const submit = async (): Promise<void> => {
      if (!isRelative() && at.field.isTyped()) {
        await at.field.settled();
        if (!(await at.field.accept())) return; // the field says why
      }
      const remind = result();
      if (remind) {
        box.close();
        done(remind);
      } else problem.set(isRelative() ? words.badAmount : words.badTime);
    };

    // A phone's sheet grows upwards and a desktop's downwards. In this order, the buttons for the kind stay in place.
    const kinds = Boolean(e.date) && kindButtons(isRelative);
    const why = h("p", { class: "late", role: "alert" }, problem);
    const parts = isPhone() ? [why, before.node, at.node, kinds] : [kinds, before.node, at.node, why];
    const save = h("button", { class: "btn main grow", onclick: submit }, t.save);
    return { content: [...parts, h("div", { class: "when-foot" }, save)], submit };
  });

  const box = sheet({ title: t.remind, note: e.title, class: "when-picker reminder-time" }, ...content);
  box.addEventListener("close", dispose);
  box.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" || !(event.target instanceof HTMLInputElement)) return;
    event.preventDefault();
    void submit();
  });
  const mayCoverSheet = isPhone() || matchMedia("(pointer: coarse)").matches; // with its keyboard
  if (isRelative() && !mayCoverSheet) box.querySelector("input")?.focus();
}

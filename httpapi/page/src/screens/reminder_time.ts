// The dialog that sets a reminder to any time: a span before the to-do is due, or a day and a time.

import { addDays, dayAt, due, today } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { h, signal } from "../base/view.ts";
import { sheet } from "../ui/sheet.ts";
import "./reminder_time.css";

const words = TEXTS("reminderTime");

const spans = ["-PT#M", "-PT#H", "-P#D", "-P#W"]; // durations of RFC 5545, in the order of the units
const maxAmount = 500; // so many weeks are within the node's limit of ten years

/** askReminder asks for a reminder in place of the current one, and passes it to done. */
export function askReminder(e: Entry, current: string | undefined, done: (remind: string) => void): void {
  const instant = current?.includes("P") ? undefined : current;
  const relative = signal(Boolean(e.date) && !instant);
  const problem = signal("");
  const number = /[1-9]\d*/.exec(current ?? "")?.[0] ?? "";
  const span = spans.find((one) => one.replace("#", number) === current);
  const amount = h("input", { inputmode: "numeric", "aria-label": words.amount, value: span ? number : "30" });
  const options = spans.map((value, i) => h("option", { value, selected: value === span }, words.units[i]));
  const unit = h("select", { "aria-label": words.unit }, ...options);
  const firstDay = instant ? dayAt(instant) : due(e).day > today() ? due(e).day : addDays(today(), 1);
  const firstTime = instant ? new Date(instant).toTimeString().slice(0, 5) : "09:00";
  const day = h("input", { type: "date", "aria-label": t.date, value: firstDay });
  const time = h("input", { type: "time", "aria-label": t.time, value: firstTime });

  const choice = (text: string, isRelative: boolean, ...fields: HTMLElement[]): HTMLElement => {
    const choose = (): void => relative.set(isRelative);
    const checked = (): boolean => relative() === isRelative;
    const radio = h("input", { type: "radio", name: "kind", checked, onchange: choose });
    const inputs = h("div", { class: "fields", oninput: choose }, ...fields);
    return h("div", { hidden: isRelative && !e.date }, h("label", { class: "check" }, radio, text), inputs);
  };
  const onsubmit = (event: Event): void => {
    event.preventDefault();
    const n = Number(amount.value);
    const at = new Date(`${day.value}T${time.value}`);
    const fits = relative() ? Number.isInteger(n) && n >= 1 && n <= maxAmount : at.getTime() > Date.now();
    problem.set(fits ? "" : relative() ? words.badAmount : words.badTime);
    if (!fits) return;
    box.close();
    done(relative() ? unit.value.replace("#", String(n)) : at.toISOString().replace(".000", ""));
  };
  const form = h(
    "form",
    { class: "reminder-time", onsubmit },
    choice(words.before, true, amount, unit),
    choice(words.at, false, day, time),
    h("p", { class: "late", role: "alert" }, problem),
    h("div", { class: "buttons" }, h("button", { class: "main" }, t.save)),
  );
  const box = sheet({ title: t.remind, class: "form" }, form);
  (relative() ? amount : day).focus();
}

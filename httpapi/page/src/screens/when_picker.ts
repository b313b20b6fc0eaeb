// The picker for a day and a time. It needs no connection. The common days save at once, all else with the main button.

import {
  addDays,
  dayNumber,
  dayText,
  due,
  mondayOf,
  onDay,
  reminderText,
  timeText,
  today,
  weekday,
} from "../base/dates.ts";
import { t } from "../base/messages.ts";
import type { Entry, Fields } from "../base/types.ts";
import { h, icon, type Signal, scope, signal } from "../base/view.ts";
import { editEntries, findEntry } from "../data/changes.ts";
import { belowVersion } from "../data/client.ts";
import { displayName } from "../data/names.ts";
import { preferences } from "../data/preferences.ts";
import { signedInAs } from "../data/session.ts";
import { fieldsText, setFields, skip } from "../ui/actions.ts";
import { offerNotifications } from "../ui/reminders.ts";
import { at } from "../ui/schedule.ts";
import { sheet } from "../ui/sheet.ts";
import { dayGrid } from "./when_grid.ts";
import "./when_picker.css";

const words = TEXTS("when");

/** A When is a day and a time in the user's zone. Either may be "". */
export interface When {
  day: string;
  time: string;
  remind?: string[]; // all reminders; a result has them only with a time, and unless a default applies
}

/** A Question is what the picker starts with. */
export interface Question extends When {
  title?: string;
  usual?: boolean; // the reminders are not chosen yet, so a time brings a default reminder
  assignee?: string;
  repeats?: boolean; // removing the date ends a repeat
  turns?: boolean; // and its turns
  skip?: () => void; // offered instead of that
}

const step = 15; // minutes
const minutesADay = 1440;
const commonTimes = ["", "09:00", "12:00", "18:00"];

const isRelative = (remind: string): boolean => remind.includes("P");

/** stepped returns the next quarter of an hour in a direction. It wraps at midnight. */
function stepped(time: string, by: 1 | -1): string {
  if (!time) return commonTimes[1];
  const quarters = (Number(time.slice(0, 2)) * 60 + Number(time.slice(3))) / step;
  const minutes = (((by > 0 ? Math.floor(quarters) : Math.ceil(quarters)) + by) * step + minutesADay) % minutesADay;
  return [Math.floor(minutes / 60), minutes % 60].map((n) => String(n).padStart(2, "0")).join(":");
}

function choice(chosen: Signal<string>, value: string, text: string): HTMLElement {
  return h("button", { "aria-pressed": () => String(chosen() === value), onclick: () => chosen.set(value) }, text);
}

function commonDays(save: (day: string) => void): HTMLElement {
  const days = [
    [t.Today, today()],
    [words.tomorrow, addDays(today(), 1)],
    [words.weekend, addDays(mondayOf(addDays(today(), 2)), 5)], // the first Saturday after today
    [words.nextWeek, mondayOf(addDays(today(), 7))],
  ];
  const all = days.map(([name, date]) =>
    h("button", { onclick: () => save(date) }, name, h("small", {}, `${weekday(date)} ${dayNumber(date)}`)),
  );
  return h("div", { class: "when-common" }, ...all);
}

function timeRows(time: Signal<string>): HTMLElement[] {
  const stepButton = (label: string, name: string, by: 1 | -1): HTMLElement =>
    h("button", { class: "icon", "aria-label": label, onclick: () => time.set(stepped(time(), by)) }, icon(name));
  const field = h("input", {
    type: "time",
    "aria-label": t.time,
    value: time,
    oninput: () => field.validity.badInput || time.set(field.value.slice(0, 5)),
  });
  const shown = h("b", { "aria-live": "polite" }, () => timeText(time()) || "–");
  const stepper = h(
    "div",
    { class: "when-stepper" },
    stepButton(words.minus, "minus", -1),
    h("span", {}, shown, field),
    stepButton(words.plus, "plus", 1),
  );
  return [
    h("div", { class: "item" }, icon("clock"), h("span", { class: "grow" }, t.time), stepper),
    h("div", { class: "when-common" }, ...commonTimes.map((one) => choice(time, one, timeText(one) || words.noTime))),
  ];
}

/** reminderSwitch returns the switch for the reminders that count from the due time, and a function that returns all reminders.
 * That returns undefined if the user leaves it to the default, which depends on who is assigned in the end. */
function reminderSwitch(q: Question, shown: () => boolean): [HTMLElement, () => string[] | undefined] {
  const { remind = [], usual, assignee } = q;
  const preferred = preferences().default_remind;
  const other = usual && assignee !== signedInAs() && !belowVersion(4) && assignee;
  const own = remind.filter(isRelative);
  const offered = own.length ? own : [preferred || "PT0S"];
  const on = own.length > 0 || Boolean(other || (usual && preferred));
  const box = h("input", { type: "checkbox", role: "switch", checked: on });
  const says = other ? words.defaultOf(displayName(other)) : words.remind(offered.map(reminderText).join(", "));
  const text = h("span", { class: "grow" }, says);
  const result = (): string[] | undefined => {
    if (usual && box.checked === on) return undefined;
    return box.checked ? [...new Set([...remind, ...offered])] : remind.filter((one) => !isRelative(one));
  };
  return [h("label", { class: "item", hidden: () => !shown() }, icon("bell"), text, box), result];
}

/** noDate returns the warning about a repeat, and the button that removes the date. A repeat takes a second press. */
function noDate(q: Question, close: () => void, remove: () => void): [warning: HTMLElement, button: HTMLElement] {
  const warned = signal(false);
  const skipInstead = (): void => {
    close();
    q.skip?.();
  };
  const warning = h(
    "p",
    { hidden: () => !warned() },
    h("span", { role: "alert" }, () => (!warned() ? "" : q.turns ? words.endsTurns : words.endsRepeat)),
    q.skip && h("button", { class: "link", onclick: skipInstead }, TEXTS("queue").skip),
  );
  const onclick = (): void => (q.repeats && !warned() ? warned.set(true) : remove());
  return [warning, h("button", { class: "btn", onclick }, () => (warned() ? words.removeDate : words.noDate))];
}

/** askWhen opens the picker, and passes the choice to done. Closing it in another way discards the choice. */
export function askWhen(q: Question, done: (when: When) => void): void {
  const close = (): void => box.close();
  const answer = (when: When): void => {
    close();
    done(when);
  };
  const [content, dispose] = scope(() => {
    const day = signal(q.day || today());
    const time = signal(q.time);
    const [remindRow, reminders] = reminderSwitch(q, () => time() !== "");
    const [warning, remove] = noDate(q, close, () => answer({ day: "", time: "" }));
    const save = (chosen: string): void => {
      const remind = time() ? reminders() : undefined;
      answer({ day: chosen, time: time(), remind });
      if (remind ? remind.length > (q.remind?.length ?? 0) : time() && preferences().default_remind)
        offerNotifications();
    };
    const result = (): string => words.setTo([dayText(day()), timeText(time())].filter(Boolean).join(", "));
    const main = h("button", { class: "btn main grow", onclick: () => save(day()) }, result);
    const foot = h("div", { class: "when-foot" }, warning, remove, main);
    return [commonDays(save), ...dayGrid(day), ...timeRows(time), remindRow, foot];
  });
  const box = sheet({ title: t.when, note: q.title, class: "when-picker" }, ...content);
  box.addEventListener("close", dispose);
}

/** changeOf returns the fields that an answer sets in a to-do. A time that the user left alone stays that of each to-do. */
function changeOf(e: Entry, q: Question, { day, time, remind }: When): Fields {
  if (!day) return { date: "" };
  const moved = time === q.time ? onDay(e, day) : time ? at(e, day, time) : { date: day, time: "", tz: "" };
  const own = e.remind ?? [];
  const wasShown = own.join() === (q.remind ?? []).join();
  // The first time of a to-do brings the default reminder, unless the change names the reminders.
  return remind && wasShown && (remind.join() !== own.join() || !e.time) ? { ...moved, remind } : moved;
}

/** store saves fields. Like a new day, another time moves only the current occurrence of a repeat. */
function store(todos: Entry[], set: Fields): void {
  const [e] = todos;
  if (todos.length === 1 && e.repeat && e.repeat_from !== "done" && e.time && set.time)
    editEntries([[findEntry(e.list, e.id) ?? e, { set }]], fieldsText(todos, set), "occurrence");
  else setFields(todos, set);
}

/** pickWhen opens the picker for to-dos, and saves the choice. */
export function pickWhen(todos: Entry[]): void {
  const [first] = todos;
  if (!first) return;
  const shared = (of: (e: Entry) => string): string => (todos.every((e) => of(e) === of(first)) ? of(first) : "");
  const single = todos.length === 1;
  const q: Question = {
    title: single ? first.title : t.selected(todos.length),
    day: shared((e) => due(e).day),
    time: shared((e) => due(e).time),
    remind: single ? first.remind : [],
    usual: !shared((e) => due(e).time) && !(single && first.remind?.length),
    assignee: shared((e) => e.assignee ?? ""),
    repeats: todos.some((e) => e.repeat),
    turns: todos.some((e) => e.rotation?.length),
    skip: single && !first.done && !belowVersion(3) ? () => skip(first) : undefined,
  };
  askWhen(q, (when) => {
    for (const [change, alike] of Map.groupBy(todos, (e) => JSON.stringify(changeOf(e, q, when))))
      store(alike, JSON.parse(change));
  });
}

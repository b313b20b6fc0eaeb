// One to-do with all that can be said of it, beside the list or, on phones, on a page of its own.

import { atEnd, computed, each, effect, h, icon, once, signal } from "./view.ts";
import { signedInAs } from "./account.ts";
import { get } from "./nodes.ts";
import { type Change, add, entries, place } from "./changes.ts";
import { moveToList, remove, set, toggleDone } from "./actions.ts";
import { decisions } from "./decide.ts";
import { ago, due, fullDay, reminderText, today, when } from "./dates.ts";
import { menu } from "./menu.ts";
import { readWhen } from "./quick.ts";
import { repeatText, simpleRepeat, simpleRepeats } from "./repeat.ts";
import { closeEntry } from "./route.ts";
import { remindersWanted } from "./remind.ts";
import { dot, tickBox, titleOf } from "./row.ts";
import { say } from "./say.ts";
import { swap } from "./sheet.ts";
import { keyOf, lists, take } from "./store.ts";
import { t } from "./words.ts";
import type { Entry, Fields } from "./types.ts";

/** editor makes a field of a value that others may change, too: they do not touch the text while one types. */
function editor(tag: "input" | "textarea", of: () => Entry, value: (e: Entry) => string, commit: (text: string, e: Entry) => unknown, props: { "aria-label": string; placeholder?: string; class?: string; maxlength?: number; list?: string }): HTMLInputElement | HTMLTextAreaElement {
  const field = h(tag, { ...props, dir: "auto", autocomplete: "off" });
  let begun: Entry | undefined; // the to-do as it was when typing began: the change is one of that state
  effect(() => {
    const text = value(of());
    if (document.activeElement !== field) field.value = text;
  });
  const end = () => {
    const from = begun;
    begun = undefined;
    if (from && field.value !== value(from)) void commit(field.value, from);
  };
  atEnd(end); // not every browser sends blur when the panel closes
  field.addEventListener("focus", () => (begun = once(of)));
  field.addEventListener("blur", () => {
    end();
    field.value = value(once(of));
  });
  field.addEventListener("keydown", (event) => {
    const { key, ctrlKey, metaKey, isComposing } = event as KeyboardEvent;
    if (isComposing) return;
    if (key === "Escape") field.value = value(begun ?? once(of));
    if (key === "Escape" || (key === "Enter" && (tag === "input" || ctrlKey || metaKey || props.class === "title"))) {
      event.preventDefault();
      event.stopPropagation();
      field.blur();
    }
  });
  return field;
}

function choice(label: string, value: () => string, options: () => [string, string][], chosen: (value: string) => void): HTMLSelectElement {
  const select = h("select", { "aria-label": label, onchange: () => (chosen(select.value), (select.value = value())) });
  effect(() => {
    const now = value();
    const all = options();
    select.replaceChildren(...all.map(([v, text]) => h("option", { value: v }, text)), ...(all.some(([v]) => v === now) ? [] : [h("option", { value: now }, now)]));
    select.value = now;
  });
  return select;
}

/** setWhen sets the day, the time and the repeat from a typed text. If only the time was edited, the day stays, also one in the past. */
async function setWhen(text: string, e: Entry): Promise<void> {
  const { day } = due(e);
  const shown = when({ date: day });
  const onlyTime = day && text.startsWith(shown) && /^,? *\d\d?([:.]\d\d)? *([ap]m)?$/.test(text.slice(shown.length));
  const fields = day && text.trim() === shown ? { date: day, time: "", tz: "" } : await readWhen(onlyTime ? text.replace(shown, day) : text);
  if (fields) set([e], fields);
}

async function setRepeat(text: string, e: Entry): Promise<void> {
  if (!text.trim()) return set([e], { repeat: "", repeat_from: "" });
  const fields = simpleRepeat(text) ?? (await readWhen(text));
  if (fields?.repeat) set([e], { repeat: fields.repeat, repeat_from: fields.repeat_from, ...(!e.date && { date: fields.date ?? today() }) });
  else if (fields) say(t.notARepeat(text));
}

const usualReminders = ["PT0S", "-PT15M", "-PT1H", "-P1D", "-P1W"];
const maxReminders = 8; // of one to-do

/** reminders has a menu for each reminder of a to-do, and one that adds another. */
function reminders(e: () => Entry): HTMLElement {
  const all = () => e().remind ?? [];
  const menuAt = (i: number) => {
    const options = (): [string, string][] => [
      ["", all()[i] ? t.removeReminder : i ? t.anotherReminder : t.never],
      ...[...new Set([...usualReminders, ...all()])].filter((r) => r === all()[i] || !all().includes(r)).map((r): [string, string] => [r, reminderText(r)]),
    ];
    return choice(t.remind, () => all()[i] ?? "", options, (remind) => {
      if (remind && !e().date) return say(t.remindNeedsDate);
      set([e()], { remind: all().toSpliced(i, 1, remind).filter(Boolean) });
      if (remind) remindersWanted();
    });
  };
  const box = h("div");
  each(box, () => [...Array(Math.min(all().length + 1, maxReminders)).keys()], String, (i) => ({ node: menuAt(i), update() {} }));
  return box;
}

const tagsOf = (text: string) => [...new Set(text.split(/[\s,]+/).map((tag) => tag.replace(/^#/, "")).filter(Boolean))].sort();

/** entryPanel shows a to-do. */
export function entryPanel(list: string, id: number): HTMLElement {
  const known = computed(() => entries().find((e) => e.list === list && e.id === id));
  const missing = signal(false);
  if (!once(known)) void get<Entry>(`/v1/lists/${encodeURIComponent(list)}/entries/${id}`).then(take, () => missing.set(true));
  void get<{ entries: Entry[] }>(`/v1/lists/${encodeURIComponent(list)}/entries`, { parent: String(id), done: "true" }).then((page) => page.entries.forEach(take), () => {});
  const panel = h("aside", { "aria-label": t.todo });
  let last: Entry | undefined; // as it was before somebody deleted it
  const state = () => {
    last = known() ?? last;
    return known() ? "there" : last || missing() ? "gone" : "loading";
  };
  swap(panel, state, () => {
    if (known()) return details(list, id, () => known() ?? last!);
    return [top(list, []), decisions((c) => isAbout(c, list, id)), h("p", { class: "empty" }, state() === "gone" && t.goneEntry)];
  });
  return panel;
}

const isAbout = (c: Change, list: string, id: number) => c.edits?.some((edit) => edit.list === list && edit.id === id) ?? false;

const top = (list: string, more: HTMLElement[]) =>
  h("div", { class: "top" }, ...(more.length ? more : [h("span", {}, dot(() => list), titleOf(list))]), h("button", { "aria-label": t.Close, onclick: closeEntry }, icon("close")));

function details(list: string, id: number, e: () => Entry): HTMLElement[] {
  const listMenu = choice(t.list, () => e().list, () => [...lists().keys()].map((name) => [name, titleOf(name)]), (to) => (moveToList([once(e)], to), closeEntry()));
  const property = (name: keyof Fields & string, label: string, node: HTMLElement) => [h("dt", {}, label), h("dd", { "data-field": name }, node)];
  const date = h("input", { type: "date", class: "calendar", tabindex: -1, "aria-hidden": "true", onchange: () => set([once(e)], { date: date.value }) });
  const pick = h("button", { "aria-label": t.calendar, onclick: () => ((date.value = once(e).date ?? ""), date.showPicker()) }, icon("today"));
  const whenInput = editor("input", e, when, setWhen, { "aria-label": t.when, placeholder: t.noDate });
  const rows = [
    property("date", t.when, h("span", { class: "with" }, whenInput, date, pick)),
    property("remind", t.remind, reminders(e)),
    property("repeat", t.repeat, editor("input", e, repeatText, setRepeat, { "aria-label": t.repeat, placeholder: t.never, list: "repeats" })),
    property("priority", t.priority, choice(t.priority, () => String(e().priority ?? 0), () => [0, 1, 2, 3, 4].map((n) => [String(n), t.priorities(n)]), (v) => set([once(e)], { priority: Number(v) }))),
    property("tags", t.tags, editor("input", e, (e) => (e.tags ?? []).map((tag) => "#" + tag).join(" "), (text, from) => set([from], { tags: tagsOf(text) }), { "aria-label": t.tags, placeholder: t.none })),
  ];
  const title = editor("textarea", e, (e) => e.title, (text, from) => text.trim() && set([from], { title: text.replace(/\s+/g, " ").trim() }), { "aria-label": t.title, class: "title", maxlength: 1000 });
  const tick = tickBox(() => toggleDone([once(e)]));
  effect(() => tick.update(e()));
  const notes = editor("textarea", e, (e) => e.notes ?? "", (text, from) => set([from], { notes: text }), { "aria-label": t.notes, placeholder: t.addNotes, class: "notes", maxlength: 16000 });
  const links = h("p", { class: "links" });
  effect(() => links.replaceChildren(...[...(e().notes ?? "").matchAll(/https?:\/\/[^\s<>"]+[^\s<>".,;:!?)]/g)].map(([url]) => h("a", { href: url, target: "_blank", rel: "noreferrer" }, url.replace(/^https?:\/\//, "")))));
  return [
    top(list, [h("label", {}, dot(() => list), listMenu), menu(e), h("button", { "aria-label": t.Delete, onclick: () => (remove([once(e)]), closeEntry()) }, icon("trash"))]),
    h("div", { class: () => `head p${Math.min(e().priority ?? 0, 4)}` }, tick.node, title),
    decisions((c) => isAbout(c, list, id)),
    h("dl", {}, ...rows.flat()),
    h("datalist", { id: "repeats" }, ...simpleRepeats(1).map((fields) => h("option", { value: repeatText(fields) }))),
    notes,
    links,
    subtasks(e),
    past(list, id, e),
  ];
}

function subtasks(e: () => Entry): HTMLElement {
  const all = computed(() => entries().filter((o) => o.list === e().list && o.parent === e().id && e().id !== 0).sort((a, b) => place(a) - place(b)));
  const list = h("ul", { class: "sub" });
  each(list, all, (o) => keyOf(o.list, o.uid ?? o.id), () => {
    let now: Entry;
    const tick = tickBox(() => toggleDone([now]));
    const link = h("a", { "data-entry": "yes", dir: "auto" });
    const node = h("li", {}, tick.node, link);
    return {
      node,
      update(o) {
        now = o;
        tick.update(o);
        link.textContent = o.title;
        link.href = `/list/${encodeURIComponent(o.list)}/${o.id}`;
        node.className = o.done ? "done" : "";
      },
    };
  });
  const input = h("input", { class: "draft", placeholder: t.addSubtask, "aria-label": t.addSubtask, autocomplete: "off" });
  const submit = (event: Event) => {
    event.preventDefault();
    const text = input.value.trim();
    if (text) add({ list: once(e).list, text, literal: [], shown: { title: text, parent: once(e).id }, parent: once(e).id });
    input.value = "";
  };
  const count = () => (all().length ? t.someDone(all().filter((o) => o.done).length, all().length) : "");
  return h("div", {}, h("h3", {}, t.subtasks, h("small", {}, count)), list, h("form", { class: "small", onsubmit: submit }, input));
}

interface History {
  changes: { time: string; by?: string; op: string; fields: Record<string, { from: unknown; to: unknown }> }[];
}

const fieldNames: Record<string, string> = { date: t.when, time: t.time, title: t.title, notes: t.notes, priority: t.priority, tags: t.tags, repeat: t.repeat, remind: t.remind, parent: t.parent, done: t.Done };

function valueText(name: string, value: unknown): string {
  if (!value) return "";
  if (name === "date") return fullDay(String(value));
  if (name === "remind") return (value as string[]).map(reminderText).join(", ");
  return name === "repeat" ? repeatText({ repeat: String(value) }) : String(value).slice(0, 40);
}

function lineOf(change: History["changes"][number]): string {
  if (change.op === "add") return t.wasAdded;
  if (change.op === "delete") return t.wasDeleted;
  if (change.op === "restore") return t.wasRestored;
  const { title, done, ...others } = change.fields;
  if (done) return done.to ? t.Done : t.open;
  return Object.entries(title ? { title, ...others } : others).filter(([name]) => fieldNames[name]).map(([name, { from, to }]) => (name === "notes" || name === "parent" ? fieldNames[name] : t.fromTo(fieldNames[name], valueText(name, from), valueText(name, to)))).join(", ");
}

/** past says what changed, newest first. */
function past(list: string, id: number, e: () => Entry): HTMLElement {
  const rows = h("ul", { class: "past" });
  const box = h("div", { hidden: true }, h("h3", {}, t.history), rows);
  let timer = 0;
  let rev = 0;
  effect(() => {
    if (rev === e().rev) return;
    rev = e().rev;
    clearTimeout(timer);
    timer = window.setTimeout(async () => {
      const history = await get<History>(`/v1/lists/${encodeURIComponent(list)}/entries/${id}/history`, { limit: "8" }).catch(() => undefined);
      const changes = history?.changes ?? [];
      const lines = changes.map((c) => [ago(c.time) + (c.by && c.by !== signedInAs() ? `, ${c.by}` : ""), lineOf(c)]).filter(([, text]) => text);
      const { created } = once(e);
      if (created && changes.at(-1)?.op !== "add") lines.push([ago(created), t.wasAdded]);
      rows.replaceChildren(...lines.map(([time, text]) => h("li", {}, h("time", {}, time), h("span", {}, text))));
      box.hidden = lines.length === 0;
    }, 100);
  });
  return box;
}

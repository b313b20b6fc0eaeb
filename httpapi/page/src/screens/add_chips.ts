// The chips of the add field. They show how the line is read, and set what it does not say.

import { dayText, reminderText, timeText } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import { repeatText, unclamped } from "../base/repeat.ts";
import { type Child, computed, each, effect, h, icon, setProp } from "../base/view.ts";
import { withoutAtName } from "../data/at_names.ts";
import { displayName } from "../data/names.ts";
import { todoLists } from "../data/preferences.ts";
import { typedReminders } from "../data/quick.ts";
import { lists, mayWrite } from "../data/store.ts";
import { setUsualList, usualList } from "../data/usual_list.ts";
import { listDot, listTitle } from "../ui/row.ts";
import { sectionNames } from "../ui/section_edits.ts";
import { hasLink, isShared } from "../ui/sharing.ts";
import type { When } from "../ui/when_words.ts";
import type { Draft } from "./add_draft.ts";
import { peopleFor } from "./add_options.ts";
import { capitalized, passedOption } from "./fact.ts";
import { askRepeat } from "./repeat_sheet.ts";
import { askWhen } from "./when_picker.ts";

const words = TEXTS("adding");

interface Chip {
  name: string;
  symbol: string;
  value(): string; // "" while it is not set
  offered?(): unknown; // whether it shows without a value
  expanded?(): boolean;
  choose?(): void;
  remove(): void;
}

function chip({ name, symbol, value, offered, expanded, choose, remove }: Chip): HTMLElement {
  const content: Child[] = [icon(symbol), h("bdi", {}, () => value() || name)];
  const states = {
    "aria-label": () => (value() ? `${name}: ${value()}` : name),
    "aria-expanded": expanded && (() => String(expanded())),
  };
  return h(
    "span",
    { class: () => (value() ? "chip set" : "chip"), "data-symbol": symbol, hidden: () => !value() && !offered?.() },
    choose ? h("button", { type: "button", ...states, onclick: choose }, ...content) : h("span", {}, ...content),
    h(
      "button",
      { type: "button", class: "cross", "aria-label": words.remove(name), hidden: () => !value(), onclick: remove },
      icon("close"),
    ),
  );
}

/** startOf returns the day and the time of the draft. */
function startOf(draft: Draft): When {
  const { date: day = "", time = "" } = draft.fields();
  return { day, time };
}

function removeWhen(draft: Draft): void {
  draft.pick({ date: "", time: undefined, repeat: undefined, remind: undefined, rotation: undefined });
  draft.line.keepAsTitle("date", "time", "repeat", "remind");
}

/** takeWhen makes the answer of a sheet the picks of the draft, and takes the words that it replaces out of the line. */
function takeWhen(draft: Draft, { day, time, remind, rule }: When): void {
  if (!day) {
    removeWhen(draft);
    return;
  }
  const reminders = remind ?? typedReminders(draft.line.reading()) ?? draft.picks().remind;
  draft.line.remove("date", "time", "remind", ...(rule ? ["repeat"] : []));
  draft.pick({ date: day, time, remind: reminders });
  if (rule) draft.pick({ repeat: unclamped(rule.repeat, day), repeat_from: rule.repeat_from }); // the day may change yet
}

function whenChip(draft: Draft): HTMLElement {
  const value = (): string => {
    const { day, time } = startOf(draft);
    return [day && capitalized(dayText(day)), timeText(time)].filter(Boolean).join(", ");
  };
  const choose = (): void => {
    const { title, repeat } = draft.fields();
    const { assignee } = draft.picks();
    const remind = draft.reminders();
    const q = { title, starts: [startOf(draft)], remind, usual: !remind, assignee, repeats: Boolean(repeat) };
    askWhen(q, ([when]) => takeWhen(draft, when));
  };
  return chip({ name: t.when, symbol: "today", value, offered: () => true, choose, remove: () => removeWhen(draft) });
}

/** repeatChip is offered once the to-do has a date. */
function repeatChip(draft: Draft): HTMLElement {
  const value = (): string => repeatText(draft.fields());
  const remove = (): void => {
    draft.pick({ repeat: undefined, rotation: undefined });
    draft.line.keepAsTitle("repeat");
  };
  const choose = (): void => askRepeat(draft.fields(), (when) => takeWhen(draft, when));
  return chip({ name: t.repeat, symbol: "again", value, offered: () => draft.fields().date, choose, remove });
}

function reminderChip(draft: Draft): HTMLElement {
  const value = (): string => draft.reminders()?.map(reminderText).join(", ") ?? "";
  const remove = (): void => {
    if (typedReminders(draft.line.reading())) draft.line.keepAsTitle("remind");
    else draft.pick({ remind: [] });
  };
  return chip({ name: t.remind, symbol: "bell", value, remove });
}

/** asks returns the parts of a chip that shows its choices in the listbox. */
function asks(draft: Draft, what: "who" | "section"): Pick<Chip, "expanded" | "choose"> {
  const expanded = (): boolean => draft.asking() === what;
  const choose = (): void => {
    draft.asking.set(expanded() ? "" : what);
    draft.field.input.focus();
  };
  return { expanded, choose };
}

function whoChip(draft: Draft): HTMLElement {
  const value = (): string => {
    const { assignee = draft.named()?.assignee, rotation } = draft.picked();
    return !assignee ? "" : rotation ? words.turnsFrom(displayName(assignee)) : displayName(assignee);
  };
  const offered = (): number => peopleFor(draft.list()).length;
  const remove = (): void => {
    const named = draft.named();
    if (named) draft.line.set(withoutAtName(draft.line.text(), named.word));
    draft.pick({ assignee: undefined, rotation: undefined });
  };
  return chip({ name: words.who, symbol: "person", value, offered, remove, ...asks(draft, "who") });
}

function sectionChip(draft: Draft): HTMLElement {
  const offered = (): unknown => lists().get(draft.list())?.sections?.length || sectionNames(draft.list()).length;
  const remove = (): void => draft.section.set("");
  const name = words.section;
  return chip({ name, symbol: "section", value: draft.section, offered, remove, ...asks(draft, "section") });
}

const always = "/"; // the value of the last option; no list has this name

/** toggleUsualList makes the list of the draft the default, or ends that. The draft stays in its list. */
function toggleUsualList(draft: Draft): void {
  const list = draft.list();
  setUsualList(usualList() === list ? undefined : list);
  if (draft.list() !== list) draft.chooseList(list);
}

/** listMenu returns the lists that can be written. Outside the screen of a list, it ends with "Always add to LIST". */
function listMenu(draft: Draft): HTMLSelectElement {
  const onchange = (): void => {
    if (select.value === always) toggleUsualList(draft);
    else draft.chooseList(select.value);
    select.value = draft.list();
  };
  const select = h("select", { "aria-label": t.list, "data-stores": true, onchange });
  const option = (name: string): HTMLElement =>
    h("option", { value: name }, listTitle(name), isShared(name) && ` (${t.shared})`);

  effect(() => {
    const names = new Set([...todoLists().flatMap((l) => (mayWrite(l.name) ? l.name : [])), draft.list()]);
    select.replaceChildren(...[...names].map(option));

    const { id, archived } = lists().get(draft.list()) ?? {};
    const last = h(
      "option",
      { value: always },
      usualList() === draft.list() && "✓ ",
      words.always(listTitle(draft.list())),
    );
    if (id && !archived && !draft.field.list) select.append(last);
    setProp(select, "value", draft.list());
  });
  return select;
}

/** listChip returns the menu for the list, on screens that show several, and where another list was chosen. */
function listChip(draft: Draft): HTMLElement {
  const select = listMenu(draft);
  const passed = passedOption(select, () => draft.list());
  const readers = (): string => {
    if (isShared(draft.list()) || hasLink(draft.list())) return t.shared;
    return todoLists().some((l) => isShared(l.name)) ? words.onlyYou : "";
  };
  return h(
    "span",
    { class: () => (readers() ? "chip to wide" : "chip to"), hidden: () => draft.list() === draft.field.list },
    listDot(() => draft.list()),
    h("bdi", { "aria-hidden": "true" }, () => passed() || listTitle(draft.list())),
    h("small", { hidden: () => !readers() || passed() !== "" }, () => `· ${readers()}`),
    select,
  );
}

/** outsiderNote says that a named person cannot be assigned in the list, and offers the lists in which they can. */
function outsiderNote(draft: Draft): HTMLElement {
  const outsider = computed(() => draft.outsider());
  const says = (): string => {
    const { why, lists: shared = [] } = outsider() ?? {};
    return why ? `${why} ${shared.length ? words.useList : words.shareFirst}` : "";
  };
  const offer = (list: string): HTMLElement => {
    const title = h("bdi", {}, () => listTitle(list));
    const onclick = (): void => {
      draft.chooseList(list);
      draft.field.input.focus();
    };
    return h(
      "span",
      { class: "chip" },
      h(
        "button",
        { type: "button", onclick },
        listDot(() => list),
        title,
      ),
    );
  };
  const offers = h("div", { class: "offers" });
  each(
    offers,
    () => outsider()?.lists ?? [],
    String,
    (list) => ({ node: offer(list), update(): void {} }),
  );
  return h("div", { class: "remark outsider", hidden: () => !outsider() }, h("p", { role: "status" }, says), offers);
}

/** chips returns the preview of the to-do. */
export function chips(draft: Draft): HTMLElement {
  const marks = (): string => {
    const { tags = [], priority } = draft.fields();
    const others = tags.filter((tag) => `@${tag}` !== draft.named()?.word.split(" ")[0]);
    return [...others.map((tag) => `#${tag}`), ...(priority ? [`p${priority}`] : [])].join(" ");
  };
  const remarks = (): string => draft.line.reading()?.remarks?.join(" ") ?? "";
  const notes = (): string => draft.picks().notes ?? "";
  return h(
    "div",
    { class: "preview" },
    h(
      "div",
      { class: "chips" },
      h("strong", { dir: "auto" }, () => draft.fields().title ?? ""),
      listChip(draft),
      whenChip(draft),
      repeatChip(draft),
      reminderChip(draft),
      whoChip(draft),
      sectionChip(draft),
      chip({ name: t.notes, symbol: "note", value: notes, remove: () => draft.pick({ notes: undefined }) }),
      h("span", { hidden: () => !marks() }, marks),
      h("kbd", {}, "Enter"),
    ),
    h("p", { class: "remark", hidden: () => !remarks() }, remarks),
    outsiderNote(draft),
  );
}

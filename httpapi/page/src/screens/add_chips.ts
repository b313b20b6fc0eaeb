// The chips of the add field. They show how the line is read, and set what it does not say.

import { fullDay, reminderText, timeText, today } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import { repeatText } from "../base/repeat.ts";
import { type Child, computed, effect, h, icon, setProp } from "../base/view.ts";
import { displayName } from "../data/names.ts";
import { orderedLists } from "../data/preferences.ts";
import { lists, mayWrite } from "../data/store.ts";
import { listDot, listTitle } from "../ui/row.ts";
import { sectionNames } from "../ui/section_edits.ts";
import { isShared } from "../ui/sharing.ts";
import { toast } from "../ui/toast.ts";
import type { Draft } from "./add_draft.ts";
import { peopleFor } from "./add_options.ts";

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
    { class: () => (value() ? "chip set" : "chip"), hidden: () => !value() && !offered?.() },
    choose ? h("button", { type: "button", ...states, onclick: choose }, ...content) : h("span", {}, ...content),
    h(
      "button",
      { type: "button", class: "cross", "aria-label": words.remove(name), hidden: () => !value(), onclick: remove },
      icon("close"),
    ),
  );
}

function whenChip(draft: Draft): HTMLElement {
  const value = computed(() => {
    const fields = draft.fields();
    const day = fields.date === today() ? t.Today : fields.date && fullDay(fields.date);
    const reminders = draft.typedReminders()?.map(reminderText) ?? [];
    return [day, timeText(fields.time ?? ""), repeatText(fields), ...reminders].filter(Boolean).join(", ");
  });
  const remove = (): void => {
    draft.pick({ date: "", time: undefined, remind: undefined, rotation: undefined });
    draft.line.keepAsTitle("date", "time", "repeat", "remind");
  };
  const chosen = ({ day, time, remind }: { day: string; time: string; remind?: string[] }): void => {
    if (day) {
      const typed = draft.typedReminders();
      draft.line.remove("date", "time", "remind");
      draft.pick({ date: day, time, remind: remind ?? typed });
    } else remove();
  };
  const choose = async (): Promise<void> => {
    const { title, date: day = "", time = "", repeat } = draft.fields();
    const { assignee } = draft.picks();
    const remind = draft.typedReminders() ?? draft.picks().remind;
    const { askWhen } = await import("./when_picker.ts");
    askWhen({ title, day, time, remind, usual: !remind, assignee, repeats: Boolean(repeat) }, chosen);
  };
  return chip({
    name: t.when,
    symbol: "today",
    value,
    offered: () => true,
    choose: () => choose().catch(toast),
    remove,
  });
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
    if (named) draft.line.set(draft.line.text().replace(named.word, "").trim());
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

/** listChip returns the menu for the list, on screens that show several. */
function listChip(draft: Draft): HTMLElement {
  const onchange = (): void => draft.chooseList(select.value);
  const select = h("select", { "aria-label": t.list, onchange });
  const isPrivate = (): boolean => !isShared(draft.list()) && orderedLists().some((l) => isShared(l.name));
  effect(() => {
    const names = new Set([...orderedLists().flatMap((l) => (mayWrite(l.name) ? l.name : [])), draft.list()]);
    const option = (name: string): HTMLElement =>
      h("option", { value: name }, listTitle(name), isShared(name) && ` (${t.shared})`);
    select.replaceChildren(...[...names].map(option));
    setProp(select, "value", draft.list());
  });
  return h(
    "span",
    { class: "chip to" },
    listDot(() => draft.list()),
    h("bdi", { "aria-hidden": "true" }, () => listTitle(draft.list())),
    h("small", { hidden: () => !isPrivate() }, `· ${words.onlyYou}`),
    select,
  );
}

/** chips returns the preview of the to-do. */
export function chips(draft: Draft): HTMLElement {
  const marks = (): string => {
    const { tags = [], priority } = draft.fields();
    const others = tags.filter((tag) => `@${tag}` !== draft.named()?.word);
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
      !draft.field.list && listChip(draft),
      whenChip(draft),
      whoChip(draft),
      sectionChip(draft),
      chip({ name: t.notes, symbol: "note", value: notes, remove: () => draft.pick({ notes: undefined }) }),
      h("span", { hidden: () => !marks() }, marks),
      h("kbd", {}, "Enter"),
    ),
    h("p", { class: "remark", hidden: () => !remarks() }, remarks),
  );
}

// The command palette, the prompts for a title or a list, and the keyboard help.

import { h, setProp } from "../base/view.ts";
import { listDialog } from "../ui/list_dialog.ts";
import { actionTargets, deleteEntries, isSelecting, keysReachToDos, moveToList, screenEntries, selecting, titleOrCount, toggleDone } from "../ui/actions.ts";
import { editEntries, editList, findEntry } from "../data/changes.ts";
import { matching } from "../data/commands.ts";
import { orderedLists, todoLists } from "../data/preferences.ts";
import { lastTab, lastTabPath } from "../data/last_tabs.ts";
import { listPath, navigate, route } from "../data/route.ts";
import { listTitle } from "../ui/row.ts";
import { allowAndTell } from "./allow_reminders.ts";
import { mute, muted, pushEnabled } from "../ui/reminders.ts";
import { toast, undoLast } from "../ui/toast.ts";
import { holdsValues, lists, mayWrite } from "../data/store.ts";
import { promptText } from "../ui/prompt.ts";
import { sectionTexts } from "../ui/sections.ts";
import { sheet } from "../ui/sheet.ts";
import { shareList } from "../ui/list_head.ts";
import { offeredScreens } from "./screen_loader.ts";
import { signedInAs } from "../data/session.ts";
import { theme } from "../ui/theme.ts";
import { signOut } from "./sign_out.ts";
import { reschedule } from "./when_picker.ts";
import { deleteAndMoveOn, moveOnFrom } from "./keys.ts";
import { mayRename } from "./details_notes.ts";
import { nameAndTitle, nameProblem } from "./list_sheet.ts";
import { mineTitle } from "./mine.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { areToDos, staysValue } from "./value_rules.ts";
import "./palette.css";

const texts = TEXTS("palette");

const words = TEXTS("selectionBar");

export interface Command {
  text: string;
  about?: string; // the to-dos on which it acts; typing does not search it
  hint?: string;
  run(): void;
}

const maxRows = 12;

function commandRow({ text, about, hint }: Command, index: number, isActive: boolean, onclick: () => void): HTMLElement {
  const label = h("span", { class: about && "about" }, text, about && ": ", about && h("bdi", {}, about));
  return h("li", { role: "option", id: `command${index}`, "aria-selected": String(isActive), onclick }, label, hint && h("kbd", {}, hint));
}

const noteRow = (text: string): HTMLElement => h("li", { role: "option", class: "soft", "aria-disabled": "true" }, text);

/** commandDialog lists commands and filters them as the user types. other may add a command for the typed text. */
export function commandDialog(label: string, commands: Command[], other?: (text: string) => Command | undefined, whenEmpty = texts.noCommand): void {
  const input = h("input", { role: "combobox", "aria-label": label, placeholder: label, "aria-expanded": "true", "aria-controls": "commands", autocomplete: "off" });
  const list = h("ul", { role: "listbox", id: "commands", "aria-label": label });
  const box = sheet({ title: label, head: [input], class: "form" }, list);
  input.focus();
  let active = 0;
  let found: Command[] = [];
  const run = (command?: Command) => {
    box.close();
    command?.run();
  };
  const draw = () => {
    const text = input.value.trim();
    const matches = matching(commands, text);
    const last = text ? other?.(text) : undefined;
    found = [...matches.slice(0, maxRows), ...(last ? [last] : [])];
    active = Math.min(active, Math.max(0, found.length - 1));
    list.replaceChildren(...found.map((c, i) => commandRow(c, i, i === active, () => run(c))));
    if (matches.length > maxRows) list.append(noteRow(texts.more(matches.length - maxRows)));
    if (!found.length) list.append(noteRow(whenEmpty));
    setProp(input, "aria-activedescendant", found.length ? `command${active}` : undefined);
  };
  input.addEventListener("input", () => ((active = 0), draw()));
  input.addEventListener("keydown", (event) => {
    const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (by) active = (active + by + found.length) % Math.max(1, found.length);
    else if (event.key === "Enter") return event.preventDefault(), run(found[active]);
    else return;
    event.preventDefault();
    draw();
  });
  draw();
}

const listCommands = (run: (name: string) => void, all = orderedLists()): Command[] => all.map(({ name }) => ({ text: listTitle(name), run: () => run(name) }));

/** mayChange reports whether the user may change one of some to-dos. If not, it says so. */
function mayChange(todos: Entry[]): boolean {
  const isReader = todos.length > 0 && !todos.some((e) => mayWrite(e.list));
  if (isReader) toast(TEXTS("queue").readOnly);
  return !isReader;
}

/** chooseList moves to-dos to another list. They get new ids there, so open details move on as after a delete. */
export function chooseList(todos: Entry[]): void {
  if (!mayChange(todos)) return;
  const move = (to: string): void => {
    const before = screenEntries()();
    moveToList(todos, to);

    const { open } = route();
    const hasOpenToDoLeft = open && !findEntry(open.list, open.id);
    if (hasOpenToDoLeft && keysReachToDos()) moveOnFrom(todos, before);
  };
  const newList = (text: string): Command | undefined => {
    const { name, title } = nameAndTitle(text);
    if (nameProblem(text) || nameProblem(name)) return undefined;
    const run = (): void => {
      if (title) editList({ op: "add", list: name, set: { title } }, text); // a move makes only a list without a title
      move(name);
    };
    return { text: `${t.newList}: ${text}`, run };
  };
  commandDialog(texts.setList, listCommands(move, todoLists()), newList);
}

const picker = (name: "chooseAssignee" | "chooseSection" | "chooseTag") => (todos: Entry[]): void => {
  if (mayChange(todos)) import("./selection_actions.ts").then((m) => m[name](todos), toast);
};

export const chooseAssignee = picker("chooseAssignee");
export const chooseSection = picker("chooseSection");
export const chooseTag = picker("chooseTag");

export { reschedule };

export function rescheduleByKeys(todos: Entry[]): void {
  if (mayChange(todos)) reschedule(todos, true);
}

export function promptTitle(e: Entry): void {
  if (!mayChange([e]) || !areToDos([e])) return;
  promptText(t.title, e.title, async (text) => {
    const title = text.trim();
    if (title && (await mayRename(e, title))) editEntries([[e, { set: { title } }]], t.changedField.title(title));
  });
}

const themes = ["", "light", "dark"];

function showBoard(list: string): void {
  lastTab(list).set("");
  navigate(`${listPath(list)}?by=board`);
}

export function palette(): void {
  const todos = document.activeElement?.closest(".compose") ? [] : actionTargets(); // the add field is about no to-do
  const remove = document.activeElement?.closest("li.row.open") ? deleteAndMoveOn : deleteEntries;
  const takeFields = !todos.some(staysValue);
  const entryCommands: Command[] = todos.some((e) => mayWrite(e.list))
    ? [
        { text: t.Done, hint: isSelecting() ? undefined : "space", run: () => toggleDone(todos) },
        ...(takeFields ? [{ text: texts.setWhen, hint: "t", run: () => rescheduleByKeys(todos) }] : []),
        { text: texts.setList, hint: "m", run: () => chooseList(todos) },
        ...(signedInAs() && takeFields ? [{ text: words.assign, hint: "@", run: () => chooseAssignee(todos) }] : []),
        { text: words.section, run: () => chooseSection(todos) },
        { text: t.Delete, hint: TEXTS("keyHelp").deleteKey, run: () => remove(todos) },
        { text: t.tags, hint: isSelecting() ? "#" : undefined, run: () => chooseTag(todos) },
      ]
    : [];
  const { view, list } = route();
  commandDialog(t.palette, [
    ...entryCommands.map((command) => ({ ...command, about: titleOrCount(todos) })),
    ...(view === "list" && lists().has(list) ? [{ text: `${t.editList}: ${listTitle(list)}`, run: () => listDialog(list) }] : []),
    ...(view === "list" && lists().has(list) ? [{ text: (muted().has(list) ? texts.unmute : texts.mute)(listTitle(list)), run: () => mute(list, !muted().has(list)) }] : []),
    ...(view === "list" && lists().has(list) && signedInAs() ? [{ text: words.share(listTitle(list)), run: () => shareList(list) }] : []),
    { text: t.newList, run: () => listDialog() },
    { text: t.Today, hint: "g t", run: () => navigate("/") },
    { text: t.Upcoming, hint: "g u", run: () => navigate(lastTabPath()) },
    ...(signedInAs() ? [{ text: mineTitle, run: () => navigate("/mine") }] : []),
    { text: t.AllLists, hint: "g l", run: () => navigate("/lists") },
    ...listCommands((name) => navigate(lastTabPath(name))),
    { text: t.Search, hint: "/", run: () => navigate("/search") },
    { text: t.filter, hint: "f", run: () => navigate("/filter") },
    ...offeredScreens().map(({ path, text }) => ({ text, run: () => navigate(path) })),
    { text: t.ownZone, run: () => navigate("/settings") },
    ...(view === "list" && lists().has(list) && !holdsValues(list) ? [{ text: sectionTexts.Board, run: () => showBoard(list) }] : []),
    ...(screenEntries()().length > 0 ? [{ text: t.select, run: () => selecting.set(true) }] : []),
    { text: t.Undo, hint: todos.length ? "u" : undefined, run: undoLast },
    ...(pushEnabled() || !globalThis.Notification ? [] : [{ text: t.remindHere, run: () => void allowAndTell() }]),
    { text: texts.print, run: () => print() },
    { text: t.help, hint: "?", run: help },
    ...(signedInAs() ? [{ text: t.signOut(signedInAs()), run: signOut }] : []),
    ...themes.map((name) => ({ text: `${t.theme}: ${texts.themes[name as keyof typeof texts.themes]}`, run: () => theme.set(name) })),
  ], (text) => (route().view === "search" ? undefined : { text: `${t.Search}: ${text}`, run: () => navigate("/search?q=" + encodeURIComponent(text)) }));
}

const help = () => void import("./key_help.ts").then((m) => m.keyHelp(), toast);

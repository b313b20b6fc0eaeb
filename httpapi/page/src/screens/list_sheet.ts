// The sheet that creates, edits and deletes a list.

import { t } from "../base/messages.ts";
import type { ListFields } from "../base/types.ts";
import { h } from "../base/view.ts";
import { editList } from "../data/changes.ts";
import { sleep } from "../data/client.ts";
import { keepTyped } from "../data/drafts.ts";
import { listPath, navigate } from "../data/route.ts";
import { holdsValues, lists } from "../data/store.ts";
import { isPhone } from "../ui/dock.ts";
import { findList } from "../ui/list_dialog.ts";
import { listTitle } from "../ui/list_names.ts";
import { mute, muted } from "../ui/reminders.ts";
import { isGuest } from "../ui/sharing.ts";
import { sheet } from "../ui/sheet.ts";
import { action, foot } from "./list_parts.ts";
import { listSettings } from "./list_settings.ts";
import { guestSheet, muteRow, orderSheet } from "./sharing.ts";
import { askToRenameList } from "./value_rules.ts";

const words = TEXTS("listSheet");

const maxNameBytes = 128; // the limit of the API

/** The list colours, in the order of their names in the language files. "" means automatic. */
const colours = ["", "#c4514a", "#c2703d", "#b4912f", "#5b9a56", "#2f9490", "#3d7fc4", "#9467b8", "#7d8b90"];

/** nameAndTitle turns text into a valid list name. If it had to replace characters, the text becomes the title. */
export function nameAndTitle(text: string): { name: string; title: string } {
  const name = text.replace(/[/\p{Cc}]/gu, "-");
  return { name, title: name === text ? "" : text };
}

function createList(text: string, colour: string): void {
  const { name, title } = nameAndTitle(text);
  editList({ op: "add", list: name, set: { ...(title && { title }), ...(colour && { colour }) } }, text);
  navigate(listPath(name));
}

/** ownTitle returns the title of a list without its owner. */
const ownTitle = (list: string): string => lists().get(list)?.title ?? list.replace(/.*\//, "");

/** Settings are the fields of the sheet. */
interface Settings {
  text: string;
  colour: string;
  quiet: boolean;
}

const settingsOf = (list: string): Settings => ({
  text: ownTitle(list),
  colour: lists().get(list)?.colour ?? "",
  quiet: muted().has(list),
});

/** saveList stores the fields that the user has changed. Others may have changed the rest since the sheet was opened. */
async function saveList(list: string, opened: Settings, { text, colour, quiet }: Settings): Promise<void> {
  // Muting comes first, because it goes by the old name.
  if (quiet !== opened.quiet) await Promise.race([mute(list, quiet), sleep(2000)]).catch(() => {});
  const set: ListFields = {};
  if (text !== opened.text) Object.assign(set, nameAndTitle(text));
  if (colour !== opened.colour) set.colour = colour;
  if (Object.keys(set).length) editList({ op: "patch", list, set }, t.changedList(text));
}

/** nameProblem says why a list, or a new list, cannot have a name. It returns "" if it can. */
export function nameProblem(text: string, list?: string): string {
  if (!text) return t.nameMissing;
  if (text === "." || text === "..") return words.onlyDots;
  if (list && text === ownTitle(list)) return "";
  if (new TextEncoder().encode(text.normalize()).length > maxNameBytes) return words.nameTooLong;
  const other = findList(list?.includes("/") ? `${list.split("/")[0]}/${text}` : text);
  return other === undefined || other === list ? "" : words.listExists;
}

function colourPicker(current: string): HTMLElement {
  const all = colours.includes(current) ? colours : [...colours, current];
  const choice = (value: string, i: number): HTMLElement => {
    const [dot, title] = [h("i", { class: value ? "dot" : "dot none" }), words.colours[i] ?? value];
    dot.style.setProperty("--c", value);
    const radio = h("input", { type: "radio", name: "colour", value, checked: value === current, "aria-label": title });
    return h("label", { title }, radio, dot);
  };
  return h("fieldset", { class: "colours" }, h("legend", {}, words.colour), ...all.map(choice));
}

function moreRows(list: string, close: () => void): HTMLElement[] {
  const remove = (): void => {
    close();
    editList({ op: "delete", list }, t.deleted(listTitle(list)));
    navigate("/lists");
  };
  return [
    muteRow(list),
    action("swap", `${t.changeOrder} …`, () => orderSheet(list), "order"),
    action("globe", words.settings, () => listSettings(list), "zone"),
    action("trash", words.deleteList, remove, "late"),
  ];
}

/** listSheet opens the sheet for a list, or for a new list. */
export function listSheet(list?: string): void {
  if (list && isGuest(list)) {
    guestSheet(list);
    return;
  }
  const opened = settingsOf(list ?? "");
  const name = h("input", { name: "name", value: opened.text, maxlength: 100, autocomplete: "off" });
  const dropDraft = keepTyped(name, `list ${list ?? ""}`);
  const problem = h("p", { class: "late", role: "alert" });
  const close = (): void => {
    dropDraft();
    box.close();
  };
  const onsubmit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const [text, chosen] = [name.value.trim(), new FormData(form)];
    problem.textContent = nameProblem(text, list);
    if (problem.textContent) return;
    const renamesValues = list && holdsValues(list) && text !== ownTitle(list) && nameAndTitle(text).name !== list;
    if (renamesValues && !(await askToRenameList(list))) return;
    close();
    const colour = String(chosen.get("colour"));
    if (list) void saveList(list, opened, { text, colour, quiet: chosen.has("mute") });
    else createList(text, colour);
  };
  const form = h(
    "form",
    { onsubmit },
    h("label", { class: "named" }, h("span", {}, t.name), name),
    problem,
    colourPicker(opened.colour),
    ...(list ? moreRows(list, close) : []),
    foot(list ? t.save : t.create, close),
  );
  name.autofocus = !list || !isPhone(); // a phone's keyboard would cover the other rows
  const box = sheet({ title: list ? t.editList : t.newList, class: "list-sheet" }, form);
  if (name.autofocus) name.select();
}

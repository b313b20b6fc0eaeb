// Small dialogs: one to go anywhere or do anything, one to ask for a day or a list, and the help.

import { effect, h, put } from "./view.ts";
import { fullDay, monday, plus, today } from "./dates.ts";
import { setting } from "./kept.ts";
import { listDialog } from "./list_dialog.ts";
import { moveToList, picked, remove, set, toggleDone } from "./actions.ts";
import { steps } from "./changes.ts";
import { ordered } from "./preferences.ts";
import { readWhen } from "./quick.ts";
import { go, listPath, route } from "./route.ts";
import { titleOf } from "./row.ts";
import { allowReminders, mute, muted, pushes } from "./remind.ts";
import { undoLast } from "./say.ts";
import { lists } from "./store.ts";
import { setSingleKeys, singleKeys } from "./keys.ts";
import { signOut, signedInAs } from "./account.ts";
import { t } from "./words.ts";
import type { Entry } from "./types.ts";

/** dialog opens a box over the page. The browser gives the focus back when it closes. */
export function dialog(label: string, ...children: HTMLElement[]): HTMLDialogElement {
  const box = h("dialog", { "aria-label": label }, ...children);
  box.addEventListener("close", () => box.remove());
  box.addEventListener("click", (event) => event.target === box && box.close());
  document.body.append(box);
  box.showModal();
  return box;
}

interface Command {
  text: string;
  hint?: string;
  run(): void;
}

/** choose shows commands and narrows them while one types. */
function choose(label: string, commands: Command[], other?: (text: string) => Command | undefined): void {
  const input = h("input", { role: "combobox", "aria-label": label, placeholder: label, "aria-expanded": "true", "aria-controls": "commands", autocomplete: "off" });
  const list = h("ul", { role: "listbox", id: "commands", "aria-label": label });
  const box = dialog(label, input, list);
  let at = 0;
  let found: Command[] = [];
  const run = (command?: Command) => {
    box.close();
    command?.run();
  };
  const draw = () => {
    const text = input.value.trim().toLowerCase();
    const more = input.value.trim() ? other?.(input.value.trim()) : undefined;
    found = [...commands.filter((c) => c.text.toLowerCase().includes(text)), ...(more ? [more] : [])].slice(0, 12);
    at = Math.min(at, Math.max(0, found.length - 1));
    list.replaceChildren(...found.map((c, i) => h("li", { role: "option", id: `command${i}`, "aria-selected": i === at ? "true" : "false", onclick: () => run(c) }, c.text, c.hint ? h("kbd", {}, c.hint) : undefined)));
    if (!found.length) list.replaceChildren(h("li", { role: "option", "aria-disabled": "true" }, t.noCommand));
    put(input, "aria-activedescendant", found.length ? `command${at}` : undefined);
  };
  input.addEventListener("input", () => ((at = 0), draw()));
  input.addEventListener("keydown", (event) => {
    const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (by) at = (at + by + found.length) % Math.max(1, found.length);
    else if (event.key === "Enter") return event.preventDefault(), run(found[at]);
    else return;
    event.preventDefault();
    draw();
  });
  draw();
}

const listCommands = (run: (name: string) => void): Command[] => ordered().map(({ name }) => ({ text: titleOf(name), run: () => run(name) }));

export const chooseList = (some: Entry[]) => choose(t.setList, listCommands((name) => moveToList(some, name)), (text) => (lists().has(text) ? undefined : { text: `${t.newList}: ${text}`, run: () => moveToList(some, text) }));

/** askFor asks for a line of text. */
export function askFor(label: string, value: string, done: (text: string) => unknown): void {
  const input = h("input", { "aria-label": label, value, autocomplete: "off" });
  const form = h("form", { onsubmit: (event) => (event.preventDefault(), box.close(), void done(input.value)) }, h("label", {}, label, input));
  const box = dialog(label, form);
  input.select();
}

/** askWhen offers the usual days for some to-dos, and reads any other in plain words. */
export function askWhen(some: Entry[]): void {
  const days = [[t.today, today()], [t.tomorrow, plus(today(), 1)], [t.nextWeek, monday(plus(today(), 7))], [t.noDate, ""]];
  const usual = days.map(([text, date]) => ({ text, hint: date && fullDay(date), run: () => set(some, { date }) }));
  choose(t.whenHint, usual, (text) => ({ text, run: () => readWhen(text).then((fields) => fields && set(some, fields)) }));
}

export const askTitle = (e: Entry) => askFor(t.title, e.title, (text) => text.trim() && steps([[e, { set: { title: text.trim() } }]], t.changed(text.trim())));

const themes = ["", "light", "dark"];
const theme = setting("theme");

/** useTheme applies the chosen colours: those of the system, light or dark. */
export const useTheme = () => effect(() => void (document.documentElement.dataset.theme = theme()));

export function palette(): void {
  const some = picked();
  const about: Command[] = some.length
    ? [
        { text: t.Done, hint: "space", run: () => toggleDone(some) },
        { text: t.setWhen, hint: "t", run: () => askWhen(some) },
        { text: t.setList, hint: "m", run: () => chooseList(some) },
        { text: t.Delete, hint: "x", run: () => remove(some) },
      ]
    : [];
  const { view, list } = route();
  choose(t.palette, [
    ...about,
    ...(view === "list" && lists().has(list) ? [{ text: `${t.editList}: ${titleOf(list)}`, run: () => listDialog(list) }] : []),
    ...(view === "list" && lists().has(list) ? [{ text: (muted().has(list) ? t.unmute : t.mute)(titleOf(list)), run: () => mute(list, !muted().has(list)) }] : []),
    { text: t.newList, run: () => listDialog() },
    { text: t.Today, hint: "g t", run: () => go("/") },
    { text: t.Upcoming, hint: "g u", run: () => go("/upcoming") },
    { text: t.AllLists, hint: "g l", run: () => go("/lists") },
    ...listCommands((name) => go(listPath(name))),
    { text: t.Search, hint: "/", run: () => go("/search") },
    { text: t.filter, hint: "f", run: () => go("/filter") },
    { text: t.Trash, run: () => go("/trash") },
    { text: t.Group, run: () => go("/group") },
    { text: t.Undo, hint: "u", run: undoLast },
    ...(pushes() || !globalThis.Notification ? [] : [{ text: t.remindHere, run: () => void allowReminders() }]),
    { text: t.print, run: () => print() },
    { text: t.help, hint: "?", run: help },
    ...(signedInAs() ? [{ text: t.signOut(signedInAs()), run: signOut }] : []),
    ...themes.map((name) => ({ text: `${t.theme}: ${t.themes[name]}`, run: () => theme.set(name) })),
  ], (text) => (route().view === "search" ? undefined : { text: `${t.Search}: ${text}`, run: () => go("/search?q=" + encodeURIComponent(text)) }));
}

export function help(): void {
  const box = h("input", { type: "checkbox", checked: singleKeys(), onchange: () => setSingleKeys(box.checked) });
  const close = h("button", { onclick: () => shown.close() }, t.Close);
  const shown = dialog(t.keys, h("h2", {}, t.keys), h("dl", { class: "keys" }, ...t.keyHelp.flatMap(([key, does]) => [h("dt", {}, h("kbd", {}, key)), h("dd", {}, does)])), h("label", { class: "check" }, box, " " + t.singleKeys), close);
}

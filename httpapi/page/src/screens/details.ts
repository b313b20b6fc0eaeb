// The details of a to-do. They open beside the list, and as a sheet on a phone.

import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { isValue } from "../base/values.ts";
import { effect, h, icon, onCleanup, setProp } from "../base/view.ts";
import { rowKey } from "../data/changes.ts";
import { backgroundPath, closeEntry, openEntry, route } from "../data/route.ts";
import { holdsValues, keyOf, lists, mayWrite } from "../data/store.ts";
import { focusedKey, moveToList, setFields, toggleDone } from "../ui/actions.ts";
import { conflictPrompts } from "../ui/conflicts.ts";
import { isPhone } from "../ui/dock.ts";
import { editor, leaveField } from "../ui/editor.ts";
import { entryAtPlace } from "../ui/place.ts";
import { checkbox, focusRow, listDot, listTitle } from "../ui/row.ts";
import { renderKeyed } from "../ui/screen.ts";
import { pullToClose } from "../ui/sheet.ts";
import { unsentComment } from "./comment_form.ts";
import { type Address, watchEntry } from "./details_entry.ts";
import { facts, valueFacts } from "./details_facts.ts";
import { detailsMenu } from "./details_menu.ts";
import { mayRename } from "./details_notes.ts";
import { parentLink, subtasks } from "./details_subtasks.ts";
import { thread } from "./details_thread.ts";
import { type Menu, passedOption, selectField } from "./fact.ts";
import { bringInto, staysValue } from "./value_rules.ts";
import "./details.css";

const words = TEXTS("details");

/** What a phone's sheet covers. The toasts stay usable above it. */
const covered = "main > .sheet, main > .conflicts, .bar";

function saveTitle(text: string, from: Entry): unknown {
  const title = text.replace(/[\s\p{Cc}]+/gu, " ").trim();
  if ([...title].length > 1000) throw words.titleTooLong;
  if (!title) return;
  const rename = (): void => setFields([from], { title });
  return isValue(from) ? mayRename(from, title).then((agreed) => agreed && rename()) : rename();
}

/** listChooser names the list of a to-do, and moves it to another. */
function listChooser(e: () => Entry): HTMLElement {
  const isLocked = (): boolean => !mayWrite(e().list);
  const fits = (name: string): boolean => isValue(e()) || !holdsValues(name);
  const isOffered = (name: string): boolean => name === e().list || (mayWrite(name) && fits(name));
  const menu: Menu = {
    label: t.list,
    value: () => e().list,
    options: () => [...lists().keys()].filter(isOffered).map((name) => [name, listTitle(name)]),
    choose(to) {
      const moving = e();
      select.value = moving.list; // until the move is sure
      bringInto(to, moving, () => {
        moveToList([moving], to);
        closeEntry();
      });
    },
  };
  const select = selectField(menu, isLocked);
  const passed = passedOption(select, menu.value);
  const name = h("bdi", { class: "cut", "aria-hidden": "true" }, () => passed() || listTitle(e().list));
  const arrow = h("span", { class: "chevron", hidden: isLocked }, icon("down"));
  const mark = h("small", { class: "read-only" }, () => (isLocked() ? TEXTS("listHead").readOnly : ""));
  return h("div", { class: "in-list", tabindex: -1 }, listDot(menu.value), name, arrow, mark, select);
}

/** Whether a mouse has closed the panel. The focus then stays out of the rows, where typed words would change to-dos. */
let isClosedByMouse = false;

function onClose(event: MouseEvent): void {
  isClosedByMouse = event.detail > 0 && !isPhone();
  closeEntry();
}

const top = (...parts: HTMLElement[]): HTMLElement =>
  h(
    "div",
    { class: "top" },
    ...parts,
    h("button", { class: "icon", "aria-label": t.Close, onclick: onClose }, icon("close")),
  );

function details(e: () => Entry, conflicts: HTMLElement): HTMLElement[] {
  const takesFields = !staysValue(e());
  const [title, titleProblem] = editor(e, {
    name: "title",
    label: t.title,
    show: (e) => e.title,
    save: saveTitle,
    mustBeFinished: isValue,
  });
  effect(() => setProp(title, "readonly", !mayWrite(e().list) || staysValue(e())));
  const tick = checkbox(() => toggleDone([e()]));
  effect(() => tick.update(e()));
  return [
    top(listChooser(e), detailsMenu(e)),
    parentLink(e),
    h("div", { class: () => `head p${Math.min(e().priority ?? 0, 4)}`, tabindex: -1 }, tick.node, title, titleProblem),
    h("div", { class: "pinned-title", "aria-hidden": "true", "data-title": () => e().title }),
    conflicts,
    h("div", { class: "facts" }, ...(takesFields ? [...facts(e), subtasks(e)] : valueFacts(e))),
    ...thread(e),
  ];
}

/** takesFocus reports whether a new panel takes the focus on a desktop. After a click on a row, the row keeps it. */
function takesFocus(): boolean {
  const focused = document.activeElement;
  if (focused?.matches("li.row input")) return !document.querySelector("aside.details"); // open details only follow
  return Boolean(focused?.closest("li.again a, .day-titles a, aside.details"));
}

/** asSheet makes the panel modal on a phone, and gives it the focus. When it closes, the focus returns to the to-do's place. */
function asSheet(panel: HTMLElement, shown: () => Entry | undefined): HTMLElement {
  const cover = (on: boolean): void => {
    for (const part of document.querySelectorAll<HTMLElement>(covered)) part.inert = on;
  };
  const takeFocus = (): void =>
    queueMicrotask(() => panel.contains(document.activeElement) || panel.focus({ preventScroll: true }));
  if (takesFocus()) takeFocus();
  effect(() => {
    cover(isPhone());
    if (isPhone()) takeFocus();
  });
  isClosedByMouse = false;
  const screen = backgroundPath(); // another screen keeps the focus out of its rows, because the user may go on typing
  onCleanup(() => {
    cover(false);
    const isByKey = panel.matches(":focus-visible, :has(:focus-visible)");
    queueMicrotask(() => {
      const e = (isByKey && entryAtPlace()) || shown();
      const isClosed = !route().open && backgroundPath() === screen;
      if (e && isClosed && !isClosedByMouse && document.activeElement === document.body) focusRow(e);
    });
  });
  pullToClose(panel, closeEntry);
  const props = {
    class: "details-layer",
    role: () => isPhone() && "dialog",
    "aria-label": () => isPhone() && t.todo,
    onclick: (event: Event) => event.target === event.currentTarget && closeEntry(),
  };
  return h("div", props, panel);
}

/** onEscape leaves a field, and keeps the focus in the panel. The next Escape closes the panel. */
function onEscape(event: KeyboardEvent): void {
  const target = event.target as HTMLElement;
  if (event.key !== "Escape" || !target.matches("input:not([type=checkbox]), select, .unsent textarea")) return;
  event.stopPropagation();
  leaveField(target);
}

/** leaveTickBox takes the focus out of the panel after a tick with the mouse, because typed words would act there. */
function leaveTickBox(event: PointerEvent): void {
  const isTick = (event.target as Element).closest(".tick");
  if (isTick && event.pointerType === "mouse") (document.activeElement as HTMLElement).blur();
}

/** entryPanel returns the details of a to-do. onMove gets its new address when somebody else moves it. */
function entryPanel(first: Address, onMove: (to: Address) => void): HTMLElement {
  const { known, isMissing, address } = watchEntry(first, onMove);
  let last: Entry | undefined; // the last known state, in case the to-do is deleted
  // Shortcuts act on the to-do that the panel shows, and the arrows go on from its place.
  const aimKeys = (e = known() ?? last): void => focusedKey.set(e ? rowKey(e) : "");
  aimKeys();
  const props = { class: "details", tabindex: -1, "aria-label": t.todo };
  const panel = h("aside", {
    ...props,
    onpointerdown: () => aimKeys(),
    onpointerup: leaveTickBox,
    onfocusin: () => aimKeys(),
    onkeydown: onEscape,
  });
  const state = (): string => {
    last = known() ?? last;
    const e = known();
    if (e) return `there ${Boolean(e.bytes)} ${staysValue(e)}`; // each kind of value has other rows
    return last || isMissing() ? "gone" : "loading";
  };
  const isShown = ({ list, id }: Address): boolean => list === address().list && id === address().id;
  renderKeyed(panel, state, () => {
    const conflicts = conflictPrompts((c) => c.edits?.some(isShown) ?? false);
    const e = known();
    if (e) return details(() => known() ?? last ?? e, conflicts);

    const { list } = address();
    const name = h(
      "div",
      { class: "in-list" },
      listDot(() => list),
      listTitle(list),
    );
    const reason = h("p", { class: "last-done" }, state() === "gone" && words.goneEntry);
    return [top(name), conflicts, reason, unsentComment(() => last)];
  });
  return asSheet(panel, () => last);
}

/** showOpenEntry gives each open to-do a new panel. One that is moved keeps its panel, with the typed text and the focus. */
export function showOpenEntry(holder: HTMLElement): void {
  let shown = ""; // the address in the panel
  let panels = 0;
  const panelNumber = (): string => {
    const { open } = route();
    const wanted = open ? keyOf(open.list, open.id) : "";
    if (wanted !== shown) panels++;
    shown = wanted;
    return String(panels);
  };
  const onMove = ({ list, id }: Address): void => {
    shown = keyOf(list, id);
    openEntry(list, id);
  };
  renderKeyed(holder, panelNumber, () => {
    const { open } = route();
    return open ? [entryPanel(open, onMove)] : [];
  });
}

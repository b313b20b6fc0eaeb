// The menus of a list and of Today.

import { dueText } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { isValue } from "../base/values.ts";
import { type Child, h, icon, scope } from "../base/view.ts";
import { editList, pending, rememberForUndo } from "../data/changes.ts";
import { lastTabPath } from "../data/last_tabs.ts";
import { inOrder, openIn } from "../data/listed.ts";
import { problemText } from "../data/problems.ts";
import { listPath, navigate, route } from "../data/route.ts";
import { holdsValues, lists, mayWrite } from "../data/store.ts";
import { connected } from "../data/stream.ts";
import {
  deleteDone,
  duplicate,
  markValues,
  nothingDeleted,
  planDeleteDone,
  type Stored,
  untickAll,
} from "../data/whole_list.ts";
import { isOrdered, screenEntries, selecting } from "../ui/actions.ts";
import { ask } from "../ui/ask.ts";
import { isPhone } from "../ui/dock.ts";
import { listDialog } from "../ui/list_dialog.ts";
import { listTitle } from "../ui/row.ts";
import { type Tab, tabLink } from "../ui/screen.ts";
import { sectionNames } from "../ui/section_edits.ts";
import { editSections } from "../ui/sections.ts";
import { isGuest, isShared } from "../ui/sharing.ts";
import { toast } from "../ui/toast.ts";
import { showActivity } from "./activity.ts";
import { menuAt } from "./menu.ts";
import "./list_menu.css";

const words = TEXTS("wholeList");

const report = ({ says, rev }: Stored): void => toast(says, rev ? rememberForUndo(says, { rev }) : undefined);

async function openDuplicate(list: string): Promise<void> {
  const name = await duplicate(list);
  const revert = (): void => {
    editList({ op: "delete", list: name }, t.deleted(name));
    if (route().list === name) navigate(listPath(list));
  };
  navigate(listPath(name));
  toast(words.duplicated(name), rememberForUndo(words.duplicated(name), { revert }));
}

/** askAndDeleteDone says what the list will forget, and deletes its done to-dos if the user agrees. */
export async function askAndDeleteDone(list: string): Promise<void> {
  if (!connected()) return toast(words.needsConnection);
  const plan = await planDeleteDone(list).catch(() => undefined); // deleteDone reports what is wrong
  if (plan?.going === 0) return toast(nothingDeleted(plan));
  const question = plan ? words.deleteAsk(plan.going) : TEXTS("listHead").deleteDone;
  const details = plan?.kept ? `${words.forgets} ${words.keptDone(plan.kept)}` : words.forgets;
  if (!(await ask(question, details, t.Delete))) return;
  if (route().query.get("by") === "done") navigate(lastTabPath(list)); // that view will be empty
  await deleteDone(list).then(report, (error) => toast(problemText(error)));
}

/** plainText returns the open to-dos of a list as Markdown, which the add field can read again. */
function plainText(list: string): string {
  const open = inOrder(openIn(list));
  const ids = new Set(open.map((e) => e.id));
  const lines = (e: Entry, indent: string): string[] => [
    `${indent}- ${[e.title, dueText(e)].filter(Boolean).join(", ")}`,
    ...open.filter((sub) => sub.parent === e.id).flatMap((sub) => lines(sub, `${indent}  `)),
  ];
  const top = open.filter((e) => !ids.has(e.parent ?? 0));
  const sections = ["", ...sectionNames(list)].flatMap((name) => {
    const items = top.filter((e) => (e.section ?? "") === name).flatMap((e) => lines(e, ""));
    return name && items.length ? ["", `## ${name}`, ...items] : items;
  });
  return sections.join("\n").trim();
}

/** copyText shares the text where the device can, and else copies it. */
async function copyText(list: string): Promise<void> {
  const text = plainText(list);
  if (isPhone() && navigator.share) return navigator.share({ title: listTitle(list), text }).catch(() => {}); // cancelled
  await navigator.clipboard.writeText(text);
  toast(TEXTS("copy").copied);
}

function item(symbol: string, text: string, act: () => void, needsConnection = false): HTMLElement {
  const disabled = (): boolean => needsConnection && !connected();
  const onclick = (event: Event): void => {
    (event.currentTarget as Element).closest("dialog")?.close();
    act();
  };
  const why = h("small", {}, () => (disabled() ? words.needsConnection : ""));
  return h("button", { class: "item", disabled, onclick }, icon(symbol), h("span", { class: "grow" }, text, why));
}

/** archiveItem archives a list, or brings an archived one back. */
function archiveItem(list: string): HTMLElement {
  const archived = !lists().get(list)?.archived;
  const says = (archived ? words.archived : words.unarchived)(listTitle(list));
  const act = (): void => {
    editList({ op: "patch", list, set: { archived } }, says);
    toast(says, pending().at(-1)?.key);
  };
  return item("lists", archived ? words.archive : words.unarchive, act);
}

/** viewMenu opens a menu with Select and more items. On a phone, which has no tabs, it begins with the views. */
export function viewMenu(button: Element, title: string, views: Tab[], more = (): Child[] => []): void {
  const [items, dispose] = scope(() => [
    isPhone() &&
      views.length > 0 &&
      h("nav", { "aria-label": words.view, onclick: () => box.close() }, ...views.map(tabLink)),
    screenEntries()().length > 0 && item("select", isOrdered() ? words.reorder : t.select, () => selecting.set(true)),
    ...more(),
  ]);
  const box = menuAt(button, { title, class: "list-menu" }, ...items);
  box.addEventListener("close", dispose);
}

/** listMenu opens the menu of a list. */
export function listMenu(button: Element, list: string, views: Tab[]): void {
  const onNode = (symbol: string, text: string, act: () => Promise<void>): HTMLElement =>
    item(symbol, text, () => act().catch((error) => toast(problemText(error))), true);
  const values = holdsValues(list);
  const writes = mayWrite(list) && !values;
  const mayChangeMark = !isGuest(list) && (values || (openIn(list).length > 0 && openIn(list).every(isValue)));
  const changeMark = async (): Promise<void> => report(await markValues(list, !values, listTitle(list)));
  viewMenu(button, listTitle(list), views, () => [
    writes && item("section", words.sections, () => editSections(list)),
    isShared(list) && item("clock", words.activity, () => showActivity(list), true),
    h("hr"),
    writes && onNode("again", words.untickAll, async () => report(await untickAll(list))),
    item("note", words.copyText, () => void copyText(list).catch(() => toast(words.notCopied))),
    onNode("addbox", words.duplicate, () => openDuplicate(list)),
    h("hr"),
    mayChangeMark && onNode("nodes", values ? words.unmarkValues : words.markValues, changeMark),
    !isGuest(list) && archiveItem(list),
    item("knobs", t.editList, () => listDialog(list)),
  ]);
}

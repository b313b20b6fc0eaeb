// The screen of all lists.

import "./lists.css";
import { due, today } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import { computed, each, h, icon } from "../base/view.ts";
import { lastTabPath } from "../data/last_tabs.ts";
import { dueByToday, inOrder, openIn } from "../data/listed.ts";
import { orderedLists, preferences } from "../data/preferences.ts";
import { signedInAs } from "../data/session.ts";
import { isPhone } from "../ui/dock.ts";
import { listDialog } from "../ui/list_dialog.ts";
import { countBeside, countInAll, filterLinks, groupOf, sharedMark } from "../ui/list_links.ts";
import { noAccountsNote } from "../ui/no_accounts.ts";
import { listDot, listTitle } from "../ui/row.ts";
import { foldSummary, type ScreenSpec, scroller } from "../ui/screen.ts";
import { followLinks, hasLink, isShared } from "../ui/sharing.ts";
import { countMine, mineTitle } from "./mine.ts";

const text = TEXTS("lists");

const overdue = computed(() =>
  Map.groupBy(
    dueByToday().filter((e) => !e.done && due(e).day < today()),
    (e) => e.list,
  ),
);

/** listRow returns a link to a list. Its second line is the overdue count, else who can read it, or its first to-dos. */
export function listRow(list: string): HTMLElement {
  const late = (): number => overdue().get(list)?.length ?? 0;
  const summary = (): string => {
    if (late()) return text.overdue(late());
    if (hasLink(list)) return text.linked;
    if (signedInAs() && !isShared(list)) return text.onlyYou;
    const first = inOrder(openIn(list).filter((e) => !e.parent)).slice(0, 3);
    return first.map((e) => e.title).join(", ");
  };
  const words = h(
    "span",
    { class: "grow" },
    h("bdi", {}, () => listTitle(list)),
    h("small", { class: () => (late() ? "cut late" : "cut") }, h("bdi", {}, summary)),
  );
  const dot = listDot(() => list);
  const count = countBeside(list);
  return h(
    "li",
    { "data-list": list },
    h("a", { class: "item", href: () => lastTabPath(list) }, dot, words, sharedMark(list), count),
  );
}

function rowsOf(names: () => string[]): HTMLElement {
  const node = h("ul", { class: "lists" });
  each(
    node,
    names,
    (name) => name,
    (name) => ({ node: listRow(name), update() {} }),
  );
  return node;
}

export function listsScreen(): ScreenSpec {
  followLinks();
  const rows = scroller();
  const archived = computed(() => orderedLists().flatMap((l) => (l.archived ? l.name : [])));
  const mine = h("a", { href: "/mine" }, icon("person"), h("span", {}, mineTitle), h("b", {}, countMine));
  rows.classList.add("all-lists");
  rows.append(
    rowsOf(() => groupOf(false)),
    h("button", { class: "item link", onclick: () => listDialog() }, icon("plus"), t.newList),
    h("h2", { hidden: () => !signedInAs() && preferences().filters.length === 0 }, text.fromAll),
    h("div", { class: "views" }, signedInAs() !== "" && mine, filterLinks()),
    h(
      "details",
      { class: "more archived", hidden: () => archived().length === 0 },
      foldSummary(() => text.archived(archived().length)),
      rowsOf(archived),
    ),
    h("div", { class: "views" }, h("a", { href: "/trash" }, icon("trash"), h("span", {}, t.Trash))),
    h("h2", { hidden: () => groupOf(true).length === 0 }, t.Values),
    rowsOf(() => groupOf(true)),
    noAccountsNote(),
  );
  return {
    title: () => (isPhone() ? t.Lists : t.AllLists),
    note: () => (isPhone() ? "" : t.toDo(countInAll())),
    tools: [h("a", { class: "chip", href: "/settings", hidden: () => !isPhone() }, icon("knobs"), t.Settings)],
    rows,
    order: () => [],
  };
}

// Navigation: the sidebar, and the tab bar on phones.

import { t } from "../base/messages.ts";
import { type Child, h, icon } from "../base/view.ts";
import { lastTabPath } from "../data/last_tabs.ts";
import { countUpcoming } from "../data/listed.ts";
import { displayName } from "../data/names.ts";
import { preferences } from "../data/preferences.ts";
import { isAdmin } from "../data/role.ts";
import { route } from "../data/route.ts";
import { signedInAs } from "../data/session.ts";
import { newsCount } from "../data/unseen.ts";
import { avatar } from "../ui/avatar.ts";
import { nodesDown } from "../ui/cluster.ts";
import { isPhone } from "../ui/dock.ts";
import { listDialog } from "../ui/list_dialog.ts";
import { countInAll, filterLinks, groupOf, listLinks } from "../ui/list_links.ts";
import { noAccountsNote } from "../ui/no_accounts.ts";
import { renderKeyed } from "../ui/screen.ts";
import { countMine, mineTitle } from "./mine.ts";
import { countToday } from "./today.ts";

/** link returns a link that is marked as the current page in some views. */
function link(path: string, views: string[], ...children: Child[]): HTMLElement {
  const href = path === "/upcoming" ? lastTabPath : path;
  return h("a", { href, "aria-current": () => views.includes(route().view) && "page" }, ...children);
}

const badge = (): HTMLElement => h("i", { class: "count" }, () => newsCount() || "");

function sideLink(view: string, symbol: string, text: string, count?: () => number): HTMLElement {
  const number = count ? h("b", {}, () => count() || "") : h("b", {}, badge());
  return h("li", {}, link(view === "today" ? "/" : `/${view}`, [view], icon(symbol), h("span", {}, text), number));
}

/** settingsLink returns the foot of the sidebar. For admins it has a mark while a node is down. */
function settingsLink(): HTMLElement {
  const down = (): string => (isAdmin() ? nodesDown() : "");
  const mark = h("u", { class: "gone", role: "img", "aria-label": down, title: down, hidden: () => !down() });
  const name = h("b", { class: "cut" }, () => displayName(signedInAs()));
  const views = ["settings", "account", "group"];
  const text = h("span", { class: "grow" }, t.Settings, name);
  const settings = link("/settings", views, icon("knobs"), text, mark, avatar(signedInAs));
  return h("ul", { class: "foot" }, h("li", {}, settings));
}

function sidebarItems(): HTMLElement[] {
  const newList = h("button", { "aria-label": t.newList, title: t.newList, onclick: () => listDialog() }, icon("plus"));
  const views = h(
    "ul",
    {},
    sideLink("today", "today", t.Today, countToday),
    sideLink("upcoming", "next", t.Upcoming, countUpcoming),
    signedInAs() !== "" && sideLink("mine", "person", mineTitle, countMine),
    signedInAs() !== "" && sideLink("news", "news", t.News),
    sideLink("lists", "all", t.AllLists, countInAll),
  );
  return [
    h("a", { class: "find", href: "/search" }, icon("find"), h("span", {}, t.Search), h("kbd", {}, "/")),
    views,
    h("h2", {}, t.Lists, newList),
    listLinks(false),
    h("h2", { hidden: () => preferences().filters.length === 0 }, t.Filters),
    filterLinks(),
    h("h2", { hidden: () => groupOf(true).length === 0 }, t.Values),
    listLinks(true),
    noAccountsNote(),
    settingsLink(),
  ];
}

/** sidebar returns the navigation of a desktop. On a phone it is empty, so that nothing is counted for it. */
export function sidebar(): HTMLElement {
  const nav = h("nav", { class: "side", "aria-label": t.Lists });
  renderKeyed(
    nav,
    () => String(isPhone()),
    () => (isPhone() ? [] : sidebarItems()),
  );
  return nav;
}

export function tabBar(): HTMLElement {
  return h(
    "nav",
    { class: "bar", "aria-label": t.Views },
    link("/", ["today"], icon("today"), t.Today),
    link("/upcoming", ["upcoming"], icon("next"), t.Upcoming),
    link("/lists", ["lists", "list", "mine", "settings", "account", "trash", "group"], icon("lists"), t.Lists),
    signedInAs() !== "" && link("/news", ["news"], icon("news"), t.News, badge()),
    link("/search", ["search", "filter"], icon("find"), t.Search),
  );
}

// The buttons of a list: Share, the menu and Delete done.

import { t } from "../base/messages.ts";
import { h, icon } from "../base/view.ts";
import { peopleOf } from "../data/people.ts";
import { signedInAs } from "../data/session.ts";
import { lists, mayWrite } from "../data/store.ts";
import { avatars } from "./avatar.ts";
import { isPhone } from "./dock.ts";
import type { Tab } from "./screen.ts";
import { isShared } from "./sharing.ts";
import { toast } from "./toast.ts";
import "./list_head.css";

const words = TEXTS("listHead");

/** shareList opens the dialog that says who has a list. */
export function shareList(list: string): void {
  import("../screens/share_sheet.ts").then((m) => m.openShare(list), toast);
}

/** deleteDoneButton returns the button that stands beside the done to-dos of a list. */
export function deleteDoneButton(list: string, count: () => number): HTMLElement {
  const onclick = (): unknown => import("../screens/list_menu.ts").then((m) => m.askAndDeleteDone(list), toast);
  const hidden = (): boolean => count() === 0 || !mayWrite(list);
  return h("button", { class: "link delete-done", hidden, onclick }, words.deleteDone);
}

/** byDayHeading names the view By day on a phone, which has no tabs. It links to the list's usual view. */
export const byDayHeading = ({ text, href, onclick }: Tab): HTMLElement =>
  h(
    "h2",
    { class: "by-day", hidden: () => !isPhone() },
    t.byDay,
    h("a", { class: "link", href, onclick }, words.showAs(text)),
  );

/** listMark returns the words that follow the name of a list that is read-only, archived, or has a public link. */
export function listMark(list: string): HTMLElement {
  const text = (): string => {
    const { may, archived, linked } = lists().get(list) ?? {};
    const marks = [may === "read" ? words.readOnly : archived && words.archived, linked && words.linked].filter(
      Boolean,
    );
    return marks.length > 0 ? ` ${marks.join(" · ")}` : "";
  };
  return h("small", { class: "archived-mark" }, text);
}

export function listButtons(list: string, views: Tab[]): HTMLElement {
  const others = (): string[] => (isShared(list) ? peopleOf(list).filter((name) => name !== signedInAs()) : []);
  const onclick = (): unknown => import("../screens/list_menu.ts").then((m) => m.listMenu(menu, list, views), toast);
  const menu = h("button", { class: "icon", "aria-label": words.menu, title: words.menu, onclick }, icon("dots"));
  return h(
    "div",
    { class: "list-tools", hidden: () => !lists().has(list) },
    h("button", { class: "chip", onclick: () => shareList(list) }, avatars(others), () =>
      isShared(list) ? words.shared : words.share,
    ),
    menu,
  );
}

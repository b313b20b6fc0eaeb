// List sharing, in a cluster with accounts.

import { each, h, setProp, signal } from "../base/view.ts";
import { requestWithCookie, signedInAs } from "../data/session.ts";
import { get } from "../data/client.ts";
import { lists } from "../data/store.ts";
import { t } from "../base/messages.ts";

interface Share {
  person: string;
  may: "read" | "write";
}

const path = (list: string) => `/v1/lists/${encodeURIComponent(list)}/shares`;

/** sharesOf returns the shares of a list, or none if the request fails. */
export const sharesOf = (list: string) => get<{ shares: Share[] }>(path(list)).then((page) => page.shares, () => []);

/** ownerOf returns the owner of a shared list, or "" for the user's own list. */
export const ownerOf = (list: string) => lists().get(list)?.owner ?? "";

/** isShared reports whether other people can read a list. */
export const isShared = (list: string) => Boolean(ownerOf(list) || lists().get(list)?.shared);

/** mayWrite reports whether the user may change the to-dos of a list. */
export const mayWrite = (list: string) => lists().get(list)?.may !== "read";

/** sharingEditor returns the controls that share one of the user's lists. */
export function sharingEditor(list: string): HTMLElement {
  const shares = signal<Share[]>([]);
  const others = signal<string[]>([]);
  const errorText = signal("");
  const load = async () => {
    const [current, all] = await Promise.all([sharesOf(list), get<{ people: { name: string; role: string }[] }>("/v1/people").then((page) => page.people, () => [])]);
    shares.set(current);
    others.set(all.filter((p) => p.role !== "dismissed" && p.name !== signedInAs() && !current.some((s) => s.person === p.name)).map((p) => p.name));
  };
  const share = async (person: string, may: string) => {
    errorText.set(await requestWithCookie(may ? "PUT" : "DELETE", `${path(list)}/${encodeURIComponent(person)}`, may ? { may } : undefined).then(() => "", String));
    await load();
  };
  const rights = (current: string) => [["read", t.mayRead], ["write", t.mayWrite], ["", t.mayNothing]].map(([value, text]) => h("option", { value, selected: value === current }, text));
  const rows = h("ul");
  each(rows, shares, (s) => s.person, (s) => {
    const may = h("select", { "aria-label": s.person, onchange: () => void share(s.person, may.value) }, ...rights(s.may));
    return { node: h("li", {}, h("span", { dir: "auto" }, s.person), may), update: (current) => setProp(may, "value", current.may) };
  });
  const add = h("select", { "aria-label": t.shareWith, onchange: () => void share(add.value, "write") });
  const more = h("ul");
  each(more, () => (others().length ? [others()] : []), (names) => names.join(), (names) => ({
    node: h("li", {}, add),
    update: () => add.replaceChildren(h("option", { value: "" }, t.shareWith), ...names.map((name) => h("option", { value: name }, name))),
  }));
  void load();
  return h("fieldset", { class: "shares" }, h("legend", {}, t.whoSees), h("p", { hidden: () => shares().length > 0 }, t.onlyYou), rows, more, h("p", { class: "late", role: "alert" }, errorText));
}

/** leaveList gives up the user's access to another user's list. */
export const leaveList = (list: string) => requestWithCookie("DELETE", `${path(list)}/${encodeURIComponent(signedInAs())}`);

// The screen on which admins invite people, reset passwords and remove accounts.

import { each, h } from "../base/view.ts";
import { type Person, people, readPeople, refreshPeople } from "../data/accounts.ts";
import { displayName } from "../data/names.ts";
import { problemText } from "../data/problems.ts";
import { onRefresh } from "../data/refresh.ts";
import { isAdmin } from "../data/role.ts";
import { requestWithCookie, signedInAs } from "../data/session.ts";
import { readLists } from "../data/store.ts";
import { ask, askFirst } from "../ui/ask.ts";
import { avatar } from "../ui/avatar.ts";
import type { ScreenSpec } from "../ui/screen.ts";
import { toast } from "../ui/toast.ts";
import { firstAccount } from "./first_account.ts";
import { inviteForm, type Link, linkCard, whileLocal } from "./invite.ts";
import { leftLists } from "./left_lists.ts";
import { leftToDos, toDosNote } from "./left_todos.ts";
import { section, settingsScreen } from "./settings.ts";
import "./people.css";

const t = TEXTS("people");

type Change = (person: Person, method: string, suffix: string, body?: object) => Promise<void>;

const report = (error: unknown): void => toast(problemText(error));

function personRow(p: Person, change: Change): HTMLElement {
  const own = p.name === signedInAs();
  const facts = [p.invited && t.invited, (!p.invited || p.role === "admin") && t.roles[p.role], own && t.you];
  const row = h(
    "li",
    {},
    avatar(p.name),
    h("span", { class: "who", dir: "auto" }, () => displayName(p.name)),
    h("small", {}, h("bdi", {}, p.name), ` · ${facts.filter(Boolean).join(", ")}`),
  );
  if (p.role === "dismissed") row.append(leftToDos(p.name), leftLists(p.name));
  if (own || p.role === "dismissed") return row;
  const button = (text: string, onclick: () => unknown, kind = ""): HTMLElement =>
    h("button", { class: `link ${kind}`, "aria-label": `${text}: ${p.name}`, onclick }, text);
  const name = displayName(p.name);
  const remove = async (): Promise<void> => {
    const note = (): string => `${toDosNote(p.name)}\n\n${t.removeDoes}`; // to-dos may still be loading
    if (await ask(t.removeAsk(name), note, t.remove, "late")) await change(p, "DELETE", "");
  };
  const makeAdmin = (): Promise<void> => change(p, "PATCH", "", { role: "admin" });
  const resetIfAgreed = (): void => askFirst(t.resetAsk(name), t.resetDoes, t.reset, () => change(p, "POST", "/reset"));
  const newLink = async (): Promise<void> => {
    // The row may be old. For somebody who has joined meanwhile, a new link is a reset.
    const latest = await requestWithCookie<{ people: Person[] }>("GET", "/v1/people");
    if (latest.people.find((other) => other.name === p.name)?.invited) return change(p, "POST", "/reset");
    refreshPeople();
    resetIfAgreed();
  };
  const forPerson = [
    p.invited ? button(t.newLink, () => newLink().catch(report)) : button(t.reset, resetIfAgreed),
    p.role === "admin"
      ? button(t.makeMember, () => change(p, "PATCH", "", { role: "member" }))
      : button(t.makeAdmin, () => askFirst(t.adminAsk(name), t.adminDoes, t.makeAdmin, makeAdmin)),
  ];
  row.append(h("div", {}, ...(p.role === "program" ? [] : forPerson), button(t.remove, remove, "late")));
  return row;
}

export function screen(): ScreenSpec {
  if (!signedInAs()) return settingsScreen("people", t.title, firstAccount(), whileLocal());
  if (!isAdmin()) return settingsScreen("people", t.title, h("p", {}, t.onlyAdmins));
  const links = h("div"); // each stays until it is void, because it is shown only once
  const reload = (): Promise<void> => readPeople().catch(report);
  const dropLink = (name: string): void => links.querySelector(`[data-person="${CSS.escape(name)}"]`)?.remove();
  const showLink = (link: Link): void => {
    dropLink(link.person);
    const card = linkCard(link);
    links.prepend(card);
    card.focus();
  };
  const change: Change = async (p, method, suffix, body) => {
    try {
      const reply = await requestWithCookie<Link>(method, `/v1/people/${encodeURIComponent(p.name)}${suffix}`, body);
      if (method === "POST") showLink(reply);
      if (method === "DELETE") dropLink(p.name);
      if (method === "DELETE") await readLists(); // the user owns their lists now, which makes no event
    } catch (error) {
      report(error);
    }
    await reload();
  };
  const list = h("ul");
  each(
    list,
    () => people().toSorted((a, b) => Number(a.role === "dismissed") - Number(b.role === "dismissed")),
    (p) => `${p.name} ${p.role} ${p.invited}`,
    (p) => ({ node: personRow(p, change), update() {} }),
  );
  void reload();
  onRefresh(refreshPeople);
  const invite = section(t.inviteTitle, h("p", {}, t.inviteHelp), inviteForm(showLink), links);
  return settingsScreen("people", t.title, invite, section(t.accounts, list));
}

// The screen on which admins invite people, reset passwords and remove accounts.

import { t as common } from "../base/messages.ts";
import { texts } from "../base/texts.ts";
import { each, h, signal } from "../base/view.ts";
import { problemText } from "../data/problems.ts";
import { isAdmin } from "../data/role.ts";
import { requestWithCookie, signedInAs } from "../data/session.ts";
import { readLists } from "../data/store.ts";
import { ownAuthority } from "../ui/cluster.ts";
import type { ScreenSpec } from "../ui/screen.ts";
import { toast } from "../ui/toast.ts";
import { copyable, isLocal, qrCode } from "./copy.ts";
import { firstAccount } from "./first_account.ts";
import { askFirst, requestForm } from "./forms.ts";
import { leftLists } from "./left_lists.ts";
import { dayAndTime, section, settingsScreen } from "./settings.ts";
import "./people.css";

const t = texts(
  {
    title: "People",
    onlyAdmins: "Only admins invite and remove people.",
    invite: "Invite",
    inviteTitle: "Invite somebody",
    inviteHelp: "You get a link with which that person chooses a password. They see only the lists that you share.",
    oneWord: "A name is one word without / and :, such as oma-erna.",
    asAdmin: "as an admin",
    accounts: "Accounts",
    roles: { member: "member", admin: "admin", dismissed: "removed" },
    you: "you",
    link: "Link",
    linkFor: (name: string): string => `Send this link to ${name}, or let them scan the code.`,
    linkEnds: (when: string): string => `It works once, until ${when}, and is not shown again.`,
    linkCode: "The link as a QR code",
    local: "This link works only on this computer. To let other devices in, run once: sudo todod setup",
    warns: "Their browser warns until it trusts the cluster's certificate. “Connect a phone” has the steps.",
    reset: "Reset password",
    resetAsk: (name: string): string => `Reset the password of ${name}?`,
    resetDoes: "Their password, sessions and tokens end at once, also on phones. You get a new link for them.",
    remove: "Remove",
    removeAsk: (name: string): string => `Remove ${name}?`,
    removeDoes:
      "They can no longer sign in, and the admins own their lists. You can hand these over here. The name stays taken. This cannot be undone.",
    makeAdmin: "Make admin",
    adminAsk: (name: string): string => `Make ${name} an admin?`,
    adminDoes: "Admins manage people and nodes. They can download a backup, which has everybody's lists.",
    makeMember: "Make member",
  },
  {
    title: "Personen",
    onlyAdmins: "Nur Admins laden Personen ein und entfernen sie.",
    invite: "Einladen",
    inviteTitle: "Jemanden einladen",
    inviteHelp: "Du bekommst einen Link, mit dem die Person ein Passwort wählt. Sie sieht nur Listen, die du teilst.",
    oneWord: "Ein Name ist ein Wort ohne / und :, etwa oma-erna.",
    asAdmin: "als Admin",
    accounts: "Konten",
    roles: { member: "Mitglied", admin: "Admin", dismissed: "entfernt" },
    you: "du",
    link: "Link",
    linkFor: (name) => `Schick diesen Link an ${name}, oder lass den Code scannen.`,
    linkEnds: (when) => `Er gilt einmal, bis ${when}, und wird nicht noch einmal gezeigt.`,
    linkCode: "Der Link als QR-Code",
    local: "Dieser Link funktioniert nur auf diesem Rechner. Für andere Geräte führe einmal aus: sudo todod setup",
    warns:
      "Der Browser warnt, bis er dem Zertifikat des Clusters vertraut. Die Schritte stehen unter „Telefon verbinden“.",
    reset: "Passwort zurücksetzen",
    resetAsk: (name) => `Das Passwort von ${name} zurücksetzen?`,
    resetDoes: "Passwort, Sitzungen und Tokens enden sofort, auch auf Telefonen. Du bekommst einen neuen Link.",
    remove: "Entfernen",
    removeAsk: (name) => `${name} entfernen?`,
    removeDoes:
      "Die Person kann sich nicht mehr anmelden, und ihre Listen gehören den Admins. Du kannst sie hier übergeben. Der Name bleibt vergeben. Das lässt sich nicht rückgängig machen.",
    makeAdmin: "Zum Admin machen",
    adminAsk: (name) => `${name} zum Admin machen?`,
    adminDoes: "Admins verwalten Personen und Knoten. Sie können eine Sicherung mit den Listen aller herunterladen.",
    makeMember: "Zum Mitglied machen",
  },
);

interface Person {
  name: string;
  role: keyof typeof t.roles;
}

interface Link {
  person: string;
  link: string;
  ends: string;
}

function linkCard({ person, link, ends }: Link): HTMLElement {
  const caution = isLocal(link) ? t.local : ownAuthority() ? t.warns : "";
  const text = h(
    "div",
    {},
    h("p", {}, h("strong", {}, t.linkFor(person)), " ", t.linkEnds(dayAndTime(ends))),
    copyable(t.link, link),
    h("p", { class: "caution" }, caution),
  );
  return h("div", { class: "handover", tabindex: -1, "data-person": person }, text, qrCode(t.linkCode, link));
}

function inviteForm(invited: (link: Link) => void): HTMLElement {
  const name = h("input", {
    "aria-label": common.name,
    placeholder: common.name,
    autocomplete: "off",
    autocapitalize: "none",
  });
  const admin = h("input", { type: "checkbox" });
  const send = async (): Promise<void> => {
    if (!/^[^\s/:]+$/.test(name.value.trim())) throw t.oneWord;
    invited(await requestWithCookie<Link>("POST", "/v1/people", { name: name.value, admin: admin.checked }));
  };
  return requestForm(t.invite, send, name, h("label", { class: "check" }, admin, t.asAdmin));
}

type Change = (person: Person, method: string, suffix: string, body?: object) => Promise<void>;

function personRow(p: Person, change: Change): HTMLElement {
  const own = p.name === signedInAs();
  const row = h("li", {}, h("span", { dir: "auto" }, p.name), h("small", {}, t.roles[p.role], own && `, ${t.you}`));
  if (p.role === "dismissed") row.append(leftLists(p.name));
  if (own || p.role === "dismissed") return row;
  const button = (text: string, onclick: () => unknown): HTMLElement =>
    h("button", { class: "link", "aria-label": `${text}: ${p.name}`, onclick }, text);
  const asking = (text: string, question: string, does: string, act: () => unknown): HTMLElement =>
    button(text, () => askFirst(question, does, text, act));
  const actions = h(
    "div",
    {},
    asking(t.reset, t.resetAsk(p.name), t.resetDoes, () => change(p, "POST", "/reset")),
    p.role === "admin"
      ? button(t.makeMember, () => change(p, "PATCH", "", { role: "member" }))
      : asking(t.makeAdmin, t.adminAsk(p.name), t.adminDoes, () => change(p, "PATCH", "", { role: "admin" })),
    asking(t.remove, t.removeAsk(p.name), t.removeDoes, () => change(p, "DELETE", "")),
  );
  row.append(actions);
  return row;
}

export function screen(): ScreenSpec {
  if (!signedInAs()) return settingsScreen("people", t.title, firstAccount());
  if (!isAdmin()) return settingsScreen("people", t.title, h("p", {}, t.onlyAdmins));
  const people = signal<Person[]>([]);
  const links = h("div"); // each stays until it is void, because it is shown only once
  const report = (error: unknown): void => toast(problemText(error));
  const reload = (): Promise<void> =>
    requestWithCookie<{ people: Person[] }>("GET", "/v1/people").then((all) => people.set(all.people), report);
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
  const invited = (link: Link): void => {
    showLink(link);
    void reload();
  };
  const list = h("ul");
  each(
    list,
    () => people().toSorted((a, b) => Number(a.role === "dismissed") - Number(b.role === "dismissed")),
    (p) => `${p.name} ${p.role}`,
    (p) => ({ node: personRow(p, change), update() {} }),
  );
  void reload();
  const invite = section(t.inviteTitle, h("p", {}, t.inviteHelp), inviteForm(invited), links);
  return settingsScreen("people", t.title, invite, section(t.accounts, list));
}

// The account screen: password, sessions and API tokens.

import { type Child, each, h, signal } from "./view.ts";
import { requestWithCookie, signOut, signedInAs } from "./session.ts";
import { clusterURL } from "./cluster.ts";
import { shortDay, zone } from "./dates.ts";
import { preferences, useDeviceZone } from "./preferences.ts";
import { toast } from "./toast.ts";
import { type ScreenSpec, scroller } from "./screen.ts";
import { t } from "./messages.ts";

interface Credential {
  id: string;
  name: string;
  token: boolean;
  read_only?: boolean;
  used: string;
  current?: boolean;
}

const section = (title: string, ...children: Child[]) => h("section", {}, h("h2", {}, title), ...children);

function passwordForm(): HTMLElement {
  const field = (label: string, autocomplete: string) => h("input", { type: "password", "aria-label": label, placeholder: label, autocomplete });
  const [old, next] = [field(t.oldPassword, "current-password"), field(t.newPassword, "new-password")];
  const errorText = signal("");
  const save = async (event: Event) => {
    event.preventDefault();
    errorText.set(await requestWithCookie("PUT", "/v1/session/password", { old: old.value, new: next.value }).then(() => "", String));
    if (errorText()) return;
    form.reset();
    toast(t.passwordChanged);
  };
  const form = h("form", { onsubmit: (event) => void save(event) }, h("input", { type: "text", name: "username", autocomplete: "username", value: signedInAs(), hidden: true }), old, next, h("button", {}, t.save), h("p", { class: "late", role: "alert" }, errorText));
  return form;
}

/** deviceSetup shows the CalDAV settings and a form that creates a token. The token is shown once. */
function deviceSetup(onCreated: () => void): HTMLElement[] {
  const name = h("input", { "aria-label": t.tokenFor, placeholder: t.tokenFor, maxlength: 100, autocomplete: "off" });
  const readOnly = h("input", { type: "checkbox" });
  const token = signal("");
  const errorText = signal("");
  const make = async (event: Event) => {
    event.preventDefault();
    token.set("");
    try {
      token.set((await requestWithCookie<{ token: string }>("POST", "/v1/tokens", { name: name.value.trim(), read_only: readOnly.checked })).token);
      errorText.set("");
      name.value = "";
      onCreated();
    } catch (error) {
      errorText.set(String(error));
    }
  };
  const row = (label: string, ...value: Child[]) => [h("dt", {}, label), h("dd", {}, ...value)];
  return [
    h("p", {}, t.tokensHelp),
    h(
      "div", { class: "phone" },
      h("dl", {}, ...row(t.address, h("code", {}, () => clusterURL() + "/dav/")), ...row(t.name, h("code", {}, signedInAs)), ...row(t.token, h("span", { role: "status" }, h("code", {}, token), " ", h("small", {}, () => (token() ? t.tokenOnce : t.tokenBelow))))),
      h("img", { src: "/phone.svg", alt: t.addressCode }),
    ),
    h("form", { onsubmit: (event) => void make(event) }, name, h("label", { class: "check" }, readOnly, t.onlyReads), h("button", {}, t.createToken), h("p", { class: "late", role: "alert" }, errorText)),
  ];
}

function ownZone(): HTMLElement {
  const use = async () => toast((await useDeviceZone()) || t.changed(t.ownZone));
  const hidden = () => (preferences().tz ?? zone) === zone; // a missing zone is set without asking
  const button = h("button", { class: "link", hidden, onclick: () => void use() }, t.useZone(zone));
  return h("div", { class: "own-zone" }, h("p", {}, () => t.ownZoneHelp(preferences().tz ?? "UTC")), button);
}

export function accountScreen(): ScreenSpec {
  const rows = scroller();
  const all = signal<Credential[]>([]);
  const load = () => requestWithCookie<{ tokens: Credential[] }>("GET", "/v1/tokens").then((page) => all.set(page.tokens), (error) => toast(String(error)));
  const revoke = (c: Credential) => requestWithCookie("DELETE", `/v1/tokens/${c.id}`).then(load, (error) => toast(String(error)));
  const credentialList = (tokens: boolean) => {
    const list = h("ul");
    each(list, () => all().filter((c) => c.token === tokens), (c) => c.id, (c) => {
      const about = c.current ? t.thisBrowser : t.lastUsed(shortDay(c.used.slice(0, 10))) + (c.read_only ? `, ${t.onlyReads}` : "");
      const button = c.current ? undefined : h("button", { class: "link", "aria-label": `${t.end}: ${c.name}`, onclick: () => void revoke(c) }, t.end);
      return { node: h("li", {}, h("span", { dir: "auto" }, c.name), h("small", {}, about), button), update() {} };
    });
    return list;
  };
  void load();
  rows.append(h(
    "div", { class: "account" },
    section(t.sessions, credentialList(false), h("button", { class: "link", onclick: () => void signOut() }, t.signOut(signedInAs()))),
    section(t.ownZone, ownZone()),
    section(t.password, passwordForm()),
    section(t.tokens, ...deviceSetup(() => void load()), credentialList(true)),
  ));
  return { title: signedInAs, note: () => t.account, rows, order: () => [] };
}

// The account screen: sessions, time zone, password and API tokens.

import { clusterURL } from "../cluster.ts";
import { shortDay, zone } from "../dates.ts";
import { t as common } from "../messages.ts";
import { preferences, useDeviceZone } from "../preferences.ts";
import type { ScreenSpec } from "../screen.ts";
import { requestWithCookie, signedInAs, signOut } from "../session.ts";
import { toast } from "../toast.ts";
import { texts } from "../ui/texts.ts";
import { type Child, each, h, signal } from "../view.ts";
import { section, settingsScreen } from "./settings.ts";
import "./account.css";

const t = texts(
  {
    account: "your account",
    noAccounts: "There are no accounts yet, so nobody has to sign in.",
    password: "Password",
    oldPassword: "Old password",
    newPassword: "New password",
    passwordChanged: "Your password was changed. Other browsers have to sign in again.",
    sessions: "Where you are signed in",
    thisBrowser: "this browser",
    lastUsed: (when: string): string => `last used: ${when}`,
    end: "End",
    tokens: "Phones and programs",
    tokensHelp:
      "To-do programs that speak CalDAV show your lists. Type this into them. Each gets a token of its own instead of your password.",
    address: "Address",
    addressCode: "The address as a QR code",
    token: "Token",
    tokenBelow: "Create one below.",
    createToken: "Create token",
    tokenFor: "Name of the phone or program",
    tokenOnce: "Copy it now. It is not shown again.",
    onlyReads: "may only read",
  },
  {
    account: "dein Konto",
    noAccounts: "Es gibt noch keine Konten, also muss sich niemand anmelden.",
    password: "Passwort",
    oldPassword: "Altes Passwort",
    newPassword: "Neues Passwort",
    passwordChanged: "Dein Passwort wurde geändert. Andere Browser müssen sich neu anmelden.",
    sessions: "Wo du angemeldet bist",
    thisBrowser: "dieser Browser",
    lastUsed: (when) => `zuletzt benutzt: ${when}`,
    end: "Beenden",
    tokens: "Telefone und Programme",
    tokensHelp:
      "Aufgabenprogramme, die CalDAV sprechen, zeigen deine Listen. Das hier tippst du dort ein. Jedes bekommt ein eigenes Token statt deines Passworts.",
    address: "Adresse",
    addressCode: "Die Adresse als QR-Code",
    token: "Token",
    tokenBelow: "Erzeuge unten eines.",
    createToken: "Token erzeugen",
    tokenFor: "Name des Telefons oder Programms",
    tokenOnce: "Kopiere es jetzt. Es wird nicht noch einmal gezeigt.",
    onlyReads: "darf nur lesen",
  },
);

interface Credential {
  id: string;
  name: string;
  token: boolean;
  read_only?: boolean;
  used: string;
  current?: boolean;
}

function passwordForm(): HTMLElement {
  const field = (label: string, autocomplete: string) =>
    h("input", { type: "password", "aria-label": label, placeholder: label, autocomplete });
  const [old, next] = [field(t.oldPassword, "current-password"), field(t.newPassword, "new-password")];
  const errorText = signal("");
  const save = async (event: Event) => {
    event.preventDefault();
    errorText.set(
      await requestWithCookie("PUT", "/v1/session/password", { old: old.value, new: next.value }).then(
        () => "",
        String,
      ),
    );
    if (errorText()) return;
    form.reset();
    toast(t.passwordChanged);
  };
  const form = h(
    "form",
    { onsubmit: (event) => void save(event) },
    h("input", { type: "text", name: "username", autocomplete: "username", value: signedInAs(), hidden: true }),
    old,
    next,
    h("button", {}, common.save),
    h("p", { class: "late", role: "alert" }, errorText),
  );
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
      token.set(
        (
          await requestWithCookie<{ token: string }>("POST", "/v1/tokens", {
            name: name.value.trim(),
            read_only: readOnly.checked,
          })
        ).token,
      );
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
      "div",
      { class: "phone" },
      h(
        "dl",
        {},
        ...row(
          t.address,
          h("code", {}, () => `${clusterURL()}/dav/`),
        ),
        ...row(common.name, h("code", {}, signedInAs)),
        ...row(
          t.token,
          h(
            "span",
            { role: "status" },
            h("code", {}, token),
            " ",
            h("small", {}, () => (token() ? t.tokenOnce : t.tokenBelow)),
          ),
        ),
      ),
      h("img", { src: "/phone.svg", alt: t.addressCode }),
    ),
    h(
      "form",
      { onsubmit: (event) => void make(event) },
      name,
      h("label", { class: "check" }, readOnly, t.onlyReads),
      h("button", {}, t.createToken),
      h("p", { class: "late", role: "alert" }, errorText),
    ),
  ];
}

function ownZone(): HTMLElement {
  const use = async () => toast((await useDeviceZone()) || common.changed(common.ownZone));
  const hidden = () => (preferences().tz ?? zone) === zone; // a missing zone is set without asking
  const button = h("button", { class: "link", hidden, onclick: () => void use() }, common.useZone(zone));
  return h(
    "div",
    { class: "own-zone" },
    h("p", {}, () => common.ownZoneHelp(preferences().tz ?? "UTC")),
    button,
  );
}

export function screen(): ScreenSpec {
  if (!signedInAs()) return settingsScreen("account", texts("Account", "Konto"), h("p", {}, t.noAccounts));
  const all = signal<Credential[]>([]);
  const load = () =>
    requestWithCookie<{ tokens: Credential[] }>("GET", "/v1/tokens").then(
      (page) => all.set(page.tokens),
      (error) => toast(String(error)),
    );
  const revoke = (c: Credential) =>
    requestWithCookie("DELETE", `/v1/tokens/${c.id}`).then(load, (error) => toast(String(error)));
  const credentialList = (tokens: boolean) => {
    const list = h("ul");
    each(
      list,
      () => all().filter((c) => c.token === tokens),
      (c) => c.id,
      (c) => {
        const about = c.current
          ? t.thisBrowser
          : t.lastUsed(shortDay(c.used.slice(0, 10))) + (c.read_only ? `, ${t.onlyReads}` : "");
        const button = c.current
          ? undefined
          : h("button", { class: "link", "aria-label": `${t.end}: ${c.name}`, onclick: () => void revoke(c) }, t.end);
        return { node: h("li", {}, h("span", { dir: "auto" }, c.name), h("small", {}, about), button), update() {} };
      },
    );
    return list;
  };
  void load();
  const page = settingsScreen(
    "account",
    signedInAs(),
    section(
      t.sessions,
      credentialList(false),
      h("button", { class: "link", onclick: () => void signOut() }, common.signOut(signedInAs())),
    ),
    section(common.ownZone, ownZone()),
    section(t.password, passwordForm()),
    section(t.tokens, ...deviceSetup(() => void load()), credentialList(true)),
  );
  return { ...page, note: () => t.account };
}

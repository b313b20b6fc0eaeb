// The screen that connects a phone: to this page, or to an app that speaks CalDAV.

import { type Child, h, type Signal, signal } from "../base/view.ts";
import { todoLists } from "../data/preferences.ts";
import { requestWithCookie, signedInAs } from "../data/session.ts";
import { storedLists } from "../data/store.ts";
import { clusterURL, ownAuthority, readCluster } from "../ui/cluster.ts";
import { listTitle } from "../ui/row.ts";
import { renderKeyed, type ScreenSpec } from "../ui/screen.ts";
import { copyable, isLocal, qrCode } from "./copy.ts";
import { onlyReads, readCredentials } from "./credentials.ts";
import { requestForm } from "./forms.ts";
import { chosenLists, listChoice } from "./list_choice.ts";
import { feedSection } from "./public_links.ts";
import { section, settingsScreen } from "./settings.ts";
import { homeSteps, setupCommand } from "./setup_step.ts";
import "./phone.css";

const t = TEXTS("phone");

const maxTokenName = 100; // bytes

function pageSection(url: string): HTMLElement {
  const obstacle = isLocal(url) ? t.local : url.startsWith("http:") ? t.plain : "";
  const caution = h("div", { class: "caution" }, h("p", {}, obstacle), setupCommand());
  const text = h("div", {}, h("p", {}, t.browserHelp), copyable(t.pageAddress, url));
  const card = h("div", { class: "handover" }, text, qrCode(t.pageCode, url));
  return section(t.browser, obstacle ? caution : undefined, isLocal(url) ? homeSteps() : card);
}

/** davSettings shows what to type into an app. */
function davSettings(token: Signal<string>): HTMLElement {
  const row = (label: string, ...value: Child[]): HTMLElement[] => [h("dt", {}, label), h("dd", {}, ...value)];
  const copyRow = (label: string, text: () => string): HTMLElement[] => row(label, copyable(label, text));
  const password = h(
    "div",
    { role: "status" },
    h("div", { hidden: () => !token() }, copyable(t.password, token)),
    h("small", {}, () => (token() ? t.tokenOnce : t.tokenBelow)),
  );
  return h(
    "dl",
    {},
    ...copyRow(t.server, () => new URL(clusterURL()).host),
    ...copyRow(t.address, () => `${clusterURL()}/dav/`),
    ...(signedInAs() ? [...copyRow(t.user, signedInAs), ...row(t.password, password)] : []),
  );
}

function appSection(): HTMLElement {
  const token = signal("");
  if (!signedInAs()) return section(t.app, h("p", {}, t.noAccounts), davSettings(token));
  let shownID = "";
  const credentials = readCredentials((id) => id === shownID && token.set(""));
  const name = h("input", { "aria-label": t.tokenFor, placeholder: t.tokenFor, autocomplete: "off" });
  const readOnly = h("input", { type: "checkbox" });
  const create = async (): Promise<void> => {
    const lists = chosenLists(form);
    const body = { name: name.value.trim(), read_only: readOnly.checked, ...(lists.length > 0 && { lists }) };
    if (!body.name || new Blob([body.name]).size > maxTokenName) throw t.tokenName;
    const gone = lists.filter((list) => !storedLists().has(list));
    if (gone.length > 0) throw t.listsGone(gone.map(listTitle).join(", "));

    const made = await requestWithCookie<{ id: string; token: string }>("POST", "/v1/tokens", body);
    shownID = made.id;
    token.set(made.token);
    void credentials.reload();
  };
  const choice = listChoice(t.tokenLists, () => todoLists().filter((l) => !l.archived));
  const form = requestForm(t.createToken, create, name, choice, h("label", { class: "check" }, readOnly, onlyReads));
  return section(t.app, h("p", {}, t.appHelp), davSettings(token), form, credentials.list("tokens"));
}

/** stepsFor lists the steps for one kind of phone. authority is the fingerprint of a certificate to trust first. */
function stepsFor(system: typeof t.iphone, authority: string): HTMLElement {
  const steps = [...(authority ? system.trust : []), ...system.steps].map((step) => h("li", {}, step));
  if (authority) {
    const download = h("a", { href: "/ca.pem", target: "_self" }, t.certificate);
    const fingerprint = h("small", {}, t.fingerprint, " ", h("code", {}, authority));
    steps[0].append(h("p", {}, download), fingerprint);
  }
  return section(system.name, h("ol", {}, ...steps));
}

export function screen(): ScreenSpec {
  void readCluster(); // the address may have changed
  const [page, steps] = [h("div"), h("div", { class: "steps" })];
  renderKeyed(page, clusterURL, () => [pageSection(clusterURL())]);
  renderKeyed(steps, ownAuthority, () => [t.iphone, t.android].map((system) => stepsFor(system, ownAuthority())));
  return settingsScreen(
    "phone",
    TEXTS("screens").phone,
    page,
    appSection(),
    steps,
    h("div", { class: "settings controls feeds" }, feedSection()),
  );
}

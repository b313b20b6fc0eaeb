// The part of the account screen for an OpenID Connect provider: linking, unlinking and a first password.

import { h } from "../base/view.ts";
import { onRefresh } from "../data/refresh.ts";
import { route } from "../data/route.ts";
import { requestWithCookie, signedInAs } from "../data/session.ts";
import { toast } from "../ui/toast.ts";
import { requestForm } from "./forms.ts";
import { section } from "./settings.ts";
import "./account_provider.css";

const t = TEXTS("provider");
const outcomes = new Map<string, string>(Object.entries(t.outcomes)).set("unknown", t.otherAccount);
const path = "/v1/session/oidc";

interface Ways {
  label?: string;
  linked?: boolean;
  no_password?: boolean;
  account?: string;
}

/** visitForm returns a form that takes a password to the node, and then leaves for the provider. */
function visitForm(field: "password" | "new_password", label: string, button: string): HTMLElement {
  const autocomplete = field === "password" ? "current-password" : "new-password";
  const input = h("input", { type: "password", "aria-label": label, placeholder: label, autocomplete });
  input.required = true;
  const user = h("input", { type: "text", name: "username", autocomplete: "username", hidden: true });
  user.defaultValue = signedInAs(); // for password managers
  const visit = async (): Promise<void> => {
    const body = { [field]: input.value, next: `/account?oidc=${field}` };
    location.assign((await requestWithCookie<{ link: string }>("POST", path, body)).link);
  };
  return requestForm(button, visit, user, input);
}

function linkParts(label: string, ways: Ways, box: HTMLElement): HTMLElement[] {
  if (!ways.linked) return [h("p", {}, t.notLinked(label)), visitForm("password", t.yourPassword, t.link)];
  const account = ways.account ? [h("p", {}, t.account(ways.account))] : [];
  if (ways.no_password) return [...account, h("p", {}, t.onlyWay(label))];
  const unlink = async (): Promise<void> => {
    await requestWithCookie("DELETE", path);
    box.replaceChildren(...linkParts(label, { label }, box));
    box.querySelector("button")?.focus();
    toast(t.unlinked(label));
  };
  return [...account, h("p", {}, t.linked(label)), requestForm(t.unlink, unlink)];
}

function firstPassword({ label, linked }: Ways): HTMLElement[] {
  if (!label || !linked) return [h("p", {}, t.askAdmin)];
  return [h("p", {}, t.noPassword(label)), visitForm("new_password", t.newPassword, t.setPassword)];
}

/** showOutcome says how a visit to the provider ended. The node puts that into the address. */
function showOutcome(box: HTMLElement): void {
  const outcome = route().query.get("oidc");
  if (!outcome) return;
  route().query.delete("oidc");
  history.replaceState(history.state, "", location.pathname);
  if (outcome === "new_password") toast(t.passwordSet);
  box.append(h("p", { class: "late", role: "alert" }, outcomes.get(outcome) ?? ""));
  box.scrollIntoView({ block: "center" });
}

/** addProvider adds a section after that of the password. It replaces the password's form if the user has no password. */
export function addProvider(password: HTMLElement): void {
  let isShown = false;
  const load = async (): Promise<void> => {
    const ways = await requestWithCookie<Ways>("GET", path).catch(() => undefined);
    if (!ways || isShown) return;
    isShown = true;
    showWays(password, ways);
  };
  void load();
  onRefresh(() => isShown || load());
}

function showWays(password: HTMLElement, ways: Ways): void {
  if (ways.no_password) password.querySelector("form")?.replaceWith(...firstPassword(ways));
  if (!ways.label || !password.isConnected) return;
  const box = h("div", { class: "provider" });
  box.append(...linkParts(ways.label, ways, box));
  password.after(section(t.signIn(ways.label), box));
  showOutcome(box);
}

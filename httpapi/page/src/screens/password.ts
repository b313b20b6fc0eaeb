// The form for a new password. That ends the user's tokens, feeds and links, so it first asks which of them stay.

import { dayAt, shortDay } from "../base/dates.ts";
import { t as common } from "../base/messages.ts";
import { effect, h, icon, scope, signal } from "../base/view.ts";
import { refreshPeople } from "../data/accounts.ts";
import { requestWithCookie, signedInAs } from "../data/session.ts";
import { listTitle } from "../ui/row.ts";
import { sheet } from "../ui/sheet.ts";
import { toast } from "../ui/toast.ts";
import { submitTo, task } from "./controls.ts";
import "../ui/ask.css";
import "./password.css";

const t = TEXTS("newPassword");

const path = "/v1/session/password";

/** A Grant is a token, a feed or a public link. */
interface Grant {
  id: string;
  kind: "token" | "feed" | "link";
  name: string;
  list?: string;
  since: string;
  used?: string;
}

interface Grants {
  grants: Grant[];
}

/** describe says what a grant is, and when it was made and used. Anybody who was signed in could have chosen its name. */
function describe(grant: Grant): string {
  const day = (at: string): string => shortDay(dayAt(at));
  const use = grant.used ? t.lastUsed(day(grant.used)) : t.noUse;
  const facts = [t.kinds[grant.kind], grant.list && listTitle(grant.list), t.created(day(grant.since)), use];
  return facts.filter(Boolean).join(" · ");
}

/** askWhatToKeep lets the user tick the grants that stay, whose ids are in kept. It resolves to false if the user cancels. */
function askWhatToKeep(grants: Grant[], kept: Set<string>): Promise<boolean> {
  const choice = (grant: Grant): HTMLElement => {
    const onchange = (): unknown => (tick.checked ? kept.add(grant.id) : kept.delete(grant.id));
    const tick = h("input", { type: "checkbox", checked: kept.has(grant.id), onchange });
    const about = h("span", {}, h("span", { dir: "auto" }, grant.name), h("small", {}, describe(grant)));
    return h("label", { class: "check" }, tick, about);
  };
  const buttons = h(
    "div",
    { class: "answers" },
    h("button", { class: "btn", onclick: () => box.close() }, common.cancel),
    h("button", { class: "btn main", onclick: () => box.close("yes") }, t.change),
  );
  const options = { title: t.askKeep, note: t.othersEnd, class: "form ask grants" };
  const [box, dispose] = scope(() => sheet(options, ...grants.map(choice), buttons));
  box.addEventListener("close", dispose);
  return new Promise((resolve) => box.addEventListener("close", () => resolve(box.returnValue === "yes")));
}

function passwordField(label: string, autocomplete: string): HTMLInputElement {
  return h("input", {
    type: "password",
    "aria-label": label,
    placeholder: label,
    autocomplete,
    spellcheck: "false",
    autocapitalize: "off",
  });
}

/** revealButton returns the button that shows and hides the text of a password field. */
function revealButton(field: HTMLInputElement): HTMLElement {
  const isShown = signal(false);
  effect(() => {
    field.type = isShown() ? "text" : "password";
  });
  const props = { type: "button", class: "reveal", "aria-label": t.show, title: t.show };
  const onclick = (): void => isShown.set(!isShown());
  return h("button", { ...props, "aria-pressed": () => String(isShown()), onclick }, icon("eye"));
}

/** passwordForm returns the form. It calls changed after the password was changed. */
export function passwordForm(changed: () => unknown): HTMLElement {
  const old = passwordField(t.old, "current-password");
  const next = passwordField(t.new, "new-password");
  const user = h("input", { type: "text", name: "username", autocomplete: "username", hidden: true });
  user.defaultValue = signedInAs(); // for password managers
  const kept = new Set<string>(); // the ticks outlast a refused password
  const endedText = signal("");
  let hasLostAnswer = false;
  const explain = (error: unknown): never => {
    hasLostAnswer ||= error === t.noAnswer;
    throw hasLostAnswer && error === TEXTS("problems")[".old"] ? t.probablyChanged : error;
  };

  const save = async (): Promise<void> => {
    const { grants } = await requestWithCookie<Grants>("GET", path);
    if (grants.length > 0 && !(await askWhatToKeep(grants, kept))) return;

    const keep = grants.map((grant) => grant.id).filter((id) => kept.has(id));
    const body = { old: old.value, new: next.value, keep };
    const ended = await requestWithCookie<Grants>("PUT", path, body, t.noAnswer).catch(explain);
    hasLostAnswer = false;
    const names = ended.grants.map((grant) => `${grant.name} (${t.kinds[grant.kind]})`);
    endedText.set(names.length > 0 ? t.ended(names.join(", ")) : "");
    form.reset();
    kept.clear();
    toast(t.changed);
    changed();
    refreshPeople(); // the user's account counts the targets that wait to be kept
  };

  const job = task();
  const fields = [user, old, next, revealButton(next), h("button", {}, common.save)];
  const outcome = h("p", { class: "ended", role: "status" }, endedText);
  const form: HTMLFormElement = h("form", { onsubmit: submitTo(job, save) }, ...fields, job.error, outcome);
  return form;
}

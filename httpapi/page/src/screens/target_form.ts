// The form that adds a target for reminders.

import type { Problem } from "../base/types.ts";
import { effect, h, signal, untrack } from "../base/view.ts";
import { newKey } from "../data/client.ts";
import { preferences } from "../data/preferences.ts";
import { problemText } from "../data/problems.ts";
import { renderKeyed } from "../ui/screen.ts";
import { choice, labelled, send, submitTo, task } from "./controls.ts";
import { setMessageLanguage } from "./message_language.ts";
import type { Target } from "./reminders.ts";

const text = TEXTS("reminders");

type Kind = keyof typeof text.kinds;

const input = (name: string, type = "text", value = "", placeholder = "") =>
  h("input", {
    name,
    type,
    value,
    placeholder,
    autocomplete: type === "password" ? "new-password" : "off",
    autocapitalize: "off",
    spellcheck: "false",
  });

function fieldsOf(kind: Kind): HTMLElement[] {
  const suggestion = kind === "ntfy" ? `https://ntfy.sh/todod-${newKey().slice(0, 16)}` : "";
  const address = labelled(
    text.address[kind],
    input("address", "text", suggestion, kind === "mail" ? "ann@example.org" : "https://"),
  );
  const help = h("small", {}, text.help[kind]);
  if (kind === "webhook") return [address, help];
  if (kind === "ntfy") return [address, help, labelled(text.token, input("token", "password"))];
  const security = choice("scheme", Object.entries({ smtps: "TLS (465)", smtp: "STARTTLS (587)" }), "smtps");
  return [
    address,
    help,
    h(
      "div",
      { class: "line" },
      labelled(text.server, input("server", "text", "", "smtp.example.org")),
      labelled(text.security, security),
    ),
    h(
      "div",
      { class: "line" },
      labelled(text.login, input("login")),
      labelled(text.password, input("password", "password")),
    ),
  ];
}

function targetOf(kind: Kind, form: HTMLFormElement): { kind: Kind; address: string; secret?: string } {
  const data = new FormData(form);
  const raw = (name: string) => String(data.get(name) ?? "");
  const value = (name: string) => raw(name).trim();
  const user =
    value("login") || raw("password")
      ? `${encodeURIComponent(value("login") || value("address"))}:${encodeURIComponent(raw("password"))}@`
      : "";
  const secret = kind === "mail" ? `${value("scheme")}://${user}${value("server")}` : value("token");
  return { kind, address: value("address"), secret: secret || undefined };
}

/** removeTarget deletes a target. It may be gone already. */
async function removeTarget(id: string): Promise<void> {
  await send("DELETE", `/v1/reminders/targets/${id}`).catch((error: Partial<Problem>) => {
    if (error?.status !== 404) throw error;
  });
}

/**
 * targetForm returns the form. It keeps its fields until the test arrives, and sending it again replaces the target that it has
 * made. onAdded is called with the ID of each stored target. A first target gets notices.
 */
export function targetForm(
  onAdded: (id: string) => Promise<unknown>,
  targets: () => Target[] | undefined,
): HTMLElement {
  const [kind, added, secret] = [signal<Kind>("ntfy"), signal(0), signal("")];
  const untestedId = signal("");
  const untested = (): Target | undefined => targets()?.find(({ id }) => id === untestedId());
  effect(() => {
    const target = untested();
    if (!target?.last_tried || target.last_error) return;
    untestedId.set("");
    added.set(untrack(added) + 1);
  });

  const job = task((error) =>
    (error as Problem | undefined)?.code === "invalid" ? text.invalid[kind()] : problemText(error),
  );
  const add = async () => {
    secret.set("");
    if (!preferences().language) await setMessageLanguage(LANGUAGE); // before the target, for its test message
    const replacedId = untestedId();
    const notices = targets()?.length === 0 || untested()?.notices;
    const target = { ...targetOf(kind(), form), ...(notices && { notices }) };
    const isSame = ({ id, kind, address }: Target): boolean =>
      id !== replacedId && kind === target.kind && address === target.address;
    if (targets()?.some(isSame)) throw text.sameAddress;

    const made = await send<{ id: string; secret?: string }>("POST", "/v1/reminders/targets", target);
    secret.set(made.secret ?? "");
    untestedId.set(made.id);
    try {
      if (replacedId) await removeTarget(replacedId);
    } finally {
      await onAdded(made.id);
    }
  };
  const fields = h("div", { class: "stack" });
  renderKeyed(
    fields,
    () => `${kind()} ${added()}`,
    () => fieldsOf(kind()),
  );
  const kinds = choice("kind", Object.entries(text.kinds), kind(), (value) => {
    kind.set(value as Kind);
    untestedId.set(""); // other fields mean another target
  });
  const key = h(
    "p",
    { class: "note", role: "status", hidden: () => !secret() },
    `${text.secret} `,
    h("code", {}, secret),
  );
  const form = h(
    "form",
    { class: "stack target", onsubmit: submitTo(job, add) },
    key,
    labelled(text.kind, kinds),
    fields,
    job.error,
  );
  form.append(h("button", { class: "button main" }, text.add));
  form.append(h("small", { class: "replaces", hidden: () => !untested() }, text.replaces));
  return form;
}

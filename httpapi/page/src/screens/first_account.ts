// What a cluster without accounts shows in place of people and passwords.

import { texts } from "../base/texts.ts";
import { h } from "../base/view.ts";
import { pending } from "../data/changes.ts";
import { copyable, isLocal } from "./copy.ts";
import { section } from "./settings.ts";

const t = texts(
  {
    title: "No accounts yet",
    open: "Everybody who can open this page can read and change all lists.",
    first: "The first account ends that. It is an admin, keeps all lists and can invite others.",
    create: "Create the first account",
    wait: "Your changes have to be stored first.",
    elsewhere: "Open this page on the machine that runs todod, or run this there:",
    command: "Command",
  },
  {
    title: "Noch keine Konten",
    open: "Alle, die diese Seite öffnen können, können alle Listen lesen und ändern.",
    first: "Das erste Konto beendet das. Es ist Admin, behält alle Listen und kann andere einladen.",
    create: "Erstes Konto anlegen",
    wait: "Zuerst müssen deine Änderungen gespeichert sein.",
    elsewhere: "Öffne diese Seite auf dem Rechner, auf dem todod läuft, oder führe dort das aus:",
    command: "Befehl",
  },
);

/** The form is a document of its own, because this page leaves for the sign-in page as soon as accounts exist. */
export function firstAccount(): HTMLElement {
  const waiting = (): boolean => pending().length > 0; // an account has another queue
  const create = (): void => location.assign("/first-account");
  const offer = isLocal(location.origin)
    ? [
        h("p", {}, h("button", { class: "button main", disabled: waiting, onclick: create }, t.create)),
        h("p", { class: "soft" }, () => (waiting() ? t.wait : "")),
      ]
    : [h("p", {}, t.elsewhere), h("p", {}, copyable(t.command, "todod user add NAME"))];
  return section(t.title, h("p", {}, t.open, " ", t.first), ...offer);
}

// Words the errors of the API in the user's language.

import { t } from "../base/messages.ts";
import type { Problem } from "../base/types.ts";

// The keys of both tables are a reason, a field after a dot, or a code.

/** English replaces only the node's sentences that are written for programmers. */
const en: Record<string, string> = {
  ".old": "The old password is wrong.",
  ".notes": "The notes are too long, or have control characters. Shorten them.",
  no_entry: "This to-do is not there any more.",
  no_parent: "The to-do above this subtask is not there any more.",
  precondition: "Somebody else changed this meanwhile. Try again.",
  version: "That works once all nodes are upgraded. Ask an admin.",
};

const de: Record<string, string> = {
  ".old": "Das alte Passwort ist falsch.",
  ".password": "Ein Passwort hat 8 bis 256 Zeichen.",
  ".name": "Dieser Name ist leer, zu lang oder hat unerlaubte Zeichen.",
  ".list": "Dieser Name ist leer, zu lang oder hat unerlaubte Zeichen.",
  ".title": "Ein Titel hat 1 bis 1000 Zeichen.",
  ".notes": "Die Notizen sind zu lang oder haben Steuerzeichen. Kürze sie.",
  ".tags": "Eine Aufgabe hat höchstens 32 Tags mit je 64 Zeichen.",
  ".filter": "Dieser Filter wurde nicht verstanden. Versuch „heute & #anruf“.",
  no_list: "Diese Liste gibt es nicht mehr.",
  no_entry: "Diese Aufgabe gibt es nicht mehr.",
  no_parent: "Die Aufgabe über dieser Teilaufgabe gibt es nicht mehr.",
  bad_assignee: "Zuständig kann nur sein, wer die Liste ändern darf.",
  bad_rotation: "Abwechseln kann sich nur, wer die Liste ändern darf.",
  no_repeat: "Zum Abwechseln braucht die Aufgabe eine Wiederholung.",
  not_last_completion: "Jemand hat die Aufgabe inzwischen wieder erledigt oder geöffnet.",
  changed_since: "Termin oder Zuständigkeit wurden danach geändert. Stell sie selbst ein.",
  completion_expired: "Das steht nicht mehr im Verlauf. Stell Termin und Zuständigkeit selbst ein.",
  no_next_date: "Die Aufgabe hat keinen nächsten Termin.",
  no_section: "Diesen Abschnitt gibt es nicht mehr.",
  sections_full: "Eine Liste hat höchstens 50 Abschnitte.",
  no_person: "Niemand sonst heißt so.",
  too_deep: "Mehr als fünf Ebenen gibt es nicht.",
  too_many: "Das sind zu viele Aufgaben auf einmal. Mach es in Teilen.",
  name_taken: "Eine andere Liste heißt oder hieß so. Wähl einen anderen Namen.",
  person_known: "Jemand anderes heißt schon so. Wähl einen anderen Namen.",
  last_admin: "Sonst ist niemand Admin. Mach zuerst jemand anderen zum Admin.",
  undo_conflict: "Das wurde inzwischen wieder geändert und bleibt so.",
  inconsistent: "Uhrzeit, Wiederholung und Erinnerung brauchen ein Datum.",
  over_quota: "Der Speicherplatz ist aufgebraucht. Lösch Aufgaben und leer den Papierkorb, oder frag einen Admin.",
  targets_full: "Du hast schon 16 Ziele. Entferne zuerst eines.",
  target_busy: "Dieses Ziel hatte in dieser Minute schon fünf Nachrichten. Versuch es in einer Minute noch einmal.",
  links_full: "Eine Liste hat höchstens 10 Links, und du höchstens 200. Widerruf zuerst einen.",
  feeds_full: "Du hast schon 10 Kalender-Abos. Widerruf zuerst eines.",
  tokens_full: "Du hast schon 100 Tokens. Beende zuerst eines.",
  invalid: "Eine Angabe ist ungültig. Prüf sie noch einmal.",
  signed_out: "Du bist nicht mehr angemeldet. Melde dich neu an.",
  forbidden: "Das darfst du nicht.",
  locked: "Zu viele falsche Passwörter. Versuch es später noch einmal.",
  not_found: "Das gibt es nicht mehr.",
  conflict: "Das passt nicht zum jetzigen Stand. Lade die Seite neu.",
  precondition: "Jemand hat das inzwischen geändert. Versuch es noch einmal.",
  gone: "Das ist zu lange her.",
  too_large: "Das ist zu groß. Mach es in Teilen.",
  storage: "Die Festplatten der Server sind voll. Frag einen Admin.",
  version: "Das geht erst, wenn alle Knoten aktualisiert sind. Frag einen Admin.",
};

/**
 * problemText returns a sentence for whatever a request threw or returned: a Problem, a sentence that is worded already, or a failure
 * of the network.
 */
export function problemText(error: unknown): string {
  if (typeof error === "string") return error;
  if (error instanceof Error) return t.offline(0);
  const { reason = "", field, code = "", detail = "" } = (error ?? {}) as Partial<Problem>;
  const table = LANGUAGE === "de" ? de : en;
  const known = table[reason] ?? table[`.${field}`] ?? table[code];
  if (known) return known;
  if (LANGUAGE === "de") return "Das hat gerade nicht geklappt. Versuch es später noch einmal.";
  const text = detail.replace(/^commands\[\d+\](: |\.)/, "") || "that did not work: try again later";
  return `${text[0].toUpperCase()}${text.slice(1)}.`;
}

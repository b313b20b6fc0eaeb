// The UI strings about waiting changes, ticks and rights.

const en = {
  readOnly: "You may only read this list.",
  nothingDone: "Nothing is done yet.",
  listDeleted: (owner: string): string => `${owner} has deleted this list.`,
  neverStored: (what: string): string => `Left out, because its to-do was not stored. ${what}`,
  postponed: (title: string): string => `${title}: only this time`,
  everyTime: "Every time",
  skip: "Skip this time",
  skipped: (title: string): string => `Skipped: ${title}`,
  takeBack: "Take back the last tick",
  doneToday: (title: string, by: string | undefined, day: string): string =>
    `${title} was done today${by ? ` by ${by}` : ""}. Complete it for ${day} too?`,
  repeatEnded: (what: string, turns: boolean): string => `No longer repeats${turns ? ", no more turns" : ""}: ${what}`,
  needsNode: (id: string): string =>
    `Only node ${id} can do this for this page, and it does not answer. Try again later.`,
  trashOffline: "The rest of the trash needs a connection.",
  homeScreen: "For reminders on an iPhone or iPad, tap Share, then Add to Home Screen, and open todod from there.",
};

const de: typeof en = {
  readOnly: "Du darfst diese Liste nur lesen.",
  nothingDone: "Noch ist nichts erledigt.",
  listDeleted: (owner) => `${owner} hat diese Liste gelöscht.`,
  neverStored: (what) => `Ausgelassen, weil die Aufgabe nicht gespeichert wurde. ${what}`,
  postponed: (title) => `${title}: nur dieses Mal`,
  everyTime: "Jedes Mal",
  skip: "Dieses Mal auslassen",
  skipped: (title) => `Ausgelassen: ${title}`,
  takeBack: "Letztes Abhaken zurücknehmen",
  doneToday: (title, by, day) => `${title} wurde heute${by ? ` von ${by}` : ""} erledigt. Auch für ${day} abhaken?`,
  repeatEnded: (what, turns) => `Ohne Wiederholung${turns ? " und Abwechseln" : ""}: ${what}`,
  needsNode: (id) =>
    `Das kann für diese Seite nur Knoten ${id}, und er antwortet nicht. Versuch es später noch einmal.`,
  trashOffline: "Der Rest des Papierkorbs braucht eine Verbindung.",
  homeScreen:
    "Für Erinnerungen auf iPhone oder iPad: Tipp auf Teilen, dann auf Zum Home-Bildschirm, und öffne todod dort.",
};

export const texts = LANGUAGE === "de" ? de : en;

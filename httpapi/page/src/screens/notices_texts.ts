// The texts for notices, the daily summary and snoozes.

import { texts } from "../base/texts.ts";

const en = {
  title: "Daily summary",
  also: "Notices and daily summary too",
  tickAbove: "Nothing is sent until you tick “Notices and daily summary too” for a place above.",
  summary: "Send me what is due each day",
  summaryAt: (zone: string) => `At (${zone})`,
  summaryHelp: "It leaves out muted lists and what is assigned to others. Nothing comes on an empty day.",
  nowhere: "Nothing is sent until you choose a place.",
  choosePlace: "Choose a place",
  saved: "Saved for all your devices",
  ofList: (list: string) => `Notices of ${list}`,
  when: "Tell me when somebody else",
  kinds: { assigned: "assigns a to-do to me, or makes it my turn", added: "adds a to-do", done: "completes a to-do" },
  collected: "Added and completed to-dos come together, up to a minute later.",
  muted: "You have muted this list, so you get no notices of it.",
  snoozed: "Snoozed",
  snoozedUntil: (when: string) => `Only you are reminded: ${when}`,
  endSnooze: "End",
  ended: "The snooze has ended",
};

const de: typeof en = {
  title: "Tagesübersicht",
  also: "Auch Mitteilungen und Tagesübersicht",
  tickAbove: "Es wird nichts gesendet, bis du oben bei einem Ziel „Auch Mitteilungen und Tagesübersicht“ ankreuzt.",
  summary: "Schick mir jeden Tag, was fällig ist",
  summaryAt: (zone) => `Um (${zone})`,
  summaryHelp: "Stumme Listen und Aufgaben anderer fehlen darin. An einem leeren Tag kommt nichts.",
  nowhere: "Es wird nichts gesendet, bis du ein Ziel wählst.",
  choosePlace: "Ziel wählen",
  saved: "Für alle deine Geräte gespeichert",
  ofList: (list) => `Mitteilungen zu ${list}`,
  when: "Sag mir, wenn jemand anderes",
  kinds: {
    assigned: "mir eine Aufgabe zuweist oder an mich weitergibt",
    added: "eine Aufgabe hinzufügt",
    done: "eine Aufgabe erledigt",
  },
  collected: "Neue und erledigte Aufgaben kommen gesammelt, bis zu eine Minute später.",
  muted: "Du hast diese Liste stummgeschaltet und bekommst deshalb keine Mitteilungen dazu.",
  snoozed: "Später erinnern",
  snoozedUntil: (when) => `Nur du wirst erinnert: ${when}`,
  endSnooze: "Beenden",
  ended: "Du wirst nicht noch einmal erinnert",
};

export const text = texts(en, de);

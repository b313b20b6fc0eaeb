// The screen on which the user chooses the language and the formats of dates for this device.

import { fullDay, timeText, today, weekdayName } from "../base/dates.ts";
import { chosen, sendLanguage } from "../base/locale.ts";
import { t } from "../base/messages.ts";
import { texts } from "../base/texts.ts";
import { h, type Signal } from "../base/view.ts";
import type { ScreenSpec } from "../ui/screen.ts";
import { settingsScreen } from "./settings.ts";
import "./language.css";

const words = texts(
  {
    title: "Language and dates",
    browser: "as the browser",
    language: "Language",
    order: "Order of a date",
    orders: ["day, month, year", "month, day, year", "year, month, day"],
    clock: "Clock",
    hours: "hours",
    week: "The week begins on",
    example: "This applies to this device. A date now looks like this:",
  },
  {
    title: "Sprache und Datum",
    browser: "wie der Browser",
    language: "Sprache",
    order: "Reihenfolge im Datum",
    orders: ["Tag, Monat, Jahr", "Monat, Tag, Jahr", "Jahr, Monat, Tag"],
    clock: "Uhrzeit",
    hours: "Stunden",
    week: "Die Woche beginnt am",
    example: "Das gilt für dieses Gerät. So sieht ein Datum jetzt aus:",
  },
);

export function screen(): ScreenSpec {
  const selects: [Signal<string>, HTMLSelectElement][] = [];
  const menu = (name: keyof typeof chosen, values: string[], text: (value: string, i: number) => string) => {
    const options = values.map((value, i) =>
      h("option", { value, selected: value === chosen[name]() }, text(value, i)),
    );
    const select = h("select", { name }, h("option", { value: "" }, words.browser), ...options);
    selects.push([chosen[name], select]);
    return h("label", {}, words[name], select);
  };
  const onsubmit = (event: Event): void => {
    event.preventDefault();
    for (const [setting, select] of selects) setting.set(select.value);
    sendLanguage();
    location.reload();
  };
  const form = h(
    "form",
    { onsubmit },
    menu("language", ["en", "de"], (_, i) => ["English", "Deutsch"][i]),
    menu("order", ["dmy", "mdy", "ymd"], (_, i) => words.orders[i]),
    menu("clock", ["12", "24"], (hours) => `${hours} ${words.hours}`),
    menu("week", ["1", "6", "7"], (day) => weekdayName(Number(day) - 1)),
    h("p", { class: "soft" }, `${words.example} ${fullDay(today())}, ${timeText("15:30")}`),
    h("button", { class: "main" }, t.save),
  );
  return settingsScreen("language", words.title, form);
}

// The screen on which the user chooses the language and the formats of dates for this device.

import { fullDay, timeText, today, weekdayName } from "../base/dates.ts";
import { chosen, sendLanguage } from "../base/locale.ts";
import { t } from "../base/messages.ts";
import { h, type Signal } from "../base/view.ts";
import type { ScreenSpec } from "../ui/screen.ts";
import { browserLanguage, messageLanguage, setMessageLanguage } from "./message_language.ts";
import { settingsScreen } from "./settings.ts";
import { reloadAnew } from "./updates.ts";
import "./language.css";

const words = TEXTS("language");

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
  const onsubmit = async (event: Event): Promise<void> => {
    event.preventDefault();
    for (const [setting, select] of selects) setting.set(select.value);
    sendLanguage();
    await setMessageLanguage(chosen.language() || browserLanguage());
    await reloadAnew();
  };
  const form = h(
    "form",
    { onsubmit },
    menu("language", Object.keys(LANGUAGES), (code) => LANGUAGES[code]),
    menu("order", ["dmy", "mdy", "ymd"], (_, i) => words.orders[i]),
    menu("clock", ["12", "24"], (hours) => `${hours} ${words.hours}`),
    menu("week", ["1", "6", "7"], (day) => weekdayName(Number(day) - 1)),
    h("p", { class: "soft" }, `${words.example} ${fullDay(today())}, ${timeText("15:30")}`),
    h("p", { class: "soft" }, () => words.messages(LANGUAGES[messageLanguage()] ?? messageLanguage())),
    h("button", { class: "main" }, t.save),
  );
  return settingsScreen("language", words.title, form);
}

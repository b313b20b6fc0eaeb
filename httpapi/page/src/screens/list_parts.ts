// The parts of the sheets that edit a list.

import { t } from "../base/messages.ts";
import { h, icon } from "../base/view.ts";
import "./list_parts.css";

/** action returns a row that does something at once. */
export const action = (symbol: string, text: string, onclick: () => void, kind = ""): HTMLElement =>
  h("button", { type: "button", class: `item ${kind}`, onclick }, icon(symbol), h("span", { class: "grow" }, text));

/** checkRow returns a row with a checkbox at its end. */
export const checkRow = (symbol: string, box: HTMLInputElement, text: string, help?: string): HTMLElement =>
  h(
    "label",
    { class: "item check" },
    icon(symbol),
    h("span", { class: "grow" }, text, help && h("small", {}, help)),
    box,
  );

/** foot returns the buttons that cancel and submit a form. */
export const foot = (submit: string, cancel: () => void): HTMLElement =>
  h(
    "div",
    { class: "list-foot" },
    h("button", { type: "button", class: "btn", onclick: cancel }, t.cancel),
    h("button", { class: "btn main grow" }, submit),
  );

// The buttons When and Tomorrow of the row under the mouse. All rows share one pair, so it costs a row nothing.

import "./row_buttons.css";
import { addDays, due, onDay, today } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { computed, h, icon, signal } from "../base/view.ts";
import { findEntry } from "../data/changes.ts";
import { route } from "../data/route.ts";
import { holdsValues, mayWrite } from "../data/store.ts";
import { setFields } from "../ui/actions.ts";
import { rowEntries } from "../ui/row.ts";
import { pickWhen } from "./when_picker.ts";

/** offerRowButtons moves the buttons to whichever row in an element the mouse is over. */
export function offerRowButtons(main: HTMLElement): void {
  const hovered = signal<Entry | undefined>(undefined);
  const movable = computed(() => {
    const shown = hovered();
    const e = shown && findEntry(shown.list, shown.id);
    return e && !e.done && mayWrite(e.list) && !holdsValues(e.list) && !e.ttl ? e : undefined;
  });
  const button = (symbol: string, label: string, fits: (e: Entry) => boolean, act: (e: Entry) => void): HTMLElement => {
    const hidden = (e = movable()): boolean => !e || !fits(e);
    const onclick = (event: MouseEvent): void => {
      const e = movable();
      if (e && !event.defaultPrevented) act(e);
    };
    const props = { name: symbol, tabindex: -1, "aria-label": label, title: label, hidden, onclick };
    return h("button", props, icon(symbol));
  };
  const openWhen = (e: Entry): void => {
    // The sheet gives the focus back to the row. While details are open, the keys stay with their to-do.
    if (!route().open) buttons.parentElement?.querySelector("input")?.focus({ preventScroll: true });
    pickWhen([e]);
  };
  const isDue = (e: Entry): boolean => due(e).day <= today(); // or it has no date
  const postpone = (e: Entry): void => setFields([e], onDay(e, addDays(today(), 1)));
  const buttons = h(
    "div",
    { class: "row-buttons", onmousedown: (event) => event.preventDefault() }, // they take no focus
    button("morrow", TEXTS("gestures").tomorrow, isDue, postpone),
    button("today", t.when, () => true, openWhen),
  );
  const follow = (event: PointerEvent): void => {
    const target = event.target as Element;
    const row = event.pointerType === "mouse" ? target.closest("li.row[data-key]") : null;
    if (row === buttons.parentElement) return;
    hovered.set(row ? rowEntries.get(row) : undefined);
    if (row) row.querySelector(".content")?.after(buttons);
    else buttons.remove();
  };
  main.addEventListener("pointerover", follow);
}

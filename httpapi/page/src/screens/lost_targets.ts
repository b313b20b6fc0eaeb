// The card on Today that says once that a restore has left the user without reminder targets.

import { t } from "../base/messages.ts";
import { h } from "../base/view.ts";
import { preferences, updatePreferences } from "../data/preferences.ts";
import { navigate } from "../data/route.ts";
import { todayCards } from "../ui/dock.ts";
import "./first_steps.css";

const text = TEXTS("lostTargets");

/** showLostTargets adds the card. Either button ends it on all of the user's devices. */
export function showLostTargets(): void {
  const close = (): void => void updatePreferences({ targets_lost: false });
  const add = (): void => {
    close();
    navigate("/settings/reminders");
  };
  todayCards.append(
    h(
      "div",
      { class: "welcome lost-targets", hidden: () => !preferences().targets_lost },
      h("p", { role: "status" }, text.restored),
      h(
        "div",
        {},
        h("button", { class: "btn main", onclick: add }, text.add),
        h("button", { class: "btn plain", onclick: close }, t.Close),
      ),
    ),
  );
}

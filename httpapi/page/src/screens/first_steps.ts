// A newcomer's first minute on a phone: installing, allowing reminders, and finding the shared lists.

import { t } from "../base/messages.ts";
import type { List } from "../base/types.ts";
import { each, effect, h, icon, type Signal, signal } from "../base/view.ts";
import { displayName } from "../data/names.ts";
import { todoLists } from "../data/preferences.ts";
import { route } from "../data/route.ts";
import { signedInAs } from "../data/session.ts";
import { todayCards } from "../ui/dock.ts";
import { toast } from "../ui/toast.ts";
import { allowHere } from "./allow_reminders.ts";
import { canInstall, installStep } from "./install_step.ts";
import { listRow } from "./lists.ts";
import "./first_steps.css";

const text = TEXTS("firstSteps");

const lastStep = isSecureContext ? 3 : 2; // as on the page of the invitation
const stepText = (step: number): string => text.step({ step: String(step), all: String(lastStep) });

function welcomeCard(hidden: () => boolean, finish: () => void): HTMLElement {
  const [obstacle, asking] = [signal(""), signal(false)];
  const allow = async (): Promise<void> => {
    asking.set(true);
    obstacle.set(await allowHere());
    asking.set(false);
    if (obstacle()) return;
    toast(t.remindersHere);
    finish();
  };
  return h(
    "div",
    { class: "welcome", hidden },
    h(
      "div",
      {},
      h("strong", { class: "grow" }, () => text.welcome(displayName(signedInAs()))),
      h("small", {}, stepText(lastStep)),
    ),
    h("p", { role: "status" }, () => obstacle() || text.canRemind),
    h(
      "div",
      {},
      h("button", { class: "btn main", disabled: asking, onclick: allow }, icon("bell"), () =>
        obstacle() ? t.retry : text.allow,
      ),
      h("button", { class: "btn plain", onclick: finish }, () => (obstacle() ? t.Close : text.notNow)),
    ),
  );
}

const maxShared = 10; // the tab Lists has the rest

function sharedLists(shown: () => boolean): HTMLElement {
  const shared = (): List[] => (shown() ? todoLists().filter((l) => l.owner && !l.archived) : []);
  const rows = h("ul", { class: "lists" });
  each(
    rows,
    () => shared().slice(0, maxShared),
    (l) => l.name,
    (l) => ({ node: listRow(l.name), update() {} }),
  );
  return h(
    "section",
    { class: "shared-with all-lists", hidden: () => shared().length === 0 },
    h("h2", {}, text.shared),
    rows,
  );
}

/** showFirstSteps shows the steps that are left, and removes each from them when it is done. They are words with spaces between. */
export function showFirstSteps(steps: Signal<string>): void {
  const has = (step: string): boolean => steps().includes(step);
  const finish = (step: string): void => steps.set(steps().replace(step, "").trim() || "none");
  if (has("install") && canInstall()) installStep(stepText(2));
  finish("install");
  effect(() => void (route().view === "list" && has("shared") && finish("shared")));
  todayCards.append(
    welcomeCard(
      () => !has("allow"),
      () => finish("allow"),
    ),
    sharedLists(() => has("shared")),
  );
}

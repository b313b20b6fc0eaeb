// The card with which the user keeps or removes their reminder targets after a change or a reset of their password.

import { each, effect, h, signal, untrack } from "../base/view.ts";
import { me, readPeople } from "../data/accounts.ts";
import { todayCards } from "../ui/dock.ts";
import { send, task } from "./controls.ts";
import { isPaused, nameOf, type Target, waitsToBeKept } from "./reminders.ts";
import { dayAndTime } from "./settings.ts";
import "./first_steps.css";

const text = TEXTS("reminders");

/** showUnconfirmedTargets adds the card to Today. */
export function showUnconfirmedTargets(): void {
  todayCards.append(targetsCard());
}

/** targetsCard returns the card. It shows until each target is kept or removed, on any device. */
export function targetsCard(): HTMLElement {
  const targets = signal<Target[]>([]);
  const job = task();
  let reads = 0;
  const load = async (): Promise<void> => {
    const read = ++reads;
    const all = await send<{ targets: Target[] }>("GET", "/v1/reminders");
    if (read === reads) targets.set(all.targets.filter(waitsToBeKept));
  };
  effect(() => void (me()?.unconfirmed_targets ? untrack(load).catch(() => {}) : targets.set([])));

  const row = (target: Target): HTMLElement => {
    const name = nameOf(target, targets());
    const button = (kind: string, label: string, method: string, suffix: string): HTMLElement => {
      const change = (): Promise<void> => send(method, `/v1/reminders/targets/${target.id}${suffix}`).then(readPeople);
      const props = {
        class: `btn ${kind}`,
        "aria-label": `${label}: ${name}`,
        onclick: () => job.run(change),
      };
      return h("button", props, label);
    };
    const buttons = [button("main", text.keep, "POST", "/keep"), button("plain", text.remove, "DELETE", "")];
    const added = h("small", {}, text.added(dayAndTime(target.since)));
    const paused = isPaused(target) && h("small", {}, text.changesPaused);
    return h("div", { class: "target" }, h("b", {}, name), added, paused, ...buttons);
  };
  const rows = h("div");
  each(
    rows,
    targets,
    (target) => target.id,
    (target) => ({ node: row(target), update() {} }),
  );
  const props = { class: "welcome unconfirmed-targets", hidden: () => targets().length === 0 };
  const why = (): string => (targets().some((target) => target.unconfirmed) ? text.afterReset : text.afterNewPassword);
  return h("div", props, h("p", { role: "status" }, why), rows, job.error);
}

// The controls for notices, the daily summary and snoozes.

import { reminderText, zone } from "../base/dates.ts";
import type { Preferences } from "../base/types.ts";
import { effect, h, type Row, scope } from "../base/view.ts";
import { get } from "../data/client.ts";
import { readDraft, writeDraft } from "../data/drafts.ts";
import { preferences } from "../data/preferences.ts";
import { problemText } from "../data/problems.ts";
import { onRefresh } from "../data/refresh.ts";
import { entryPath } from "../data/route.ts";
import { signedInAs } from "../data/session.ts";
import { type Snooze, snoozes } from "../data/snoozes.ts";
import { muted, offerNotifications, readReminders } from "../ui/reminders.ts";
import { listTitle } from "../ui/row.ts";
import { sheet } from "../ui/sheet.ts";
import { toast } from "../ui/toast.ts";
import { hideWhen, labelled, send } from "./controls.ts";
import { eachRemovable } from "./removable_rows.ts";
import { section } from "./settings.ts";
import "./notices.css";

const text = TEXTS("notices");

declare module "../base/types.ts" {
  interface Preferences {
    summary_at?: string;
  }
}

interface Target {
  off?: string;
  notices?: boolean;
  changes?: { all?: boolean; lists?: string[] };
}

const hour = 3_600_000; // ms
const fresh = "linearizable"; // these settings have no rev to wait for
const listRoute = (list: string): string => `/v1/lists/${encodeURIComponent(list)}`;
const complain = (error: unknown): void => toast(problemText(error));

/** snoozedText confirms a snooze. Without accounts it rings for everybody. */
export const snoozedText = (until: string): string =>
  (signedInAs() ? text.snoozedUntil : text.snoozedForAll)(reminderText(until));

/** snooze reminds the user of a to-do in an hour, or with on = false ends that. */
export async function snooze({ list, id, title }: Omit<Snooze, "until">, on: boolean): Promise<void> {
  const until = new Date(Math.floor(Date.now() / 1000) * 1000 + hour).toISOString();
  if (on) offerNotifications();
  try {
    await send(on ? "PUT" : "DELETE", `${listRoute(list)}/entries/${id}/snooze`, on ? { until } : undefined);
    await readReminders(fresh);
    toast(on ? snoozedText(until) : text.ended(title));
  } catch (error) {
    complain(error);
  }
}

let saving: Promise<unknown> = Promise.resolve();

/** save runs writes one after the other, so that the last click counts. If one fails, it says why and calls revert. */
function save(write: () => Promise<unknown>, revert: () => void, fail: (error: unknown) => void = complain): void {
  saving = saving.then(write).catch((error: unknown) => {
    revert();
    fail(error);
  });
}

/** targetBox returns a checkbox that sends notices and the daily summary, or all changes, to a target. */
export function targetBox(
  what: "notices" | "changes",
  id: string,
  name: () => string,
  reread: () => Promise<unknown>,
): Row<Target> {
  let writes = 0; // while there are some, a read may be older than the box
  const onchange = () => {
    const on = box.checked;
    const body = on && what === "changes" ? { lists: [] } : undefined;
    const write = () => send(on ? "PUT" : "DELETE", `/v1/reminders/targets/${id}/${what}`, body).then(reread);
    writes++;
    save(
      () => write().finally(() => writes--),
      () => (box.checked = !on),
    );
  };
  const box = h("input", { type: "checkbox", name: what, onchange });
  const label = h("span", { dir: "auto" });
  const update = (target: Target) => {
    if (writes === 0) box.checked = !!target[what];
    label.textContent = what === "notices" ? text.also : changesLabel(target);
    box.setAttribute("aria-label", `${label.textContent}: ${name()}`);
  };
  update({});
  return { node: h("label", { class: "check notices" }, box, label), update };
}

/** changesLabel names the lists, if somebody chose them with the command line or the API. */
function changesLabel({ changes }: Target): string {
  if (!changes || changes.all) return text.changes;
  return changes.lists ? text.changesOf(changes.lists.map(listTitle).join(", ")) : text.changesOfNone;
}

function summaryChoice(): HTMLElement {
  const stored = () => preferences().summary_at ?? "";
  const draftKey = "summary time";
  const typed = (): string | undefined =>
    readDraft(draftKey)?.base === stored() ? readDraft(draftKey)?.text : undefined;
  const show = () => {
    on.checked = stored() !== "";
    at.value = typed() || stored() || at.value || "07:00";
  };
  const change = () => {
    writeDraft(draftKey);
    if (!at.value) return show();
    const body = { summary_at: on.checked ? at.value : "", ...(!preferences().tz && { first_tz: zone }) };
    const write = async () => {
      preferences.set(await send<Preferences>("PATCH", "/v1/preferences", body));
      toast(text.saved);
    };
    if (body.summary_at !== stored()) save(write, show);
  };
  const on = h("input", { type: "checkbox", name: "summary", onchange: change });
  // The field reports a change after each digit, and a passing value such as 01:00 could use up today's summary.
  const at = h("input", {
    type: "time",
    name: "summary_at",
    oninput: () => writeDraft(draftKey, { text: at.value, base: stored() }),
    onblur: change,
    onkeydown: (event) => event.key === "Enter" && change(),
  });
  effect(show);
  if (typed()) change(); // the page was closed before the field was left
  const time = h(
    "div",
    { class: "summary-time", hidden: () => !stored() },
    labelled(text.summaryAt(preferences().tz ?? zone), at),
  );
  return h("div", {}, h("label", { class: "check" }, on, text.summary), time, h("small", {}, text.summaryHelp));
}

const reachable = (targets: Target[]): boolean => targets.some((target) => target.notices && !target.off);

/** summarySection returns the part of the reminders screen that sets the daily summary. */
export function summarySection(targets: () => Target[] | undefined): HTMLElement {
  const arrives = () => !preferences().summary_at || !targets() || reachable(targets() ?? []);
  return section(text.title, summaryChoice(), h("p", { class: "note", hidden: arrives }, text.tickAbove));
}

/** snoozeSection returns the list of the user's snoozes. It is hidden while there are none. */
export function snoozeSection(): HTMLElement {
  const rows = h("ul", { class: "snoozes" });
  const shown = eachRemovable(
    rows,
    snoozes,
    (s) => JSON.stringify(s),
    (s) => {
      const about = h("small", {}, `${reminderText(s.until)} · ${listTitle(s.list)}`);
      const what = h(
        "div",
        {},
        h("a", { class: "link", href: entryPath(s.list, s.id), "data-entry": "true", dir: "auto" }, s.title),
        about,
      );
      return {
        node: h(
          "li",
          {},
          what,
          h(
            "button",
            { class: "link", "aria-label": `${text.endSnooze}: ${s.title}`, onclick: () => void snooze(s, false) },
            text.endSnooze,
          ),
        ),
        update() {},
      };
    },
  );
  const box = section(text.snoozed, rows);
  hideWhen(box, () => shown().length === 0);
  void readReminders().catch(() => {}); // the screen reports that itself
  return box;
}

/** notifyDialog opens the dialog that chooses the user's notices of a list. */
export async function notifyDialog(list: string): Promise<void> {
  const path = `${listRoute(list)}/notify`;
  const read = await Promise.all([get<{ on: string[] }>(path, { consistency: fresh }), readReminders(fresh)]).catch(
    complain,
  );
  if (!read) return;
  const [{ on }, { targets }] = read;
  const error = h("p", { class: "late", role: "alert" }); // a toast would lie behind the dialog
  const boxes = Object.keys(text.kinds).map((kind) => {
    const onchange = () => {
      const checked = box.checked;
      error.textContent = "";
      const write = async (): Promise<void> => {
        const latest = await get<{ on: string[] }>(path, { consistency: fresh }); // another device may have changed the others
        const others = latest.on.filter((other) => other !== kind);
        await send("PUT", path, { on: checked ? [...others, kind] : others });
      };
      const fail = (why: unknown) => (error.textContent = problemText(why));
      save(write, () => (box.checked = !checked), fail);
      reread().catch(() => {});
    };
    const box: HTMLInputElement = h("input", { type: "checkbox", name: kind, checked: on.includes(kind), onchange });
    return box;
  });
  const title = text.ofList(listTitle(list));
  const closeAll = () => {
    for (const open of document.querySelectorAll("dialog")) open.close();
  };
  const settings = h("a", { class: "link", href: "/settings/reminders", onclick: closeAll }, text.choosePlace);
  const body = h(
    "div",
    { class: "settings controls" },
    h(
      "fieldset",
      { class: "notices" },
      h("legend", {}, text.when),
      ...Object.values(text.kinds).map((label, i) => h("label", { class: "check" }, boxes[i], label)),
    ),
    h("small", {}, text.collected),
    muted().has(list) && h("p", { class: "note" }, text.muted),
    !reachable(targets as Target[]) && h("p", { class: "note" }, text.nowhere, " ", settings),
    error,
  );
  const reread = async (): Promise<void> => {
    const before = saving;
    await before;
    const latest = await get<{ on: string[] }>(path, { consistency: fresh });
    if (saving !== before) return; // the user has changed a box meanwhile
    for (const box of boxes) box.checked = latest.on.includes(box.name);
  };
  const [, dispose] = scope(() => onRefresh(() => reread().catch(() => {})));
  sheet({ title, class: "form", list }, body).addEventListener("close", dispose);
}

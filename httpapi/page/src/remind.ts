// Reminders: the open page shows them itself, and Web Push shows them when it is closed.

import { signal } from "./view.ts";
import { ask, get } from "./nodes.ts";
import { entryPath } from "./route.ts";
import { titleOf } from "./row.ts";
import { say } from "./say.ts";
import { storedEntry } from "./store.ts";
import { t } from "./words.ts";
import type { Item } from "./types.ts";

interface Reminders {
  targets: { address: string; off?: string }[];
  muted: string[];
  push_key?: string;
}

/** The lists whose reminders this person does not want. */
export const muted = signal<ReadonlySet<string>>(new Set());
/** Whether reminders reach this browser while the page is closed. */
export const pushes = signal(false);

const holdsLock = signal(false);
let lock: Promise<unknown> | undefined;

/** ringsHere reports whether this tab must follow changes while it is hidden. Without Web Push, one tab of the browser does. */
export const ringsHere = () => holdsLock() && !pushes();

const worker = () => navigator.serviceWorker?.ready;
// Unlike ready, getRegistration also answers when the browser has refused the service worker.
const subscription = async () => (await navigator.serviceWorker?.getRegistration())?.pushManager?.getSubscription();

let reads = 0;

async function read(): Promise<Reminders> {
  const mine = ++reads;
  const now: Reminders = await get("/v1/reminders", {});
  if (mine === reads) muted.set(new Set(now.muted)); // else a newer answer comes, or was here before this one
  if (globalThis.Notification?.permission === "granted") lock ??= navigator.locks.request("reminders", () => new Promise(() => holdsLock.set(true)));
  const own = await subscription();
  pushes.set(now.targets.some((target) => target.address === own?.endpoint && !target.off));
  return now;
}

/** beginReminders reads what is muted. */
export const beginReminders = read;

let rereading: Promise<unknown> | undefined;

/** rang shows a reminder, unless Web Push does or nobody wants it. */
export async function rang({ list, id, entry, reminder }: Item): Promise<void> {
  await (rereading ??= read().catch(() => {}).finally(() => (rereading = undefined))); // another device may have muted the list
  if (!entry || !reminder || muted().has(list) || pushes() || (storedEntry(list, entry.id) ?? entry).done) return;
  if (globalThis.Notification?.permission !== "granted") return say(t.reminderOf(entry.title));
  const body = [entry.time, titleOf(list)].filter(Boolean).join(", ");
  await (await worker())?.showNotification(entry.title, { body, icon: "/icon.svg", tag: `${list}/${id}/${reminder.at}`, data: entryPath(list, entry.id) });
}

/** allowReminders asks the person, and lets this browser get reminders while the page is closed. A click must have led here. */
export async function allowReminders(): Promise<void> {
  if ((await globalThis.Notification?.requestPermission()) !== "granted") return say(t.remindersBlocked);
  try {
    const { push_key: key } = await read();
    if (pushes() || !key) return;
    const made = await (await worker())!.pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
    const { keys } = made.toJSON();
    const answer = await ask("POST", "/v1/reminders/targets", { body: { kind: "push", address: made.endpoint, secret: `${keys!.p256dh} ${keys!.auth}` } });
    pushes.set(answer.status === 200);
  } catch {
    /* there is no push service: the open page still shows reminders */
  }
  say(pushes() ? t.remindersHere : t.remindersOpen);
}

/** remindersWanted asks for permission once, when somebody sets a reminder. */
export const remindersWanted = () => globalThis.Notification?.permission === "default" && void allowReminders();

/** mute turns the reminders of a list off for this person, or on again. */
export async function mute(list: string, off: boolean): Promise<void> {
  const { status } = await ask(off ? "PUT" : "DELETE", `/v1/lists/${encodeURIComponent(list)}/mute`);
  if (status !== 204) return say(t.failed);
  await read();
  say(off ? t.isMuted(titleOf(list)) : t.isUnmuted(titleOf(list)));
}

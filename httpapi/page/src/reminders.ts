// Reminders: the open page shows them itself, and Web Push shows them when it is closed.

import { signal } from "./view.ts";
import { get, request } from "./client.ts";
import { entryPath } from "./route.ts";
import { listTitle } from "./row.ts";
import { toast } from "./toast.ts";
import { storedEntry } from "./store.ts";
import { t } from "./messages.ts";
import type { Item } from "./types.ts";

interface Reminders {
  targets: { address: string; off?: string }[];
  muted: string[];
  push_key?: string;
}

/** The lists whose reminders the user has muted. */
export const muted = signal<ReadonlySet<string>>(new Set());
/** Whether reminders reach this browser while the page is closed. */
export const pushEnabled = signal(false);

const holdsLock = signal(false);
let lock: Promise<unknown> | undefined;

/** remindsInBackground reports whether this tab must keep its stream while hidden. Without Web Push, one tab per browser does. */
export const remindsInBackground = () => holdsLock() && !pushEnabled();

const worker = () => navigator.serviceWorker?.ready;
// Unlike ready, getRegistration also answers when the browser has refused the service worker.
const subscription = async () => (await navigator.serviceWorker?.getRegistration())?.pushManager?.getSubscription();

let reads = 0;

/** readReminders loads the muted lists and checks whether this browser gets Web Push. */
export async function readReminders(): Promise<Reminders> {
  const readNumber = ++reads;
  const settings: Reminders = await get("/v1/reminders", {});
  if (readNumber === reads) muted.set(new Set(settings.muted)); // only the latest read counts
  if (globalThis.Notification?.permission === "granted") lock ??= navigator.locks.request("reminders", () => new Promise(() => holdsLock.set(true)));
  const own = await subscription();
  pushEnabled.set(settings.targets.some((target) => target.address === own?.endpoint && !target.off));
  return settings;
}

let rereading: Promise<unknown> | undefined;

/** showReminder shows a reminder, unless Web Push delivers it, its list is muted or its to-do is done. */
export async function showReminder({ list, id, entry, reminder }: Item): Promise<void> {
  await (rereading ??= readReminders().catch(() => {}).finally(() => (rereading = undefined))); // another device may have muted the list
  if (!entry || !reminder || muted().has(list) || pushEnabled() || (storedEntry(list, entry.id) ?? entry).done) return;
  if (globalThis.Notification?.permission !== "granted") return toast(t.reminderOf(entry.title));
  const body = [entry.time, listTitle(list)].filter(Boolean).join(", ");
  await (await worker())?.showNotification(entry.title, { body, icon: "/icon.svg", tag: `${list}/${id}/${reminder.at}`, data: entryPath(list, entry.id) });
}

/** allowReminders asks for notification permission and subscribes to Web Push. It must be called from a user gesture. */
export async function allowReminders(): Promise<void> {
  if ((await globalThis.Notification?.requestPermission()) !== "granted") return toast(t.remindersBlocked);
  try {
    const { push_key: key } = await readReminders();
    if (pushEnabled() || !key) return;
    const created = await (await worker())!.pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
    const { keys } = created.toJSON();
    const reply = await request("POST", "/v1/reminders/targets", { body: { kind: "push", address: created.endpoint, secret: `${keys!.p256dh} ${keys!.auth}` } });
    pushEnabled.set(reply.status === 200);
  } catch {
    /* there is no push service: the open page still shows reminders */
  }
  toast(pushEnabled() ? t.remindersHere : t.remindersOpen);
}

/** offerNotifications asks for notification permission, unless the user has already answered. */
export const offerNotifications = () => globalThis.Notification?.permission === "default" && void allowReminders();

/** mute turns the user's reminders for a list off or on. */
export async function mute(list: string, off: boolean): Promise<void> {
  const { status } = await request(off ? "PUT" : "DELETE", `/v1/lists/${encodeURIComponent(list)}/mute`);
  if (status !== 204) return toast(t.failed);
  await readReminders();
  toast(off ? t.isMuted(listTitle(list)) : t.isUnmuted(listTitle(list)));
}

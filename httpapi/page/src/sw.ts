// The service worker. It serves a cached page without data when the node is down, and shows Web Push messages. It never caches the API.

interface WorkerEvent extends Event {
  waitUntil(work: Promise<unknown>): void;
  respondWith(reply: Promise<Response>): void;
  request: Request;
}

const shell = "/shell";
const timeout = 3000; // ms for the node to answer

const keptScreens = 3; // versions of screens.js; tabs that were opened before an upgrade need theirs

/** cacheShell caches the page, and the script that it loads on demand. */
async function cacheShell(): Promise<void> {
  const cache = await caches.open("page");
  await cache.add(new Request(shell, { cache: "no-store" })); // add rejects error responses
  const path = /\/screens\.js\?v=\w+/.exec(await (await cache.match(shell))!.text())?.[0];
  const screens = await caches.open("screens");
  if (!path || (await screens.match(path))) return;
  await screens.add(path).catch(() => {}); // a node of another release may answer; the next visit tries again
  for (const old of (await screens.keys()).slice(0, -keptScreens)) await screens.delete(old);
}

addEventListener("install", (event) => (event as WorkerEvent).waitUntil(cacheShell()));

addEventListener("fetch", (event) => {
  const { request } = event as WorkerEvent;
  if (request.mode !== "navigate" || /^\/(docs|v1)/.test(new URL(request.url).pathname)) return;
  const open = async () => {
    try {
      const reply = await fetch(request, { signal: AbortSignal.timeout(timeout) });
      if (reply.status >= 502) return (await caches.match(shell)) ?? reply; // from a proxy whose node is down
      (event as WorkerEvent).waitUntil(cacheShell().catch(() => {})); // keep the cached page up to date
      return reply;
    } catch {
      return (await caches.match(shell)) ?? Response.error();
    }
  };
  (event as WorkerEvent).respondWith(open());
});

interface Reminder {
  list: string;
  id: number;
  title: string;
  date?: string;
  time?: string;
  at: string;
}

interface PushEvent extends WorkerEvent {
  data: { json(): { data: { reminders: Reminder[]; more?: number; alert?: { title: string; text: string } } } };
}

interface NotificationEvent extends WorkerEvent {
  notification: Notification;
}

interface Tab {
  url: string;
  focus(): Promise<unknown>;
  postMessage(message: object): void;
}

const { registration, clients } = globalThis as unknown as {
  registration: ServiceWorkerRegistration;
  clients: { matchAll(options: object): Promise<Tab[]>; openWindow(path: string): Promise<unknown> };
};
const german = navigator.language.startsWith("de");
const maxNotifications = 5; // per message; more reminders are shown as one summary

const day = (date: string) => new Date(date + "T12:00").toLocaleDateString(undefined, { weekday: "short", day: "numeric", month: "short" });
const show = (title: string, body: string, tag: string, path: string) => registration.showNotification(title, { body, tag, icon: "/icon.svg", data: path });

/** Each message must show something, or the browser stops delivering them. */
addEventListener("push", (event) => {
  const { reminders, more = 0, alert } = (event as PushEvent).data.json().data;
  if (alert) return (event as PushEvent).waitUntil(show(alert.title, alert.text, "alert/" + alert.title, "/"));
  const count = reminders.length + more;
  const all = !count
    ? [show("todod", german ? "Dieses Gerät erinnert jetzt an deine Aufgaben." : "This device now reminds you of your to-dos.", "first", "/")]
    : count > maxNotifications || more
      ? [show(german ? `${count} Erinnerungen` : `${count} reminders`, reminders.map((r) => r.title).join(", "), "many/" + reminders[0].at, "/")]
      : reminders.map((r) => show(r.title, [r.date && day(r.date), r.time, r.list].filter(Boolean).join(", "), `${r.list}/${r.id}/${Date.parse(r.at)}`, `/list/${encodeURIComponent(r.list)}/${r.id}`));
  (event as PushEvent).waitUntil(Promise.all(all));
});

/** The push service has replaced or ended the subscription. The session's cookie registers a new one. */
addEventListener("pushsubscriptionchange", (event) => {
  const renew = async () => {
    const { push_key: key } = await (await fetch("/v1/reminders")).json();
    if (!key) return; // signed out
    const { endpoint, keys } = (await registration.pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key })).toJSON();
    const body = JSON.stringify({ kind: "push", address: endpoint, secret: `${keys!.p256dh} ${keys!.auth}` });
    await fetch("/v1/reminders/targets", { method: "POST", headers: { "Content-Type": "application/json" }, body });
  };
  (event as WorkerEvent).waitUntil(renew());
});

/** A click opens the to-do, in a tab of the page if there is one. */
addEventListener("notificationclick", (event) => {
  const { notification } = event as NotificationEvent;
  notification.close();
  const open = async () => {
    const tabs = await clients.matchAll({ type: "window", includeUncontrolled: true });
    const tab = tabs.find((t) => !/^\/(docs|signin|welcome)\b/.test(new URL(t.url).pathname)); // these are other pages
    if (!tab) return clients.openWindow(notification.data);
    tab.postMessage({ open: notification.data });
    return tab.focus();
  };
  (event as NotificationEvent).waitUntil(open());
});

export {};

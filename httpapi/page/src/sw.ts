// The service worker opens the page when its node does not answer. It keeps the page without rows, and nothing of the API.

interface Work extends Event {
  waitUntil(work: Promise<unknown>): void;
  respondWith(answer: Promise<Response>): void;
  request: Request;
}

const shell = "/shell";
const patience = 3000; // ms for the node to answer

const keep = async () => (await caches.open("page")).add(new Request(shell, { cache: "no-store" })); // never an error page

addEventListener("install", (event) => (event as Work).waitUntil(keep()));

addEventListener("fetch", (event) => {
  const { request } = event as Work;
  if (request.mode !== "navigate" || /^\/(docs|v1)/.test(new URL(request.url).pathname)) return;
  const open = async () => {
    try {
      const answer = await fetch(request, { signal: AbortSignal.timeout(patience) });
      if (answer.status >= 502) return (await caches.match(shell)) ?? answer; // from a proxy whose node is down
      (event as Work).waitUntil(keep().catch(() => {})); // the next start without a connection has the newest page
      return answer;
    } catch {
      return (await caches.match(shell)) ?? Response.error();
    }
  };
  (event as Work).respondWith(open());
});

interface Reminder {
  list: string;
  id: number;
  title: string;
  date?: string;
  time?: string;
  at: string;
}

interface Pushed extends Work {
  data: { json(): { data: { reminders: Reminder[]; more?: number } } };
}

interface Clicked extends Work {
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
const few = 5; // notifications of one message

const day = (date: string) => new Date(date + "T12:00").toLocaleDateString(undefined, { weekday: "short", day: "numeric", month: "short" });
const show = (title: string, body: string, tag: string, path: string) => registration.showNotification(title, { body, tag, icon: "/icon.svg", data: path });

/** Each message must show something, or the browser stops delivering them. */
addEventListener("push", (event) => {
  const { reminders, more = 0 } = (event as Pushed).data.json().data;
  const count = reminders.length + more;
  const all = !count
    ? [show("todod", german ? "Dieses Gerät erinnert jetzt an deine Aufgaben." : "This device now reminds you of your to-dos.", "first", "/")]
    : count > few
      ? [show(german ? `${count} Erinnerungen` : `${count} reminders`, reminders.map((r) => r.title).join(", "), "many/" + reminders[0].at, "/")]
      : reminders.map((r) => show(r.title, [r.date && day(r.date), r.time, r.list].filter(Boolean).join(", "), `${r.list}/${r.id}/${r.at}`, `/list/${encodeURIComponent(r.list)}/${r.id}`));
  (event as Pushed).waitUntil(Promise.all(all));
});

/** A click opens the to-do, in a tab of the page if there is one. */
addEventListener("notificationclick", (event) => {
  const { notification } = event as Clicked;
  notification.close();
  const open = async () => {
    const tabs = await clients.matchAll({ type: "window", includeUncontrolled: true });
    const tab = tabs.find((t) => !/^\/(docs|signin|welcome)\b/.test(new URL(t.url).pathname)); // these are other pages
    if (!tab) return clients.openWindow(notification.data);
    tab.postMessage({ open: notification.data });
    return tab.focus();
  };
  (event as Clicked).waitUntil(open());
});

export {};

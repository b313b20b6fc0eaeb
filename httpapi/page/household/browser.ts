// What the page's data layer needs of a browser, for Node.js. The test controls its clock and its connection. Import this first.

import { once, setMaxListeners } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";

const { ORIGIN: origin, COOKIE: cookie, DATABASE: file } = process.env;

/** The state that the test sets. The clock stands still between two steps. */
export const machine = { now: Number(process.env.NOW), online: process.env.ONLINE === "true", hangs: process.env.HANGS === "true", losesReply: false, onRequest() {} };

setMaxListeners(0);
const events = new EventTarget();
const createElement = () => ({ getAttribute() {}, setAttribute() {}, append() {} }); // some modules make an element when they load
const document = Object.assign(new EventTarget(), { hidden: false, documentElement: { classList: { toggle() {} } }, querySelectorAll: () => [], createElement });
let connection = new AbortController();

class StandingDate extends Date {
  constructor(...args: []) {
    super(...((args.length ? args : [machine.now]) as []));
  }
  static now = () => machine.now;
}

const realFetch = fetch;

/** silentWhileHanging passes a stream on until the link hangs. */
const silentWhileHanging = () => new TransformStream({ transform: (chunk, out) => void (machine.hangs || out.enqueue(chunk)) });

let hasProxyAnswered = false;

/** request is fetch with the session cookie. It can lose the reply to a write that the node has applied. A proxy's 404 comes before that. */
async function request(path: string, init: RequestInit = {}): Promise<Response> {
  machine.onRequest();
  if (machine.hangs) await Promise.race([once(events, "reset"), ...(init.signal ? [once(init.signal, "abort")] : [])]).then(() => Promise.reject(new TypeError("no reply")));
  if (!machine.online) throw new TypeError("offline");
  const headers: Record<string, string> = { ...init.headers, ...(init.credentials !== "omit" && { Cookie: cookie }) };
  const isQueued = "Idempotency-Key" in headers;
  if (isQueued && machine.losesReply && !hasProxyAnswered) {
    hasProxyAnswered = true;
    return new Response("404 page not found", { status: 404 });
  }
  const stop = new AbortController();
  for (const signal of [connection.signal, init.signal]) signal?.addEventListener("abort", () => stop.abort(), { signal: stop.signal });
  const reply = await realFetch(new URL(path, origin), { ...init, headers, signal: stop.signal });
  if (path.endsWith("/v1/events") && reply.ok) return new Response(reply.body.pipeThrough(silentWhileHanging()), reply);
  if (!(isQueued && reply.ok && machine.losesReply)) return reply;
  machine.losesReply = false;
  hasProxyAnswered = false;
  throw new TypeError("the reply was lost");
}

/** The database is a file, so that it outlasts a reload. */
export const stores: Record<string, Record<string, unknown>> = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : { changes: {}, picture: {}, outbox: {}, opened: {}, uses: {} };

export const saveDatabase = () => writeFileSync(file, JSON.stringify(stores));

/** done returns a request or a transaction of IndexedDB that calls a handler soon. */
function done<T extends object>(handler: string, it: T): T {
  setImmediate(() => it[handler]());
  return it;
}

const objectStore = (name: string) => ({
  put: (value: unknown, key: string) => ((stores[name][key] = structuredClone(value)), { result: key }),
  delete: (key: string) => ({ result: void delete stores[name][key] }),
  get: (key: string) => ({ result: structuredClone(stores[name][key]) }),
  count: (key: string) => ({ result: Number(key in stores[name]) }),
  getAll: () => ({ result: structuredClone(Object.values(stores[name])) }),
});

let connections: { isClosed: boolean; onclose?(): void }[] = [];

function openDatabase() {
  const db = {
    isClosed: false,
    close() {},
    transaction() {
      if (db.isClosed) throw new DOMException("The database connection is closing.", "InvalidStateError");
      return done("oncomplete", { objectStore, commit() {} });
    },
  };
  connections.push(db);
  return done("onsuccess", { result: db });
}

/** closeDatabase ends the page's connections to IndexedDB, as Safari does to an app in the background. */
export function closeDatabase(): void {
  const open = connections;
  connections = [];
  for (const db of open) db.isClosed = true;
  for (const db of open) db.onclose?.();
}

Object.defineProperty(globalThis, "navigator", { value: { language: "en-GB", get onLine() { return machine.online || machine.hangs; } } });
Object.assign(globalThis, {
  ResizeObserver: class {}, // a module makes one when it loads
  Date: StandingDate,
  fetch: request,
  window: globalThis,
  document,
  location: new URL(origin),
  history: {},
  getComputedStyle: () => ({}),
  matchMedia: () => new EventTarget(),
  indexedDB: { open: openDatabase },
  addEventListener: events.addEventListener.bind(events),
  removeEventListener: events.removeEventListener.bind(events),
  reportError(error: unknown) {
    console.error(error);
    process.exit(1);
  },
});

Map.groupBy ??= (items, keyOf) => { // Node.js has it since version 21
  const groups = new Map();
  for (const item of items) {
    const key = keyOf(item, 0);
    groups.set(key, [...(groups.get(key) ?? []), item]);
  }
  return groups;
};

/** wake gives the machine a new time, zone and connection, as when its user takes it out of a pocket. */
export function wake(now: number, zone: string, online: boolean, hangs: boolean): void {
  const returns = online && !navigator.onLine;
  Object.assign(machine, { now, online, hangs });
  process.env.TZ = zone;
  if (!hangs) events.dispatchEvent(new Event("reset"));
  if (!navigator.onLine) connection.abort();
  if (connection.signal.aborted && online) connection = new AbortController();
  document.dispatchEvent(new Event("visibilitychange"));
  if (returns) events.dispatchEvent(new Event("online"));
}

// Requests to the cluster. Any node answers any request, so a page whose node is down continues at the next one.

import { signal } from "./view.ts";
import type { Problem } from "./types.ts";

const hedge = 500; // after so many ms without an answer the next node is asked too
const most = 6000; // ms for one try
const pauses = { first: 50, last: 5000 }; // ms between two rounds over all nodes

interface Ask {
  body?: unknown;
  key?: string; // makes it safe to send a write to several nodes
  reads?: boolean; // a POST that changes nothing, and is as safe
  headers?: Record<string, string>;
  signal?: AbortSignal;
  patience?: number; // ms until it fails; forever without
}

export interface Answer {
  status: number;
  body: unknown;
  header(name: string): string;
}

/** Unreachable says that no node answered in time. */
export class Unreachable extends Error {}

const renewEvery = 300_000; // ms; a page token lasts 15 minutes
let token = ""; // a page token, with which any node knows who asks; "" without accounts
let renewing: Promise<boolean> | undefined;

const nodes = [location.origin];
const names = new Map<string, string>();
let newest = 0; // the highest rev seen: a node that lags waits until it has that, too

/** The node that answers now. */
export const node = signal(location.origin);
/** Why changes wait: no node answers, or the nodes that do have no majority. */
export const trouble = signal<"" | "offline" | "minority">("");
/** Another node at which the person can sign in, while the page's own node is down and the page has no valid token. */
export const signInAt = signal("");
/** When this page moved on to another node, and how long that took in ms. */
export const moved = signal<{ from: string; to: string; at: Date; took: number } | undefined>(undefined);

export const nameOf = (origin: string) => names.get(origin) ?? origin.replace(/^https?:\/\//, "");
export const seen = (rev: number) => void (newest = Math.max(newest, rev));
/** forgetSeen accepts any rev again. A cluster that was rebuilt may have a lower one than this page has seen. */
export const forgetSeen = () => void (newest = 0);

/** know sets the members of the cluster. The page's own node stays first. */
export function know(members: { id: string; http: string }[]): void {
  const origins = members.filter((m) => m.http).map((m) => {
    const http = m.http.toLowerCase();
    const origin = http.startsWith("https://") ? http.replace(/:443$/, "") : "http://" + http.replace(/:80$/, "");
    const here = origin === location.origin.replace("//localhost:", "//127.0.0.1:") ? location.origin : origin;
    names.set(here, m.id);
    return here;
  });
  nodes.splice(1, nodes.length, ...new Set(origins.filter((o) => o !== location.origin)));
}

/** candidates returns all nodes, the one that answers now first. */
export function candidates(): string[] {
  const first = Math.max(0, nodes.indexOf(node()));
  return [...nodes.slice(first), ...nodes.slice(0, first)];
}

/** enter sets the token that the document brought along, and renews it for as long as the page is open. */
export function enter(first: string): void {
  token = first;
  setInterval(() => token && renew(), renewEvery);
}

/** credentials returns the header that says who asks. */
export const credentials = (): Record<string, string> => (token ? { Authorization: "Bearer " + token } : {});

/**
 * renew gets a new page token: from the page's own node by its cookie, else from another one by the old token. It returns false if that
 * fails. If this browser is no longer signed in, it shows the page for that; what waits to be stored stays in the browser.
 */
export const renew = (): Promise<boolean> => (renewing ??= next().finally(() => (renewing = undefined)));

async function next(): Promise<boolean> {
  const refused: string[] = [];
  for (const origin of nodes) {
    const own = origin === location.origin;
    try {
      const res = await fetch(origin + "/v1/session/token", { method: "POST", headers: own ? {} : credentials(), credentials: own ? "same-origin" : "omit", cache: "no-store", signal: AbortSignal.timeout(most) });
      if (res.status === 401) refused.push(origin);
      if (res.status !== 200) continue;
      token = ((await res.json()) as { token: string }).token;
      signInAt.set("");
      return true;
    } catch { /* the next node */ }
  }
  if (refused[0] === location.origin) location.assign("/signin?next=" + encodeURIComponent(location.pathname + location.search));
  else signInAt.set(refused[0] ?? "");
  return false;
}

/** answered stays with the node that answered something that was asked at begun. */
export function answered(origin: string, begun: number): void {
  if (origin === node()) return;
  moved.set({ from: node(), to: origin, at: new Date(), took: performance.now() - begun });
  node.set(origin);
}

/** ask sends a request until a node gives a definite answer. */
export async function ask(method: string, path: string, opt: Ask = {}): Promise<Answer> {
  const begun = performance.now();
  for (let pause = pauses.first; ; pause = Math.min(2 * pause, pauses.last)) {
    const answer = await round(method, path, opt, begun);
    if (answer && !busy(answer.status)) {
      const writes = method !== "GET" && !opt.reads;
      if (writes || trouble() === "offline") trouble.set(""); // without a majority a node can still be read
      return answer;
    }
    if (opt.signal?.aborted) throw new DOMException("", "AbortError");
    const minority = answer && (answer.body as Problem | undefined)?.code === "no_leader";
    if (performance.now() - begun > 1000) trouble.set(minority ? "minority" : "offline");
    const wait = Math.max(pause, answer?.status === 429 ? 1000 * Number(answer.header("Retry-After")) : 0);
    if (opt.patience && performance.now() - begun + wait > opt.patience) throw new Unreachable();
    await rest(wait);
  }
}

/** rest waits some ms, or until the browser has a connection again. */
export function rest(ms: number): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      removeEventListener("online", end);
      resolve();
    };
    const timer = setTimeout(end, ms);
    addEventListener("online", end);
  });
}

/** busy reports whether a request may succeed later. After 401 it waits for a new token, or until the person has signed in again. */
const busy = (status: number) => status === 401 || status === 429 || status >= 502 && status <= 504;

/** round asks one node after the other, at once after a failure and otherwise after a while. The first good answer counts. */
function round(method: string, path: string, opt: Ask, begun: number): Promise<Answer | undefined> {
  const from = node();
  const all = candidates();
  const safe = method === "GET" || opt.reads || opt.key !== undefined;
  const stop = new AbortController();
  return new Promise((resolve) => {
    let next = 0;
    let open = 0;
    let last: Answer | undefined;
    let timer = 0;
    const end = (answer?: Answer) => {
      clearTimeout(timer);
      stop.abort();
      resolve(answer);
    };
    const start = () => {
      clearTimeout(timer);
      if (next === all.length) return void (open === 0 && end(last));
      const origin = all[next++];
      open++;
      send(origin, method, path, opt, stop.signal).then(
        (answer) => {
          open--;
          if (stop.signal.aborted) return;
          if (busy(answer.status)) {
            last = answer;
            return start();
          }
          if (node() === from) answered(origin, begun); // else the page has moved on, and a late answer must not move it back
          end(answer);
        },
        () => {
          open--;
          if (opt.signal?.aborted) end();
          else if (!stop.signal.aborted) start();
        },
      );
      if (safe) timer = window.setTimeout(start, hedge);
    };
    start();
  });
}

async function send(origin: string, method: string, path: string, opt: Ask, stop: AbortSignal, again = false): Promise<Answer> {
  const headers = { ...credentials(), ...opt.headers };
  if (opt.key) headers["Idempotency-Key"] = opt.key;
  if (opt.body !== undefined) headers["Content-Type"] = "application/json";
  if (method === "GET" && newest) headers["Todod-Min-Index"] = String(newest);
  const signals = [stop, AbortSignal.timeout(most), ...(opt.signal ? [opt.signal] : [])];
  const body = opt.body === undefined ? undefined : JSON.stringify(opt.body);
  const res = await fetch(origin + path, { method, headers, body, cache: "no-store", credentials: "omit", signal: AbortSignal.any(signals) });
  const text = await res.text();
  if (res.status === 401 && !again && (await renew())) return send(origin, method, path, opt, stop, true);
  const json = /json/.test(res.headers.get("Content-Type") ?? "");
  seen(Number(res.headers.get("Todod-Index")));
  return { status: res.status, body: json && text ? JSON.parse(text) : undefined, header: (name) => res.headers.get(name) ?? "" };
}

/**
 * get reads something from the copy of any node that has all that this page has seen. That works without a majority, too.
 * It fails with the problem that the node answers with.
 */
export async function get<T>(path: string, query: Record<string, string> = {}, opt: Ask = {}): Promise<T> {
  const answer = await ask("GET", `${path}?${new URLSearchParams({ consistency: "stale", ...query })}`, { patience: 10_000, ...opt });
  if (answer.status !== 200) throw answer.body;
  return answer.body as T;
}

/** newKey returns a random key for a request. Browsers give crypto.randomUUID to pages with https only. */
export function newKey(): string {
  return [...crypto.getRandomValues(new Uint8Array(16))].map((n) => n.toString(16).padStart(2, "0")).join("");
}

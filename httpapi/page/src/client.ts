// The HTTP client, with retries, hedging and failover. Any node can serve any request.

import { signal } from "./view.ts";
import { leave } from "./storage.ts";
import type { Problem } from "./types.ts";

const hedgeDelay = 500; // ms without a reply before the next node is tried too
const attemptTimeout = 6000; // ms
const backoff = { first: 50, last: 5000 }; // ms between two rounds over all nodes

interface RequestOptions {
  body?: unknown;
  key?: string; // the idempotency key; makes it safe to send a write to several nodes
  readOnly?: boolean; // marks a POST that changes nothing, so it can be hedged too
  lists?: string; // the ids of the lists that a write may change; needs cluster version 2
  ifMatch?: string;
  signal?: AbortSignal;
  timeout?: number; // ms after which retries stop; unlimited if unset
}

export interface Reply {
  status: number;
  body: unknown;
  header(name: string): string;
}

/** Unreachable is thrown when no node gives a final reply in time. */
export class Unreachable extends Error {}

const renewEvery = 300_000; // ms; a page token lasts 15 minutes
let token = ""; // the page token, which every node accepts; "" without accounts
/** The id of the user for whom this page was loaded; "" without accounts. */
export let person = "";
/** The version of the cluster, as of the last read; 0 before the first. */
export let knownVersion = 0;
let renewing: Promise<boolean> | undefined;

const nodes = [location.origin];
const names = new Map<string, string>();
let minIndex = 0; // the highest index seen; a lagging node catches up to it before it serves a read

/** The origin of the node that requests go to first. */
export const currentNode = signal(location.origin);
/** Why requests fail: no node is reachable, or the reachable nodes have no majority. */
export const outage = signal<"" | "offline" | "minority">("");
/** Another node to sign in at, if the page's own node is down and the page has no valid token. */
export const signInAt = signal("");
/** The last switch to another node. took is in ms. */
export const lastFailover = signal<{ from: string; to: string; at: Date; took: number } | undefined>(undefined);

export const nodeName = (origin: string) => names.get(origin) ?? origin.replace(/^https?:\/\//, "");
export const raiseMinIndex = (rev: number) => void (minIndex = Math.max(minIndex, rev));
/** resetMinIndex forgets the highest index seen. A rebuilt cluster may have a lower one. */
export const resetMinIndex = () => void (minIndex = 0);

/** setMembers sets the nodes to try. The page's own node stays first. */
export function setMembers(members: { id: string; http: string }[]): void {
  const origins = members.filter((m) => m.http).map((m) => {
    const http = m.http.toLowerCase();
    const origin = http.startsWith("https://") ? http.replace(/:443$/, "") : "http://" + http.replace(/:80$/, "");
    const here = origin === location.origin.replace("//localhost:", "//127.0.0.1:") ? location.origin : origin;
    names.set(here, m.id);
    return here;
  });
  nodes.splice(1, nodes.length, ...new Set(origins.filter((o) => o !== location.origin)));
}

/** candidates returns all nodes, the current one first. */
export function candidates(): string[] {
  const first = Math.max(0, nodes.indexOf(currentNode()));
  return [...nodes.slice(first), ...nodes.slice(0, first)];
}

/** takeToken uses a page token, unless it is somebody else's. The tab keeps it, to reload while its own node is down. */
function takeToken(offered: string): boolean {
  if (offered.split("_")[1] !== person) return false;
  token = offered;
  try {
    sessionStorage.setItem("token", token);
  } catch { /* full or blocked */ }
  return true;
}

/** initToken sets the user and the page token, and renews the token periodically. */
export function initToken(first: string, user: string): void {
  person = user;
  try {
    first ||= sessionStorage.getItem("token") ?? "";
  } catch { /* blocked */ }
  takeToken(first);
  setInterval(() => token && renewToken(), renewEvery);
}

/** personHeader makes a node refuse a request if somebody else is signed in. Older nodes do not allow it across origins. */
export const personHeader = (origin = location.origin): Record<string, string> => (person && (origin === location.origin || knownVersion >= 2) ? { "Todod-Person": person } : {});

/** authHeader returns the Authorization header, if there is a token. */
export const authHeader = (): Record<string, string> => (token ? { Authorization: "Bearer " + token } : {});

/**
 * renewToken gets a new page token, from the page's own node with the cookie or from another node with the old token. It returns
 * false on failure. If the session has ended, it opens the sign-in page. Queued changes stay in IndexedDB.
 */
export const renewToken = (): Promise<boolean> => (renewing ??= fetchToken().finally(() => (renewing = undefined)));

async function fetchToken(): Promise<boolean> {
  const refused: string[] = [];
  for (const origin of nodes) {
    const own = origin === location.origin;
    try {
      const res = await fetch(origin + "/v1/session/token", { method: "POST", headers: own ? {} : authHeader(), credentials: own ? "same-origin" : "omit", cache: "no-store", signal: AbortSignal.timeout(attemptTimeout) });
      if (res.status === 401) refused.push(origin);
      if (res.status !== 200) continue;
      if (!takeToken(((await res.json()) as { token: string }).token)) { // somebody else has signed in
        if (person) leave("/");
        else location.reload();
        return false;
      }
      signInAt.set("");
      return true;
    } catch { /* try the next node */ }
  }
  if (refused[0] === location.origin) location.assign("/signin?next=" + encodeURIComponent(location.pathname + location.search));
  else signInAt.set(refused[0] ?? "");
  return false;
}

/** switchToNode makes origin the current node and records the failover. */
export function switchToNode(origin: string, startedAt: number): void {
  if (origin === currentNode()) return;
  lastFailover.set({ from: currentNode(), to: origin, at: new Date(), took: performance.now() - startedAt });
  currentNode.set(origin);
}

/** request sends a request and retries with backoff until a node gives a final reply. */
export async function request(method: string, path: string, opt: RequestOptions = {}): Promise<Reply> {
  const startedAt = performance.now();
  for (let pause = backoff.first; ; pause = Math.min(2 * pause, backoff.last)) {
    const reply = await tryNodes(method, path, opt, startedAt);
    if (reply && !isRetryable(reply.status)) {
      const writes = method !== "GET" && !opt.readOnly;
      if (writes || outage() === "offline") outage.set(""); // a successful read does not prove a majority
      return reply;
    }
    if (opt.signal?.aborted) throw new DOMException("", "AbortError");
    const minority = reply && (reply.body as Problem | undefined)?.code === "no_leader";
    if (performance.now() - startedAt > 1000) outage.set(minority ? "minority" : "offline");
    const wait = Math.max(pause, reply?.status === 429 ? 1000 * Number(reply.header("Retry-After")) : 0);
    if (opt.timeout && performance.now() - startedAt + wait > opt.timeout) throw new Unreachable();
    await sleep(wait);
  }
}

/** sleep waits for ms, or until the browser comes back online. */
export function sleep(ms: number): Promise<void> {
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

/** isRetryable reports whether a request may succeed later. A 401 may, after a new token or a new sign-in. */
const isRetryable = (status: number) => status === 401 || status === 429 || status >= 502 && status <= 504;

/** tryNodes tries each node once and returns the first final reply. It moves on after a failure or, if that is safe, after hedgeDelay. */
function tryNodes(method: string, path: string, opt: RequestOptions, startedAt: number): Promise<Reply | undefined> {
  const from = currentNode();
  const all = candidates();
  const safe = method === "GET" || opt.readOnly || opt.key !== undefined;
  const stop = new AbortController();
  return new Promise((resolve) => {
    let next = 0;
    let inFlight = 0;
    let last: Reply | undefined;
    let timer = 0;
    const end = (reply?: Reply) => {
      clearTimeout(timer);
      stop.abort();
      resolve(reply);
    };
    const start = () => {
      clearTimeout(timer);
      if (next === all.length) return void (inFlight === 0 && end(last));
      const origin = all[next++];
      inFlight++;
      send(origin, method, path, opt, stop.signal).then(
        (reply) => {
          inFlight--;
          if (stop.signal.aborted) return;
          if (isRetryable(reply.status)) {
            last = reply;
            return start();
          }
          if (currentNode() === from) switchToNode(origin, startedAt); // a late reply must not undo a newer failover
          end(reply);
        },
        () => {
          inFlight--;
          if (opt.signal?.aborted) end();
          else if (!stop.signal.aborted) start();
        },
      );
      if (safe) timer = window.setTimeout(start, hedgeDelay);
    };
    start();
  });
}

/** anySignal is AbortSignal.any, which Firefox has only since version 124. */
function anySignal(signals: AbortSignal[]): AbortSignal {
  const all = new AbortController();
  for (const one of signals) {
    if (one.aborted) all.abort();
    one.addEventListener("abort", () => all.abort(), { signal: all.signal });
  }
  return all.signal;
}

async function send(origin: string, method: string, path: string, opt: RequestOptions, stop: AbortSignal, isRetry = false): Promise<Reply> {
  const headers = { ...authHeader(), ...personHeader(origin) };
  if (/^\/v1\/lists(\/[^/?]*(\/restore)?)?(\?|$)/.test(path)) headers.Prefer = "list-ids";
  if (opt.lists) headers["Todod-Lists"] = opt.lists;
  if (opt.ifMatch) headers["If-Match"] = opt.ifMatch;
  if (opt.key) headers["Idempotency-Key"] = opt.key;
  if (opt.body !== undefined) headers["Content-Type"] = "application/json";
  if (method === "GET" && minIndex) headers["Todod-Min-Index"] = String(minIndex);
  const signals = [stop, AbortSignal.timeout(attemptTimeout), ...(opt.signal ? [opt.signal] : [])];
  const body = opt.body === undefined ? undefined : JSON.stringify(opt.body);
  const res = await fetch(origin + path, { method, headers, body, cache: "no-store", credentials: "omit", signal: anySignal(signals) });
  const text = await res.text();
  if (res.status === 401 && !isRetry && (await renewToken())) return send(origin, method, path, opt, stop, true);
  const json = /json/.test(res.headers.get("Content-Type") ?? "");
  raiseMinIndex(Number(res.headers.get("Todod-Index")));
  if (res.headers.has("Todod-Consistency")) knownVersion = Math.max(knownVersion, Number(res.headers.get("Todod-Cluster-Version")), 1);
  return { status: res.status, body: json && text ? JSON.parse(text) : undefined, header: (name) => res.headers.get(name) ?? "" };
}

/**
 * get does a stale read, which works without a majority. The result is never older than data that this page has seen.
 * It throws the node's Problem, or Unreachable.
 */
export async function get<T>(path: string, query: Record<string, string> = {}, opt: RequestOptions = {}): Promise<T> {
  const reply = await request("GET", `${path}?${new URLSearchParams({ consistency: "stale", ...query })}`, { timeout: 10_000, ...opt });
  if (reply.status !== 200) throw reply.body;
  return reply.body as T;
}

/** clusterVersion asks for the version of the cluster. Older nodes refuse request fields of later versions. */
export async function clusterVersion(): Promise<number> {
  const reply = await request("GET", "/v1/lists?consistency=stale&limit=1", { timeout: 10_000 });
  return Number(reply.header("Todod-Cluster-Version")) || 1;
}

/** newKey returns a random idempotency key. crypto.randomUUID is not available over plain HTTP. */
export function newKey(): string {
  return [...crypto.getRandomValues(new Uint8Array(16))].map((n) => n.toString(16).padStart(2, "0")).join("");
}

// The client for server-sent events. It uses fetch, because EventSource hides the status code and cannot fail over.

import { effect, signal, until } from "../base/view.ts";
import { askNodes, attemptTimeout, authHeader, currentNode, outage, raiseMinIndex, renewToken, sleep } from "./client.ts";
import { steady } from "./steady.ts";
import type { Item, Problem } from "../base/types.ts";

const idleTimeout = 2000; // ms: a node sends something every second
const hiddenTimeout = 2000; // ms that a hidden page keeps its stream

export interface ChangeEvent {
  rev: number;
  by?: string;
  items: Item[];
}

/** Whether the event stream is open. */
export const connected = signal(false);

const refusedBy = signal(""); // the origin of a node that has refused the stream since it was last open

/** isOutOfDate reports whether the current node lacks the cluster's data, or has an old copy. Such a node saves nothing. */
export const isOutOfDate = (): boolean => refusedBy() === currentNode();

/** noteRefusal records a 503 that says that the current node is out of date. */
async function noteRefusal(origin: string, res: Response): Promise<void> {
  const problem: Problem | undefined = await res.json().catch(() => undefined);
  if (problem?.code === "joining" && origin === currentNode() && !connected()) refusedBy.set(origin);
}

/** When the stream last delivered anything, in ms since 1970; 0 before that. */
export let lastHeard = 0;

interface Subscriber {
  lastEventId(): string; // where to resume
  onEvent(change: ChangeEvent | undefined, id: string): void; // an id without a change only advances the position
  inBackground(): boolean; // whether it needs changes while the page is hidden
  restart(): Promise<void>; // called if the last event is too old or predates a restore
}

/**
 * subscribe delivers every change after the subscriber's last event, without gaps, while the page needs them. It fails over to
 * another node when the stream breaks or stalls.
 */
export function subscribe(subscriber: Subscriber): void {
  let stop = new AbortController();
  let hiddenTimer = 0;
  let streamNode = "";
  effect(() => {
    if (connected() && currentNode() !== streamNode) stop.abort(); // requests have failed over, so follow them
  });
  const visible = signal(!document.hidden);
  const wanted = () => visible() || subscriber.inBackground();
  document.addEventListener("visibilitychange", () => visible.set(!document.hidden));
  addEventListener("pagehide", () => { // a page in the back/forward cache runs no timers, and would keep its connection
    visible.set(false);
    stop.abort();
  });
  addEventListener("pageshow", () => visible.set(!document.hidden));
  effect(() => {
    clearTimeout(hiddenTimer);
    if (!wanted()) hiddenTimer = window.setTimeout(() => stop.abort(), hiddenTimeout);
  });
  const open = async (origin: string, signal: AbortSignal): Promise<[string, Response] | undefined> => {
    const headers = { ...authHeader(), Prefer: "heartbeat=1", ...(subscriber.lastEventId() && { "Last-Event-ID": subscriber.lastEventId() }) };
    const res = await Promise.race([fetch(origin + "/v1/events", { headers, cache: "no-store", credentials: "omit", signal }).catch(() => {}), sleep(attemptTimeout)]);
    if (res?.status === 401) await renewToken();
    if (res?.status === 503) await noteRefusal(origin, res);
    return res && [200, 400, 410].includes(res.status) ? [origin, res] : undefined;
  };
  /** read follows one stream and reports whether it ended in order. */
  const read = async () => {
    stop = new AbortController();
    let watchdog = 0;
    try {
      const [origin, res] = await askNodes(open, { hedge: true, signal: stop.signal });
      if (!res.ok) {
        await subscriber.restart();
        return true;
      }
      const resetWatchdog = () => (watchdog = window.setTimeout(() => stop.abort(), idleTimeout));
      resetWatchdog();
      streamNode = origin;
      refusedBy.set("");
      connected.set(true);
      if (outage() === "offline") outage.set("");
      let event: Record<string, string> = {};
      const parseLine = (line: string) => {
        if (line === "") {
          if (event.id) {
            raiseMinIndex(Number(event.id.split(".")[1]));
            subscriber.onEvent(event.data ? (JSON.parse(event.data) as ChangeEvent) : undefined, event.id);
          }
          event = {};
        } else {
          const colon = line.indexOf(":");
          event[line.slice(0, colon)] = line.slice(colon + 1).trimStart();
        }
      };
      for await (const batch of lines(res.body!)) {
        clearTimeout(watchdog);
        if (batch.some((line) => line.startsWith("data:"))) await steady();
        batch.forEach(parseLine);
        lastHeard = Date.now();
        resetWatchdog();
      }
      return true;
    } catch {
      return false;
    } finally {
      stop.abort();
      clearTimeout(watchdog);
      connected.set(false);
    }
  };
  void (async () => {
    for (let pause = 50; ; pause = Math.min(2 * pause, 5000)) {
      await until(wanted);
      const startedAt = performance.now();
      if ((await read()) || performance.now() - startedAt > idleTimeout) pause = 25;
      await sleep(pause);
    }
  })();
}

/** lines yields the complete lines of each chunk together, so that the page renders once per chunk. */
async function* lines(body: ReadableStream<Uint8Array>): AsyncGenerator<string[]> {
  let rest = "";
  const decoder = new TextDecoder();
  const reader = body.getReader(); // Safari cannot iterate over a stream
  for (let chunk; !(chunk = await reader.read()).done; ) {
    const parts = (rest + decoder.decode(chunk.value, { stream: true })).split("\n");
    rest = parts.pop()!;
    yield parts;
  }
}

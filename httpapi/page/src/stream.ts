// The stream of changes. A reader of its own instead of EventSource, which shows no status and cannot continue at another node.

import { effect, signal, until } from "./view.ts";
import { answered, candidates, credentials, node, renew, rest, seen, trouble } from "./nodes.ts";
import type { Item } from "./types.ts";

const silence = 15_000; // ms: a node sends something every 10 s
const linger = 2000; // ms that a hidden page keeps its stream

export interface Change {
  rev: number;
  items: Item[];
}

/** Whether this page follows the cluster. */
export const live = signal(false);

interface Follower {
  last(): string; // the id of the last event that it has
  take(change: Change | undefined, id: string): void; // an id alone says that nothing else has changed until then
  inBackground(): boolean; // whether it needs changes while the page is hidden
  restart(): Promise<void>; // its last event is too old, or from before a restore
}

/**
 * follow hands over every change after the last event, without a gap, for as long as the page needs them. It continues at
 * another node when its own is silent.
 */
export function follow(to: Follower): void {
  let stop = new AbortController();
  let hidden = 0;
  let at = node();
  effect(() => {
    if (node() !== at) stop.abort(); // writes have moved on
    at = node();
  });
  const visible = signal(!document.hidden);
  const wanted = () => visible() || to.inBackground();
  document.addEventListener("visibilitychange", () => visible.set(!document.hidden));
  effect(() => {
    clearTimeout(hidden);
    if (!wanted()) hidden = window.setTimeout(() => stop.abort(), linger);
  });
  const read = async (origin: string, begun: number) => {
    stop = new AbortController();
    const watch = { timer: 0 };
    const alive = () => {
      clearTimeout(watch.timer);
      watch.timer = window.setTimeout(() => stop.abort(), silence);
    };
    alive();
    try {
      const res = await fetch(origin + "/v1/events", { headers: { ...credentials(), ...(to.last() && { "Last-Event-ID": to.last() }) }, cache: "no-store", credentials: "omit", signal: stop.signal });
      if (res.status === 410 || res.status === 400) {
        await to.restart();
        return true;
      }
      if (res.status === 401) await renew();
      if (!res.ok || !res.body) return false;
      at = origin;
      answered(origin, begun);
      live.set(true);
      if (trouble() === "offline") trouble.set("");
      let event: Record<string, string> = {};
      const read = (line: string) => {
        if (line === "") {
          if (event.id) {
            seen(Number(event.id.split(".")[1]));
            to.take(event.data ? (JSON.parse(event.data) as Change) : undefined, event.id);
          }
          event = {};
        } else {
          const colon = line.indexOf(":");
          event[line.slice(0, colon)] = line.slice(colon + 1).trimStart();
        }
      };
      for await (const some of lines(res.body)) {
        alive();
        some.forEach(read);
      }
      return true;
    } catch {
      return false;
    } finally {
      stop.abort();
      clearTimeout(watch.timer);
      live.set(false);
    }
  };
  void (async () => {
    for (let pause = 50; ; pause = Math.min(2 * pause, 5000)) {
      const begun = performance.now();
      const from = node();
      for (const origin of candidates()) {
        await until(wanted);
        if (node() === from && !(await read(origin, begun))) continue;
        pause = 25;
        break;
      }
      await rest(pause);
    }
  })();
}

/** lines returns the lines that arrive together, so that the page draws what they change in one step. */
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

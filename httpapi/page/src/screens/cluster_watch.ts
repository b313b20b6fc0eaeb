// Follows the cluster while its screen is shown, and sends an admin's commands.

import { onCleanup, signal } from "../base/view.ts";
import { request, sleep } from "../data/client.ts";
import { type ClusterEvent, type ClusterStatus, eventsBetween, type Reading } from "../data/health.ts";
import { isAdmin } from "../data/role.ts";
import { requestWithCookie, signedInAs } from "../data/session.ts";
import { readCluster } from "../ui/cluster.ts";

const pause = 500; // ms between two reads; nodes report to each other as often
const maxEvents = 20;
const maxReadings = 10; // they reach back beyond the oldest report of a node that is up

export interface Registry {
  leader: string;
  processes: { list: string; handled: number }[];
}

export interface Watch {
  status(): ClusterStatus | undefined;
  readings(): Reading[]; // newest first
  silent(): boolean; // no node answered the last read
  registry(): Registry | undefined;
  events(): (ClusterEvent & { at: Date; key: string })[]; // newest first
}

/** repeat runs read again and again while the page is visible, until the current scope is disposed. */
function repeat(read: () => Promise<void>): void {
  let running = true;
  onCleanup(() => {
    running = false;
  });
  void (async () => {
    for (; running; await sleep(pause)) if (!document.hidden) await read();
  })();
}

/** watchCluster reads the status and the registry independently, because only the registry needs a leader. */
export function watchCluster(): Watch {
  const readings = signal<Reading[]>([]);
  const status = (): ClusterStatus | undefined => readings()[0]?.status;
  const silent = signal(false);
  const registry = signal<Registry | undefined>(undefined);
  const events = signal<ReturnType<Watch["events"]>>([]);
  let count = 0;
  repeat(async () => {
    const asked = performance.now();
    const [now, before] = [(await readCluster()) as ClusterStatus | undefined, status()];
    silent.set(!now);
    if (!now) return;
    const news = (before ? eventsBetween(before, now) : []).map((e) => ({
      ...e,
      at: new Date(),
      key: String(count++),
    }));
    events.set([...news.reverse(), ...events()].slice(0, maxEvents));
    readings.set([{ status: now, asked, answered: performance.now() }, ...readings()].slice(0, maxReadings));
  });
  repeat(async () => {
    const reply = await request("GET", "/v1/registry", { timeout: 1000 }).catch(() => undefined);
    if (reply?.status === 403) isAdmin.set(false);
    registry.set(reply?.status === 200 ? (reply.body as Registry) : undefined);
  });
  return { status, readings, silent, registry, events };
}

/** command changes the cluster. With accounts that needs the cookie, which only the page's own node gets. */
export async function command<T>(path: string, body: object): Promise<T> {
  if (signedInAs()) return requestWithCookie<T>("POST", path, body);
  const reply = await request("POST", path, { body, timeout: 1 }); // one round, because it has no idempotency key
  if (reply.status >= 300) throw reply.body;
  return reply.body as T;
}

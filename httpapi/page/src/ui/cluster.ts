// Cluster status: which nodes are up, which one serves this page, and the last failover.

import { computed, effect, signal } from "../base/view.ts";
import { currentNode, findMajority, lastFailover, nodeName, outage, request, setMembers } from "../data/client.ts";
import { pending } from "../data/changes.ts";
import { t } from "../base/messages.ts";
import type { ClusterStatus } from "../data/health.ts";
import type { Cluster, Member } from "../base/types.ts";

export const cluster = signal<Cluster | undefined>(undefined);
const clock = signal(Date.now());
const initialMembers = signal<{ id: string; http: string }[]>([]);

export const members = computed((): Pick<Member, "id" | "http" | "alive" | "last_contact_ms">[] => cluster()?.members ?? initialMembers().map((m) => ({ ...m, alive: true, last_contact_ms: 0 })));

/** clusterURL returns the address that phones should use. */
export const clusterURL = () => cluster()?.address?.url ?? location.origin;

/** ownAuthority returns the fingerprint of the certificate that devices must trust to use clusterURL, or "". */
export function ownAuthority(): string {
  const c = cluster() as ClusterStatus | undefined;
  return (c?.address?.own_ca && c.ca) || "";
}

/** initCluster sets the members from the initial data. */
export function initCluster(all: { id: string; http: string }[]): void {
  setMembers(all);
  initialMembers.set(all);
}

/** pendingLongerThan reports whether the oldest pending change has waited longer than ms. */
export function pendingLongerThan(ms: number): boolean {
  const oldest = pending()[0];
  return oldest !== undefined && clock() - Date.parse(oldest.at) > ms;
}

/** readCluster reads the cluster status. It returns undefined if no node answers. */
export async function readCluster(): Promise<Cluster | undefined> {
  const reply = await request("GET", "/v1/cluster", { timeout: 3000 }).catch(() => undefined);
  if (reply?.status !== 200) return undefined;
  const latest = reply.body as Cluster;
  cluster.set(latest);
  setMembers(latest.members);
  if (!latest.leader) findMajority();
  return latest;
}

/** pollCluster reads the cluster status every 10 s, and at once after an outage or a failover. */
export function pollCluster(): void {
  effect(() => {
    outage();
    lastFailover();
    void readCluster();
  });
  let ticks = 0;
  setInterval(() => {
    if (pending().length) clock.set(Date.now());
    if (++ticks % 20 === 0 && !document.hidden) void readCluster();
  }, 500);
}

export const isUp = (m: Pick<Member, "id" | "alive">) => m.alive !== false && !(lastFailover() && nodeName(lastFailover()!.from) === m.id && nodeName(currentNode()) !== m.id && m.alive !== true);

/** nodesDown says which nodes are down, or is "". Without a connection the page does not know. */
export function nodesDown(): string {
  const down = outage() === "offline" ? [] : members().filter((m) => !isUp(m));
  return down.length === 1 ? t.isDown(down[0].id) : down.length ? t.areDown(down.length) : "";
}

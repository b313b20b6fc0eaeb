// The verdict on a cluster, by the same rules as `todod status`.

import type { Cluster, Member } from "../base/types.ts";

/** NodeStatus is a member as an admin sees it. */
export interface NodeStatus extends Member {
  raft: string;
  non_voter?: boolean;
  applied: number;
  version: string;
  reads: number;
  disk: string;
  disk_free_bytes: number;
  backups_scheduled?: boolean;
  last_backup?: string;
  last_backup_entries?: number;
  last_off_site?: string;
  backup_error?: string;
  certificate_error?: string;
  certificate_expired?: boolean;
  certificate_missing?: boolean;
  stuck_ms?: number;
}

/** Problem is the result of one of the server's checks. Its text is in English. */
export interface Problem {
  kind: string;
  node?: string;
  text: string;
  unfit?: boolean;
  stops_writes?: boolean;
}

/** ClusterStatus is the cluster as an admin sees it at one node. */
export interface ClusterStatus extends Cluster {
  term: number;
  commit: number;
  members: NodeStatus[];
  diverged?: object;
  problems?: Problem[];
  ca?: string;
  attachments?: { used_bytes: number; limit_bytes: number };
  address?: { url: string; own_ca: boolean };
  certificates?: { host: string; ends?: string; error?: string }[];
}

export type Fault = "down" | "disk" | "stuck" | "certificate" | "noCertificate" | "backup" | "behind" | "notReady";

export interface Health {
  verdict: "healthy" | "degraded" | "leaderless";
  alive: number; // voters
  voters: number;
  canLose: number; // how many more voters may fail before writes stop
  refusesWrites: boolean; // although there is a leader
  faults: { node: string; fault: Fault }[];
  problems: Problem[]; // those that are not among the faults
}

const notReady = "node_not_ready";
const maxBehind = 5000; // log entries; a busy cluster commits that many between two reports of a member
const applyTime = 500; // ms in which a sound follower learns of a commit and applies it

export const isUp = (c: ClusterStatus, m: NodeStatus): boolean => m.id === c.id || m.alive === true;

/** lagOf returns how many committed log entries a follower had not applied at its last report. A leader has them all. */
const lagOf = (c: ClusterStatus, m: NodeStatus): number => (m.id === c.leader ? 0 : Math.max(0, c.commit - m.applied));

/** Reading is a status, with the times of its request and its reply in ms. */
export interface Reading {
  status: ClusterStatus;
  asked: number;
  answered: number;
}

/** commitOf returns the highest index that is known to be committed. The node that answers may lag itself. */
const commitOf = (c: ClusterStatus): number => Math.max(c.commit, ...c.members.map((m) => m.applied));

/**
 * provenLag returns how many log entries a member lacked, although they were committed well before its report.
 * The age of the report explains the rest of lagOf. The newest reading comes first.
 */
export function provenLag(readings: Reading[], m: NodeStatus): number {
  const now = readings[0];
  if (!now || m.id === now.status.leader) return 0;
  if (lagOf(now.status, m) > maxBehind) return lagOf(now.status, m); // the verdict names it too

  const reported = now.asked - m.last_contact_ms;
  const before = readings.find((r) => r.answered <= reported - applyTime);
  return before ? Math.max(0, commitOf(before.status) - m.applied) : 0;
}

export function faultOf(c: ClusterStatus, m: NodeStatus): Fault | undefined {
  if (!isUp(c, m)) return "down";
  if (m.disk && m.disk !== "ok") return "disk";
  if (m.stuck_ms) return "stuck";
  if (m.certificate_expired) return "certificate";
  if (m.certificate_missing) return "noCertificate";
  if (m.backup_error) return "backup";
  if (lagOf(c, m) > maxBehind) return "behind";
  if (!m.voter && !m.non_voter) return "notReady"; // it waits for its vote
  return c.problems?.some((p) => p.kind === notReady && p.node === m.id) ? "notReady" : undefined;
}

/** leaderOf returns the leader, or "". A follower names a dead leader until the next election begins. */
export const leaderOf = (c: ClusterStatus): string => c.members.find((m) => m.id === c.leader && isUp(c, m))?.id ?? "";

/** isFit reports whether a voter that is up and has room could help a majority to accept writes. */
const isFit = (c: ClusterStatus, m: NodeStatus): boolean =>
  !m.stuck_ms && lagOf(c, m) <= maxBehind && !c.problems?.some((p) => p.unfit && p.node === m.id);

export function healthOf(c: ClusterStatus): Health {
  const voters = c.members.filter((m) => m.voter);
  const majority = Math.floor(voters.length / 2) + 1;
  const up = voters.filter((m) => isUp(c, m));
  const storing = up.filter((m) => m.disk !== "low" && m.disk !== "stalled");
  const faults = c.members.flatMap((m) => {
    const fault = faultOf(c, m);
    return fault ? [{ node: m.id, fault }] : [];
  });
  const problems = (c.problems ?? []).filter((p) => p.kind !== notReady || !c.members.length);
  const refusesWrites =
    storing.length < Math.min(up.length, majority) ||
    up.some((m) => m.id === c.leader && (m.stuck_ms || m.disk === "stalled")) ||
    problems.some((p) => p.stops_writes);
  const isNew = Boolean(c.leader) && !c.members.some((m) => m.id === c.leader); // it has joined or was away, and the leader's data has not arrived
  const wrong = isNew || faults.length || problems.length || c.diverged;
  const verdict = !leaderOf(c) && !isNew ? "leaderless" : wrong ? "degraded" : "healthy";
  const canLose = refusesWrites ? 0 : Math.max(0, storing.filter((m) => isFit(c, m)).length - majority);
  return { verdict, alive: up.length, voters: voters.length, canLose, refusesWrites, faults, problems };
}

export interface ClusterEvent {
  kind: "down" | "up" | "joined" | "left" | "leads";
  node: string;
  term: number;
}

/** eventsBetween returns what has changed between two views of the cluster. */
export function eventsBetween(before: ClusterStatus, after: ClusterStatus): ClusterEvent[] {
  const events: ClusterEvent[] = [];
  const add = (kind: ClusterEvent["kind"], node: string): number => events.push({ kind, node, term: after.term });
  for (const m of after.members) {
    const old = before.members.find(({ id }) => id === m.id);
    if (!old) add("joined", m.id);
    else if (isUp(before, old) !== isUp(after, m)) add(isUp(after, m) ? "up" : "down", m.id);
  }
  for (const old of before.members) if (!after.members.some(({ id }) => id === old.id)) add("left", old.id);
  const leader = leaderOf(after);
  if (leader && (leader !== leaderOf(before) || after.term > before.term)) add("leads", leader);
  return events;
}

import assert from "node:assert/strict";
import { test } from "node:test";
import { type ClusterStatus, eventsBetween, healthOf, type NodeStatus } from "../src/data/health.ts";

/** cluster returns the view of n1, with a member for each set of changes. */
function cluster(leader: string, changes: Partial<NodeStatus>[], more: Partial<ClusterStatus> = {}): ClusterStatus {
  const members = changes.map((change, i) => ({ id: `n${i + 1}`, voter: true, alive: true, applied: 9000, disk: "ok", ...change }) as NodeStatus);
  return { id: "n1", leader, term: 2, commit: 9000, members, ...more };
}

const down = { alive: false };

const verdicts: [name: string, status: ClusterStatus, want: string][] = [
  ["one node", cluster("n1", [{}]), "healthy 0"],
  ["two nodes need both", cluster("n1", [{}, {}]), "healthy 0"],
  ["three nodes", cluster("n2", [{}, {}, {}]), "healthy 1"],
  ["four of five", cluster("n1", [{}, {}, {}, {}, down]), "degraded 1 n5 down"],
  ["a non-voter adds no safety", cluster("n1", [{}, {}, { voter: false }]), "healthy 0"],
  ["the leader has just died", cluster("n2", [{}, down, {}]), "leaderless 0 n2 down"],
  ["no majority", cluster("", [{}, down, down]), "leaderless 0 n2 down n3 down"],
  ["a little behind", cluster("n1", [{}, { applied: 4000 }, {}]), "healthy 1"],
  ["far behind", cluster("n1", [{}, { applied: 3999 }, {}]), "degraded 0 n2 behind"],
  ["upkeep", cluster("n1", [{ disk: "low" }, { backup_error: "full" }, { certificate_expired: true }]), "degraded 0 n1 disk n2 backup n3 certificate"],
  ["nobody holds the address", cluster("n1", [{}], { address: { url: "", own_ca: true, shared_address: "10.0.0.9" } }), "degraded 0"],
  ["one holds the address", cluster("n1", [{}], { address: { url: "", own_ca: true, shared_address: "10.0.0.9", standbys: ["n1"] } }), "healthy 0"],
  ["a holder without a check", cluster("n1", [{}], { address: { url: "", own_ca: true, shared_address: "10.0.0.9", holders: ["n1"] } }), "healthy 0"],
  ["a slow disk still counts", cluster("n1", [{}, {}, { disk: "slow" }]), "degraded 1 n3 disk"],
  ["full disks", cluster("n1", [{}, { disk: "low" }, { disk: "low" }]), "degraded 0 n2 disk n3 disk refused"],
  ["a stuck leader", cluster("n1", [{ stuck_ms: 6000 }, {}, {}]), "degraded 0 n1 stuck refused"],
  ["not ready", cluster("n1", [{}, {}, {}], { problems: [{ kind: "node_not_ready", node: "n3", text: "x", unfit: true }] }), "degraded 0 n3 notReady"],
  ["a problem of a later release", cluster("n1", [{}, {}, {}], { problems: [{ kind: "later", text: "dusty" }] }), "degraded 1 dusty"],
  ["one that stops writes", cluster("n1", [{}, {}, {}], { problems: [{ kind: "later", text: "frozen", stops_writes: true }] }), "degraded 0 frozen refused"],
  ["different data", cluster("n1", [{}, {}], { diverged: {} }), "degraded 0"],
];

for (const [name, status, want] of verdicts) {
  test(name, () => {
    const { verdict, canLose, faults, problems, refusesWrites } = healthOf(status);
    const more = [...problems.map((p) => p.text), ...(refusesWrites ? ["refused"] : [])];
    assert.equal([verdict, canLose, ...faults.map((f) => `${f.node} ${f.fault}`), ...more].join(" "), want);
  });
}

const changes: [name: string, after: ClusterStatus, want: string][] = [
  ["nothing changes", cluster("n2", [{}, {}, {}]), ""],
  ["an election runs", cluster("", [{}, down, {}], { term: 3 }), "n2 down"],
  ["a failover between two reads", cluster("n3", [{}, down, {}], { term: 3 }), "n2 down, n3 leads"],
  ["the same node wins again", cluster("n2", [{}, {}, {}], { term: 3 }), "n2 leads"],
  ["a node is replaced", cluster("n2", [{}, {}, { id: "n4" }]), "n4 joined, n3 left"],
];

for (const [name, after, want] of changes) {
  test(name, () => assert.equal(eventsBetween(cluster("n2", [{}, {}, {}]), after).map((e) => `${e.node} ${e.kind}`).join(", "), want));
}

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { type ClusterStatus, eventsBetween, healthOf, type NodeStatus, provenLag } from "../src/data/health.ts";

/** cluster returns the view of n1, with a member for each set of changes. */
function cluster(leader: string, changes: Partial<NodeStatus>[], more: Partial<ClusterStatus> = {}): ClusterStatus {
  const members = changes.map((change, i) => ({ id: `n${i + 1}`, voter: true, alive: true, applied: 10_000, disk: "ok", ...change }) as NodeStatus);
  return { id: "n1", leader, term: 2, commit: 10_000, members, ...more };
}

const down = { alive: false };

// TestClusterHealth in cmd/todod reads the same cases, and describes their form.
const verdicts = JSON.parse(readFileSync("../../../cmd/todod/testdata/verdicts.json", "utf8"));

for (const { name, cluster: more, members, line, faults } of verdicts) {
  test(name, () => {
    const health = healthOf(cluster("", members, more));
    assert.equal(health.verdict, line.split(":")[0].replace("no leader", "leaderless"));
    assert.equal(health.canLose, Number(line.match(/can lose (\d+)$/)?.[1] ?? 0));
    assert.equal(health.refusesWrites, line.includes("writes are refused"));
    assert.equal([...health.faults.map((f) => `${f.node} ${f.fault}`), ...health.problems.map((p) => p.text)].join(" "), faults);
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

/** shownLags returns the lags that n1 shows while n2 commits an entry each ms. Reports are age ms old, and each node applies late by its delay in ms. */
function shownLags(age: number, delays: number[], reads = 10): number[] {
  const readings = Array.from({ length: reads }, (_, i) => {
    const at = 100_000 - 500 * i;
    const members = [0, age, age].map((old, n) => ({ last_contact_ms: old, applied: at - old - delays[n] }));
    return { status: cluster("n2", members, { commit: at - delays[0] }), asked: at - 20, answered: at + 20 };
  });
  return readings[0].status.members.map((m) => provenLag(readings, m));
}

test("the age of a report is no lag", () => {
  for (let age = 0; age <= 2000; age += 50) {
    for (const reads of [1, 2, 10]) assert.deepEqual(shownLags(age, [100, 0, 100], reads), [0, 0, 0]);
  }
});

test("a follower that lags is shown, also at its own node, and never with more than it lacks", () => {
  for (let age = 0; age <= 500; age += 50) {
    for (const lag of [shownLags(age, [2000, 0, 0])[0], shownLags(age, [0, 0, 2000])[2]]) assert.ok(lag > 0 && lag <= 2000, `${lag} at age ${age}`);
  }
});

test("one missing entry of an idle cluster is shown", () => {
  const status = cluster("n2", [{}, {}, { applied: 9999, last_contact_ms: 300 }]);
  const readings = [1000, 500, 0].map((at) => ({ status, asked: at, answered: at }));
  assert.equal(provenLag(readings, status.members[2]), 1);
});

test("a follower that is far behind is shown at once, and the leader never", () => assert.deepEqual(shownLags(0, [0, 6000, 6000], 1), [0, 0, 6000]));

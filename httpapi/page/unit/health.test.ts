import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { type ClusterStatus, eventsBetween, healthOf, type NodeStatus } from "../src/data/health.ts";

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

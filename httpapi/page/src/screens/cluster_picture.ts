// The picture of the cluster: a card for each node. The cards keep their places, so the leadership is seen to move.

import { t as common, language, secondsText } from "../base/messages.ts";
import { computed, each, h, type Row, signal } from "../base/view.ts";
import { type ClusterStatus, faultOf, isUp, leaderOf, type NodeStatus, provenLag } from "../data/health.ts";
import { problemText } from "../data/problems.ts";
import { toast } from "../ui/toast.ts";
import { command, type Watch } from "./cluster_watch.ts";

const t = TEXTS("cluster");

const maxProcesses = 12; // shown by name

function roleOf(c: ClusterStatus, m: NodeStatus): keyof typeof t.roles {
  if (!isUp(c, m)) return "down";
  if (m.id === leaderOf(c)) return "leader";
  return m.voter ? "follower" : "nonVoter";
}

function progressOf(watch: Watch, c: ClusterStatus, m: NodeStatus): string {
  if (isUp(c, m)) return t.lag(provenLag(watch.readings(), m));
  return m.last_contact_ms < 0
    ? common.noContact
    : common.noContactFor(secondsText(Math.round(m.last_contact_ms / 1000)));
}

const gigabytes = (bytes: number): string =>
  (bytes / 1e9).toLocaleString(language, { style: "unit", unit: "gigabyte", maximumFractionDigits: 1 });

/** processList shows the list processes that run on a node. */
function processList(watch: Watch, id: string, leads: () => boolean): HTMLElement {
  const runs = (): boolean => leads() && watch.registry()?.leader === id;
  const all = computed(() => (runs() ? (watch.registry()?.processes ?? []) : []));
  const list = h("ol");
  each(
    list,
    () =>
      all()
        .toSorted((a, b) => a.list.localeCompare(b.list))
        .slice(0, maxProcesses),
    (p) => p.list,
    (p) => {
      const handled = signal(0);
      const node = h(
        "li",
        { title: () => t.handled(handled()) },
        h("span", { dir: "auto" }, p.list),
        h("small", {}, handled),
      );
      return { node, update: (now) => handled.set(now.handled) };
    },
  );
  const more = (): string => (all().length > maxProcesses ? common.andMore(all().length - maxProcesses) : "");
  const count = h("p", {}, () => t.processes(all().length));
  return h("div", { class: "processes", hidden: () => !runs() }, count, list, h("small", {}, more));
}

type Seen = [ClusterStatus, NodeStatus];

function nodeCard(watch: Watch, first: Seen): Row<Seen> {
  const seen = signal(first);
  const { id } = first[1];
  const role = computed(() => roleOf(...seen()));
  const facts = (): string => {
    const { version, disk, disk_free_bytes } = seen()[1];
    return [version, disk && t.free(gigabytes(disk_free_bytes))].filter(Boolean).join(", ");
  };
  const transfer = (): void =>
    void command("/v1/cluster/transfer", { to: id }).catch((error: unknown) => toast(problemText(error)));
  const hidden = (): boolean => role() !== "follower" || !leaderOf(seen()[0]) || watch.silent();
  const node = h(
    "li",
    { class: () => `node ${role()}${faultOf(...seen()) ? " faulty" : ""}`, "data-id": id },
    h(
      "h3",
      {},
      h("span", {}, id),
      h("b", {}, () => t.roles[role()]),
    ),
    h("p", { class: "lag" }, () => progressOf(watch, ...seen())),
    h("small", {}, () => seen()[1].http),
    h("small", {}, facts),
    processList(watch, id, () => role() === "leader"),
    h("button", { class: "button", "aria-label": `${t.transfer}: ${id}`, hidden, onclick: transfer }, t.transfer),
  );
  return { node, update: seen.set };
}

export function clusterPicture(watch: Watch): HTMLElement {
  const nodes = h("ol", { class: "nodes", "aria-label": t.nodes });
  const seen = (): Seen[] => {
    const c = watch.status();
    return c?.members.map((m): Seen => [c, m]) ?? [];
  };
  each(
    nodes,
    seen,
    ([, m]) => m.id,
    (first) => nodeCard(watch, first),
  );
  return nodes;
}

// The cluster screen for admins: the verdict, the nodes, backups, certificates and the join command.

import { dayAt, fullDay } from "../base/dates.ts";
import { t as common, language } from "../base/messages.ts";
import { computed, each, h } from "../base/view.ts";
import { type ClusterStatus, healthOf, type NodeStatus } from "../data/health.ts";
import { isAdmin } from "../data/role.ts";
import { renderKeyed, type ScreenSpec } from "../ui/screen.ts";
import { sizeText } from "../ui/sizes.ts";
import { clusterPicture } from "./cluster_picture.ts";
import { command, type Watch, watchCluster } from "./cluster_watch.ts";
import { copyable } from "./copy.ts";
import { requestForm } from "./forms.ts";
import { dayAndTime, section, settingsScreen } from "./settings.ts";
import "./cluster.css";

const t = TEXTS("cluster");

function explain(c: ClusterStatus): string {
  const { verdict, alive, voters, canLose, refusesWrites, faults, problems } = healthOf(c);
  const majority = Math.floor(voters / 2) + 1;
  const reserve = alive < voters ? t.canLose : t.canLoseOfAll;
  const led = refusesWrites ? t.refusesWrites : reserve(canLose);
  const outlook = verdict !== "leaderless" ? led : alive < majority ? t.minority(majority) : t.electing;
  const wrong = faults.map(({ node, fault }) => `${node} ${t.faults[fault]}.`);
  if (problems.length) wrong.push(t.problems(problems.map((p) => p.text).join(", ")));
  return [
    ...wrong,
    ...(c.diverged ? [t.diverged] : []),
    voters === 1 ? t.upOfOne(alive) : t.up({ n: alive, all: voters }),
    outlook,
  ].join(" ");
}

function verdictBanner(watch: Watch): HTMLElement {
  const lines = (): [style: string, title: string, text: string] => {
    const c = watch.status();
    if (watch.silent()) return ["leaderless", t.silent, c ? t.silentHelp : ""];
    if (!c) return ["", "…", ""];
    const { verdict } = healthOf(c);
    return [verdict, t.verdicts[verdict], explain(c)];
  };
  const banner = h("div", { role: "status" });
  // Screen readers announce each change of the DOM, so it changes only with the text.
  renderKeyed(
    banner,
    () => lines().join(),
    () => {
      const [style, title, text] = lines();
      return [h("div", { class: `verdict ${style}` }, h("h2", {}, title), h("p", {}, text))];
    },
  );
  return banner;
}

function eventLog(watch: Watch): HTMLElement {
  const list = h("ul", { class: "events" });
  each(
    list,
    watch.events,
    (e) => e.key,
    (e) => {
      const time = h("small", {}, e.at.toLocaleTimeString(language === "en" ? undefined : language));
      return {
        node: h(
          "li",
          {},
          time,
          e.kind === "leads" ? t.happened.leads({ id: e.node, term: e.term }) : t.happened[e.kind](e.node),
        ),
        update() {},
      };
    },
  );
  return section(t.events, h("p", { class: "soft", hidden: () => watch.events().length > 0 }, t.noEvents), list);
}

/** A Fact is a line about a node or a host, with an error if there is one. */
type Fact = [about: string, text: string, error?: string];

const factList = (facts: Fact[]): HTMLElement =>
  h(
    "ul",
    {},
    ...facts.map(([about, text, error]) =>
      h("li", {}, h("strong", {}, about), text, error ? h("span", { class: "late" }, t.failed(error)) : undefined),
    ),
  );

function backupFacts(c: ClusterStatus): Fact[] {
  const fact = (m: NodeStatus): Fact[] => {
    const count = m.last_backup_entries ? ` (${common.toDo(m.last_backup_entries)})` : "";
    const backup = m.last_backup ? dayAndTime(m.last_backup) + count : t.noGoodBackup;
    const text = m.last_off_site ? t.offSite({ backup, copy: dayAndTime(m.last_off_site) }) : backup;
    if (m.backups_scheduled) return [[m.id, text, m.backup_error]];
    return m.reads ? [] : [[m.id, t.unknownBackup]]; // it has never answered
  };
  return c.members.flatMap(fact);
}

function certificateFacts(c: ClusterStatus): Fact[] {
  const own = (c.certificates ?? []).map(
    ({ host, ends, error }): Fact => [host, ends ? t.validUntil(fullDay(dayAt(ends))) : t.noCertificate, error],
  );
  const troubled = c.members.filter((m) => m.id !== c.id && (m.certificate_error || m.certificate_expired));
  return [...own, ...troubled.map((m): Fact => [m.id, m.certificate_expired ? t.expired : "", m.certificate_error])];
}

function upkeep(c: ClusterStatus): HTMLElement[] {
  const [backups, certificates] = [backupFacts(c), certificateFacts(c)];
  const authority = c.ca && (c.address?.own_ca || !certificates.length) ? c.ca : "";
  return [
    section(t.backups, backups.length ? factList(backups) : h("p", {}, t.noBackups)),
    section(
      t.certificate,
      certificates.length > 0 && factList(certificates),
      authority ? h("p", {}, t.ownAuthority, " ", h("code", {}, authority)) : undefined,
      !authority && !certificates.length && h("p", {}, location.protocol === "https:" ? t.proxy : t.noHTTPS),
    ),
  ];
}

function attachmentSection(watch: Watch): HTMLElement {
  const words = TEXTS("attachmentUsage");
  const usage = (): string => {
    const { used_bytes: used = 0, limit_bytes: limit = 0 } = watch.status()?.attachments ?? {};
    return words.used({ used: sizeText(used), limit: sizeText(limit) });
  };
  const part = section(words.title, h("p", {}, usage));
  return h("div", { class: "parts", hidden: () => !watch.status()?.attachments }, part);
}

function joinSection(watch: Watch): HTMLElement {
  const result = h("div", { role: "status" });
  const create = async (): Promise<void> => {
    const { token, nodes, ends } = await command<{ token: string; nodes: number; ends: string }>(
      "/v1/cluster/tokens",
      {},
    );
    const text = h(
      "div",
      {},
      copyable(t.command, `sudo todod join ${token}`),
      h("p", {}, t.joinEnds({ n: nodes, when: dayAndTime(ends) })),
    );
    result.replaceChildren(h("div", { class: "handover" }, text));
    result.scrollIntoView({ block: "nearest" });
  };
  const reachable = computed(
    () => watch.status()?.members.some((m) => !/^(127\.|\[::1\]|localhost:)/.test(m.raft)) ?? true,
  );
  const setup = h(
    "div",
    { class: "caution", hidden: reachable },
    h("p", {}, t.joinLocal),
    copyable(t.command, "sudo todod setup"),
  );
  return section(t.join, h("p", {}, t.joinHelp), setup, requestForm(t.joinButton, create), result);
}

function details(): HTMLElement[] {
  const watch = watchCluster();
  const source = (): string => {
    const c = watch.status();
    return c ? t.seenBy({ id: c.id, term: c.term, commit: c.commit }) : "";
  };
  const facts = h("div", { class: "parts" });
  const factsKey = (): string => {
    const c = watch.status();
    return c ? JSON.stringify([backupFacts(c), certificateFacts(c), c.ca, c.address?.own_ca]) : "";
  };
  renderKeyed(facts, factsKey, () => {
    const c = watch.status();
    return c ? upkeep(c) : [];
  });
  const legend = h("div", { class: "legend" }, h("small", {}, t.processesHelp), h("small", {}, source));
  const picture = h("div", {}, verdictBanner(watch), clusterPicture(watch), legend);
  return [picture, eventLog(watch), facts, attachmentSection(watch), joinSection(watch)];
}

export function screen(): ScreenSpec {
  const parts = h("div", { class: "parts" });
  renderKeyed(
    parts,
    () => String(isAdmin()),
    () => (isAdmin() ? details() : [h("p", {}, t.onlyAdmins)]),
  );
  return settingsScreen("cluster-screen", t.title, parts);
}

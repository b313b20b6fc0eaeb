// The nodes of the cluster: who is up, who answers, and what this page did about a failure.

import { computed, effect, h, signal } from "./view.ts";
import { ask, know, moved, nameOf, node, trouble } from "./nodes.ts";
import { pending } from "./changes.ts";
import { timeOf } from "./dates.ts";
import { t } from "./words.ts";
import type { Cluster, Member } from "./types.ts";

const cluster = signal<Cluster | undefined>(undefined);
const clock = signal(Date.now());
const firstMembers = signal<{ id: string; http: string }[]>([]);

export const members = computed((): Pick<Member, "id" | "http" | "alive" | "last_contact_ms">[] => cluster()?.members ?? firstMembers().map((m) => ({ ...m, alive: true, last_contact_ms: 0 })));

/** beginGroup takes the members that the document named. */
export function beginGroup(all: { id: string; http: string }[]): void {
  know(all);
  firstMembers.set(all);
}

/** lateBy reports whether the oldest change has waited for some ms. */
export function lateBy(ms: number): boolean {
  const oldest = pending()[0];
  return oldest !== undefined && clock() - Date.parse(oldest.at) > ms;
}

/** watch asks for the state of the nodes from time to time, and at once when something went wrong. */
export function watch(): void {
  const look = async () => {
    const answer = await ask("GET", "/v1/cluster", { patience: 3000 }).catch(() => undefined);
    if (answer?.status !== 200) return;
    const now = answer.body as Cluster;
    if (now.members.map((m) => m.http).sort().join() !== members().map((m) => m.http).sort().join()) reloadSoon();
    cluster.set(now);
    know(now.members);
  };
  effect(() => {
    trouble();
    moved();
    void look();
  });
  let ticks = 0;
  setInterval(() => {
    if (pending().length) clock.set(Date.now());
    if (++ticks % 20 === 0 && !document.hidden) void look();
  }, 500);
}

/** The policy of the document names the members, so a new one can be reached only after the page was loaded again. */
function reloadSoon(): void {
  document.addEventListener("visibilitychange", () => {
    const typing = [...document.querySelectorAll<HTMLInputElement>("input, textarea")].some((field) => field.matches(".draft") && field.value);
    if (document.hidden && !typing && pending().length === 0) location.reload();
  });
}

const isUp = (m: Pick<Member, "id" | "alive">) => m.alive !== false && !(moved() && nameOf(moved()!.from) === m.id && nameOf(node()) !== m.id && m.alive !== true);

/** marks has a mark for each node, and says how many are up. */
export function marks(): HTMLElement {
  const all = h("i", { "aria-hidden": "true" });
  const text = h("span");
  effect(() => {
    const up = members().filter(isUp).length;
    all.replaceChildren(...members().map((m) => h("u", { class: isUp(m) ? "" : "gone" })));
    text.textContent = up === members().length ? t.stored(up) : t.up(up, members().length);
  });
  return h("span", { class: "marks" }, all, text);
}

function about(m: Pick<Member, "id" | "alive" | "last_contact_ms">): string {
  if (!isUp(m)) return m.last_contact_ms > 0 ? t.noSign(t.seconds(Math.round(m.last_contact_ms / 1000))) : t.noSignAtAll;
  const does = [...(cluster()?.leader === m.id ? [t.leads] : []), ...(nameOf(node()) === m.id ? [t.answers] : [])];
  return does.join(", ") || t.isUp;
}

/** groupPanel says how the nodes are. */
export function groupPanel(): HTMLElement {
  const box = h("div", { class: "group" });
  effect(() => {
    const down = members().filter((m) => !isUp(m));
    const title = down.length === 1 ? t.isDown(down[0].id) : down.length ? t.areDown(down.length) : members().length === 1 ? t.alone : t.allUp;
    const m = moved();
    const text = m ? t.movedOn(nameOf(m.to), timeOf(m.at), (Math.ceil(m.took / 100) / 10).toFixed(1)) : down.length || members().length === 1 ? "" : t.allUpMore;
    const rows = members().map((one) => h("li", {}, h("u", { class: isUp(one) ? "" : "gone" }), h("span", {}, one.id), h("small", {}, about(one))));
    box.replaceChildren(h("h2", {}, title), ...(text ? [h("p", {}, text)] : []), h("ul", {}, ...rows));
  });
  return box;
}

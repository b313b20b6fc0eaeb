// The screen that shows everybody which nodes are up.

import { timeOf } from "../base/dates.ts";
import { secondsText, t } from "../base/messages.ts";
import type { Member } from "../base/types.ts";
import { effect, h } from "../base/view.ts";
import { currentNode, lastFailover, nodeName } from "../data/client.ts";
import { cluster, isUp, members } from "../ui/cluster.ts";
import { type ScreenSpec, scroller } from "../ui/screen.ts";

const texts = TEXTS("nodes");

function memberStatus(m: Pick<Member, "id" | "alive" | "last_contact_ms">): string {
  if (!isUp(m))
    return m.last_contact_ms > 0 ? t.noContactFor(secondsText(Math.round(m.last_contact_ms / 1000))) : t.noContact;
  const roles = [
    ...(cluster()?.leader === m.id ? [texts.leads] : []),
    ...(nodeName(currentNode()) === m.id ? [texts.answers] : []),
  ];
  return roles.join(", ") || texts.isUp;
}

/** clusterPanel shows the status of each node. */
function clusterPanel(): HTMLElement {
  const box = h("div", { class: "cluster" });
  effect(() => {
    const down = members().filter((m) => !isUp(m));
    const title =
      down.length === 1
        ? t.isDown(down[0].id)
        : down.length
          ? t.areDown(down.length)
          : members().length === 1
            ? texts.singleNode
            : texts.allUp;
    const m = lastFailover();
    const text = m
      ? texts.failedOver({ to: nodeName(m.to), time: timeOf(m.at), took: (Math.ceil(m.took / 100) / 10).toFixed(1) })
      : down.length || members().length === 1
        ? ""
        : texts.allUpMore;
    const rows = members().map((one) =>
      h("li", {}, h("u", { class: isUp(one) ? "" : "gone" }), h("span", {}, one.id), h("small", {}, memberStatus(one))),
    );
    box.replaceChildren(h("h2", {}, title), ...(text ? [h("p", {}, text)] : []), h("ul", {}, ...rows));
  });
  return box;
}

export function screen(): ScreenSpec {
  const rows = scroller();
  rows.append(clusterPanel());
  return { title: () => t.Nodes, back: "/settings", rows, order: () => [] };
}

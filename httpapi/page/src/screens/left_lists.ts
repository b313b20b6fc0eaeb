// The lists of a removed person. They belong to the admins, and are in nobody's navigation until they are shared.

import { t as common } from "../base/messages.ts";
import type { List } from "../base/types.ts";
import { h } from "../base/view.ts";
import { get } from "../data/client.ts";
import { problemText } from "../data/problems.ts";
import { onRefresh } from "../data/refresh.ts";
import { openShare } from "./share_sheet.ts";

const t = TEXTS("leftLists");

/** listsOf reads the lists of a person. */
async function listsOf(person: string): Promise<List[]> {
  const all: List[] = [];
  const query: Record<string, string> = { prefix: `${person}/`, limit: "1000", consistency: "auto" };
  for (;;) {
    const page = await get<{ lists: List[]; next?: string }>("/v1/lists", query);
    all.push(...page.lists);
    if (!page.next) return all;
    query.cursor = page.next;
  }
}

function listRow({ name, title = name.replace(/.*\//, ""), open }: List): HTMLElement {
  const onclick = (): void => openShare(name, t.title(title), t.help);
  const button = h("button", { class: "link", "aria-label": t.title(title), onclick }, t.handOver);
  return h("li", {}, h("span", { dir: "auto" }, title), h("small", {}, common.toDo(open)), button);
}

/** leftLists returns the lists of a removed person, each with a button that hands it over. */
export function leftLists(person: string): HTMLElement {
  const rows = h("ul", { class: "left" });
  const load = (): Promise<void> =>
    listsOf(person).then(
      (all) => rows.replaceChildren(...all.map(listRow)),
      (error) => rows.replaceChildren(h("li", { class: "late" }, problemText(error))),
    );
  void load();
  onRefresh(load);
  return rows;
}

// The links to all lists, in the sidebar and on the screen of lists.

import { t } from "../base/messages.ts";
import { computed, each, h, icon } from "../base/view.ts";
import { moveList, orderedLists } from "../data/preferences.ts";
import { listPath, route } from "../data/route.ts";
import { fullyLoaded, lists } from "../data/store.ts";
import { listDot, listTitle } from "./row.ts";
import { openEntries } from "./screen.ts";
import { isShared } from "./sharing.ts";
import { toast } from "./toast.ts";

/** listCounts returns how many open to-dos each list has. */
const listCounts = computed(() => {
  if (!fullyLoaded()) return new Map([...lists().values()].map((l) => [l.name, l.open]));
  const counts = new Map([...lists().values()].map((l) => [l.name, 0]));
  for (const e of openEntries()) counts.set(e.list, (counts.get(e.list) ?? 0) + 1);
  return counts;
});

let dragged = "";

/** makeDraggable lets the user reorder a list link by drag and drop. */
function makeDraggable(node: HTMLElement, list: string): void {
  node.addEventListener("dragstart", () => (dragged = list));
  node.addEventListener("dragover", (event) => {
    if (dragged === "" || dragged === list) return;
    event.preventDefault();
    node.classList.add("under");
  });
  node.addEventListener("dragleave", () => node.classList.remove("under"));
  node.addEventListener("drop", (event) => {
    event.preventDefault();
    node.classList.remove("under");
    const all = orderedLists().map((l) => l.name);
    const at = all.indexOf(list) + (all.indexOf(dragged) < all.indexOf(list) ? 1 : 0); // when dragged down, it lands after the target
    void moveList(dragged, all[at]).then((error) => error && toast(error));
  });
  node.addEventListener("dragend", () => (dragged = ""));
}

/** listLinks returns a link to each list that is not archived. */
export function listLinks(): HTMLElement {
  const links = h("ul", { class: "lists" });
  const known = computed(() => orderedLists().filter((l) => !l.archived));
  each(
    links,
    known,
    (l) => l.name,
    (l) => {
      const name = h("span", { dir: "auto" });
      const on = () => (route().view === "list" && route().list === l.name ? "page" : undefined);
      const node = h(
        "li",
        {},
        h(
          "a",
          { href: listPath(l.name), "aria-current": on },
          listDot(() => l.name),
          name,
          h(
            "small",
            { role: "img", "aria-label": t.shared, title: t.shared, hidden: () => !isShared(l.name) },
            icon("person"),
          ),
          h("b", {}, () => listCounts().get(l.name) ?? 0),
        ),
      );
      makeDraggable(node, l.name);
      return {
        node,
        update(now) {
          name.textContent = listTitle(now.name);
        },
      };
    },
  );
  return links;
}

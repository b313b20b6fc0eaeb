// The name and the colour of a list.

import { computed, effect, h } from "../base/view.ts";
import { displayName } from "../data/names.ts";
import { lists } from "../data/store.ts";

const ownTitle = (list: string): string => lists().get(list)?.title ?? list.replace(/.*\//, "");

/** The lists by their title in lower case. */
const namesakes = computed(() => Map.groupBy(lists().keys(), (list) => ownTitle(list).toLowerCase()));

/** listTitle returns the display name of a list. It names another owner if a second list has the same title. */
export function listTitle(list: string): string {
  const title = ownTitle(list);
  const isAmbiguous = (): unknown =>
    namesakes()
      .get(title.toLowerCase())
      ?.some((other) => other !== list);
  return list.includes("/") && isAmbiguous() ? `${title} (${displayName(list.split("/")[0])})` : title;
}

/** defaultColour returns a colour from 1 to 8. It follows from the id of a list, which ends in a serial number. A list that is not stored yet has no id. */
function defaultColour(list: string): number {
  const id = lists().get(list)?.id;
  const hash = (): number => [...list].reduce((sum, letter) => (6 * sum + letter.charCodeAt(0)) % 101, 0);
  return ((id ? Number.parseInt(id.slice(-1), 16) + 7 : hash()) % 8) + 1;
}

/** listDot returns a dot in the colour of a list. */
export function listDot(list: () => string): HTMLElement {
  const node = h("i");
  effect(() => {
    node.className = `dot c${defaultColour(list())}`;
    node.style.setProperty("--c", lists().get(list())?.colour ?? "");
  });
  return node;
}

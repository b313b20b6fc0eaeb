// The place of a to-do that is put back from the trash. The trash does not name it, so a node tells it only afterwards.

import type { Entry } from "../base/types.ts";
import { positionOf } from "./changes.ts";
import { inOrder, openIn } from "./listed.ts";
import { setPosition, storedPosition } from "./store.ts";

/**
 * returnToPlace gives a deleted to-do a position. It keeps one that the page remembers. Otherwise it goes before the sibling
 * that was added next, which is right unless somebody has moved one of the two.
 */
export function returnToPlace(e: Entry): void {
  const siblings = inOrder(openIn(e.list).filter((other) => other.parent === e.parent));
  const position = storedPosition(e);
  const lastPosition = storedPosition({ list: "", id: e.id }); // that of a to-do without a known place
  const isTaken = siblings.some((other) => positionOf(other) === position);
  if (position !== lastPosition && !isTaken) return;

  const [next] = siblings.filter(({ id }) => id > e.id).sort((a, b) => a.id - b.id);
  if (!next) {
    setPosition(e, lastPosition);
    return;
  }
  const previous = siblings[siblings.indexOf(next) - 1];
  const lowest = previous ? positionOf(previous) : positionOf(next) - 1;
  setPosition(e, (lowest + positionOf(next)) / 2);
}

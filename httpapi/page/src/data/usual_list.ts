// The list that the user has chosen with "Always add to LIST". The device keeps it for each person.

import { setting } from "../base/storage.ts";
import type { Signal } from "../base/view.ts";
import { person } from "./client.ts";
import { lists, mayWrite } from "./store.ts";

let kept: Signal<string> | undefined;

/** keptId returns the id of the list, which outlasts a new name. The person is not known before the page has started. */
function keptId(): Signal<string> {
  kept ??= setting(`add to ${person}`);
  return kept;
}

/** usualList returns the name of the chosen list. It returns undefined if that list is gone, archived, read-only or one of values. */
export function usualList(): string | undefined {
  const id = keptId()();
  return [...lists().values()].find((l) => id && l.id === id && !l.archived && !l.values && mayWrite(l.name))?.name;
}

/** setUsualList chooses a list. Without a name it ends the choice. */
export const setUsualList = (name = ""): void => keptId().set(lists().get(name)?.id ?? "");

// The button that extends a search, a filter or the trash to the lists of values.

import { t } from "../base/messages.ts";
import { h, type Signal } from "../base/view.ts";
import { hasValueLists } from "../data/preferences.ts";

/** valuesQuery returns the parameter with which a read of all lists includes those of values. */
export const valuesQuery = (isWanted: boolean): Record<string, string> => (isWanted ? { values: "true" } : {});

/** valuesButton returns a button that sets isIncluded. It shows while applies is true and lists of values are left out. */
export function valuesButton(isIncluded: Signal<boolean>, applies: () => unknown): HTMLElement {
  const hidden = (): boolean => isIncluded() || !applies() || !hasValueLists();
  const button = h("button", { class: "link", onclick: () => isIncluded.set(true) }, t.includeValues);
  return h("p", { class: "empty", hidden }, button);
}

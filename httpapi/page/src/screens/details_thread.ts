// The end of the details of a to-do: what people did with it.

import { dayAt, nearDay, shortDay } from "../base/dates.ts";
import type { Entry } from "../base/types.ts";
import { h } from "../base/view.ts";
import { displayName } from "../data/names.ts";
import { signedInAs } from "../data/session.ts";
import { mayWrite } from "../data/store.ts";
import { commentForm, unsentComment } from "./comment_form.ts";
import { commentList } from "./comments.ts";
import { showHistory } from "./history.ts";

const words = TEXTS("details");

/** lastDoneText is "Ann did it last, on 7 Jan.", or "" for a to-do that was never done. */
function lastDoneText({ completed, completed_by: by }: Entry): string {
  if (!completed) return "";
  const day = dayAt(completed);
  const when = nearDay(day) || TEXTS("turns").on(shortDay(day));
  if (!by) return words.doneLast(when);
  return by === signedInAs() ? words.youDidLast(when) : words.didLast({ name: displayName(by), when });
}

/** thread returns everything below the properties. Its elements are the last children of the panel, which is a scrolling flex column. */
export function thread(e: () => Entry): HTMLElement[] {
  const all = h("button", { class: "link", onclick: () => showHistory(e) }, TEXTS("history").all);
  const lastDone = h("p", { class: "last-done", hidden: () => e().id <= 0 }, () => lastDoneText(e()), " ", all);
  const unsent = unsentComment(() => (mayWrite(e().list) ? undefined : e()));
  return [...commentList(e), unsent, lastDone, commentForm(e)];
}

// The strip below the rows that explains why changes wait or rows are missing, and the mark on outdated rows.

import { dayAt, dayText, timeOf } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import { storageError } from "../base/storage.ts";
import { h, icon } from "../base/view.ts";
import { pending } from "../data/changes.ts";
import { nodeName, outage, signInAt } from "../data/client.ts";
import { unsentComments } from "../data/comment_counts.ts";
import { draftError } from "../data/drafts.ts";
import { maxEntries } from "../data/row_limit.ts";
import { currentAt } from "../data/snapshots.ts";
import { connected, isOutOfDate } from "../data/stream.ts";
import { isCatchingUp } from "../data/sync.ts";
import { members, pendingLongerThan } from "./cluster.ts";
import "./offline_strip.css";

/** age says when the rows were last current. */
function age(): string {
  const at = new Date(currentAt());
  return currentAt() ? ` ${t.asOf({ day: dayText(dayAt(at.toISOString())), time: timeOf(at) })}` : "";
}

/** isOffline reports whether no node with the cluster's present data answers. */
export const isOffline = (): boolean => outage() === "offline" || isOutOfDate();

/** unlessOffline returns a claim that there is nothing. Offline, it returns a text that speaks only of the device. */
export const unlessOffline = (claim: string): string => (isOffline() ? TEXTS("queue").nothingHere : claim);

function warning(): string {
  const waiting = pendingLongerThan(1000) ? pending().length : 0;
  if (storageError() && waiting + unsentComments()) return storageError();
  if (draftError()) return draftError();
  const all = members().length;
  if (outage() === "minority") return t.minority({ needed: Math.floor(all / 2) + 1, all });
  return isOffline() ? t.offline(waiting + unsentComments()) + age() : "";
}

export function offlineStrip(lacksRows?: () => boolean): HTMLElement {
  const text = (): string => (lacksRows?.() ? `${warning()} ${t.rowsMissing(maxEntries)}` : warning());
  const where = (): string => t.signInAt(nodeName(signInAt()));
  const signIn = h("a", { href: signInAt, target: "_blank", hidden: () => !signInAt() }, where);
  const kind = (): string => (text() ? "toast off on" : "toast off");
  return h("div", { class: kind, role: "status" }, icon("off"), h("span", {}, text, " ", signIn));
}

/** updatingMark says that the rows are not current yet, unless the strip says why. */
export function updatingMark(): HTMLElement {
  const hidden = (): boolean => (connected() && !isCatchingUp()) || warning() !== "";
  return h("div", { class: "updating", hidden }, h("span", {}, t.updating));
}

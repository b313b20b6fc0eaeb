// The history of a to-do: the words for a change, and the sheet "All changes".

import { dayAt, fullDay, reminderText, shortDay, timeOf, timeText, today } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import { repeatText } from "../base/repeat.ts";
import type { Entry } from "../base/types.ts";
import { isValue } from "../base/values.ts";
import { effect, h, scope, signal } from "../base/view.ts";
import { get, Unreachable } from "../data/client.ts";
import { displayName } from "../data/names.ts";
import { problemText } from "../data/problems.ts";
import { connected } from "../data/stream.ts";
import { fieldLabels } from "../ui/field_labels.ts";
import { sheet } from "../ui/sheet.ts";
import { bytesText } from "../ui/sizes.ts";

const words = TEXTS("history");

const pageSize = 50;

/** labels adds the fields about which a conflict never asks. */
const labels: Record<string, string> = {
  ...fieldLabels,
  start: words.start,
  tz: t.ownZone,
  repeat_from: words.repeatFrom,
  bytes: words.value,
};

export interface EntryChange {
  time: string;
  by?: string;
  op: string;
  action?: string;
  fields: Record<string, { from: unknown; to: unknown }>;
}

function valueText(name: string, value: unknown): string {
  if (!value) return "";
  if (name === "date" || name === "start") return fullDay(String(value));
  if (name === "bytes") return bytesText((value as { size: number }).size);
  if (name === "time") return timeText(String(value));
  if (name === "assignee") return displayName(String(value));
  if (name === "rotation") return (value as string[]).map(displayName).join(" → ");
  if (name === "remind") return (value as string[]).map(reminderText).join(", ");
  return name === "repeat" ? repeatText({ repeat: String(value) }) : String(value).slice(0, 40);
}

function fieldText(name: string, values: { from: unknown; to: unknown }, ofValue: boolean): string {
  if (name === "notes" && ofValue) return labels.bytes;
  const [field, from, to] = [labels[name], valueText(name, values.from), valueText(name, values.to)];
  if (name === "notes" || name === "parent") return field;
  if (name === "repeat_from") return words.set({ field, to: to === "done" ? words.completion : words.dueDate });
  return !from ? words.set({ field, to }) : to ? words.changed({ field, from, to }) : words.removed(field);
}

/** isImplied reports whether a field only came or went with another, such as a zone with its time. */
function isImplied(name: string, { time, repeat, bytes }: EntryChange["fields"]): boolean {
  if (name === "notes" && bytes) return Boolean(bytes.to); // they only describe the bytes
  if (name === "bytes") return !bytes.to; // new notes have replaced them
  if (name === "tz" && time) return !time.from || !time.to;
  if (name === "repeat_from" && repeat) return !repeat.to;
  return false;
}

/** changeText describes a change of a to-do. It is empty for fields that the page does not show. */
export function changeText({ op, action, fields }: EntryChange, ofValue = false): string {
  if (op === "add") return words.added;
  if (op === "delete") return words.deleted;
  if (op === "restore") return words.restored;
  if (op === "comment") return words.commented;
  if (op === "delete_comment") return words.deletedComment;
  if (action === "skip" && fields.date) return words.skipped(valueText("date", fields.date.from));
  if (action === "hand_over" && fields.assignee) return words.handed(valueText("assignee", fields.assignee.to));
  const { title, done, ...others } = fields;
  if (done) return done.to ? t.Done : words.reopened;
  const { from, to } = others.completed ?? {}; // a repeating to-do stays open
  if (from || to) return action !== "reopen" && String(to ?? "") > String(from ?? "") ? t.Done : words.reopened;
  return Object.entries(title ? { title, ...others } : others)
    .filter(([name]) => labels[name] && !isImplied(name, fields))
    .map(([name, values]) => fieldText(name, values, ofValue))
    .join(", ");
}

function rows(changes: EntryChange[], ofValue: boolean): HTMLElement[] {
  const texts = changes.map((change) => changeText(change, ofValue));
  return changes.flatMap(({ time, by }, i) => {
    const isRepeated = texts[i] === t.notes && texts[i - 1] === t.notes && changes[i - 1].by === by; // saved while typed
    if (!texts[i] || isRepeated) return [];
    const when = `${dayAt(time) === today() ? "" : `${shortDay(dayAt(time))}, `}${timeOf(new Date(time))}`;
    const about = h("small", {}, by && h("bdi", {}, displayName(by)), by && " · ", h("time", { datetime: time }, when));
    return h("div", { role: "listitem" }, about, h("p", { dir: "auto" }, texts[i]));
  });
}

/** showHistory opens the changes of a to-do, newest first. */
export function showHistory(e: () => Entry): void {
  const changes = signal<EntryChange[]>([]);
  const next = signal("");
  const problem = signal("");
  let reads = 0;
  const read = async (cursor: string): Promise<void> => {
    const number = ++reads;
    const path = `/v1/lists/${encodeURIComponent(e().list)}/entries/${e().id}/history`;
    try {
      const page = await get<{ changes: EntryChange[]; next?: string }>(path, {
        limit: String(pageSize),
        ...(cursor && { cursor }),
      });
      if (number !== reads) return;
      changes.set([...(cursor ? changes() : []), ...page.changes]);
      next.set(page.next ?? "");
      problem.set("");
    } catch (error) {
      if (number === reads) problem.set(error instanceof Unreachable ? words.offline : problemText(error));
    }
  };
  const [[note, ...content], dispose] = scope(() => {
    let rev = 0; // of the last read
    effect(() => {
      if (connected() && rev !== e().rev) void read("");
      rev = connected() ? e().rev : 0;
    });
    const list = h("div", { class: "history", role: "list", tabindex: 0, "aria-label": words.all });
    effect(() => list.replaceChildren(...rows(changes(), isValue(e()))));
    const more = h("button", { class: "btn plain", hidden: () => !next(), onclick: () => read(next()) }, words.more);
    const status = h("p", { class: "pad soft", role: "status" }, () => (connected() ? problem() : words.offline));
    return [h("span", {}, () => e().title), list, status, more];
  });
  sheet({ title: words.all, note, class: "history-sheet" }, ...content).addEventListener("close", dispose);
}

// What a person has to decide: changes in two places, changes to what was deleted, and what could not be stored.

import { effect, h } from "./view.ts";
import { type Change, entries, retry, settle, stuck } from "./changes.ts";
import { reminderText, when } from "./dates.ts";
import { repeatText } from "./repeat.ts";
import { t } from "./words.ts";
import type { Entry, Fields } from "./types.ts";

const long = (name: string) => name === "notes" || name === "title";

/** text says a value as the panel of a to-do does. */
function text(name: string, e: Fields): string {
  if (name === "date" || name === "time") return when(e);
  if (name === "repeat") return repeatText(e);
  if (name === "remind") return (e.remind ?? []).map(reminderText).join(", ");
  const value = e[name as keyof Fields];
  return Array.isArray(value) ? value.join(" ") : String(value ?? "");
}

const labels: Record<string, string> = { date: t.date, time: t.date, title: t.title, notes: t.notes, priority: t.priority, tags: t.tags, repeat: t.repeat, remind: t.remind, done: t.Done };

function question(c: Change): HTMLElement {
  const box = (title: string, says: string, no: string, yes: string) =>
    h("section", { class: "clash" }, h("h3", {}, title), h("p", { dir: "auto" }, says), h("button", { class: "main", onclick: () => settle(c) }, no), h("button", { onclick: () => retry(c) }, yes));
  if (c.kind === "clash") {
    const { list, id, set } = c.edits![0];
    const now: Entry | undefined = entries().find((e) => e.list === list && e.id === id);
    const name = Object.keys(set!).find((n) => labels[n]) ?? "title";
    const [theirs, mine] = [text(name, now ?? {}), text(name, set!)];
    const short = long(name) ? [t.theirText, t.myText] : [theirs || t.none, mine || t.none];
    return box(t.clash, t.clashText(labels[name], theirs, mine), t.keepTheirs(short[0]), t.useMine(short[1]));
  }
  if (c.kind === "lost") return box(t.lost, c.says, t.letGo, t.putBackChanged);
  if (c.kind === "backup") return box(t.restored, c.says, t.discard, t.retry);
  return box(t.failed, `${c.says}: ${c.stuck}`, t.discard, t.retry);
}

/** decisions shows what is to be decided about the changes that one asks for. */
export function decisions(about: (c: Change) => boolean): HTMLElement {
  const box = h("div", { class: "decisions" });
  effect(() => box.replaceChildren(...stuck().filter(about).map(question)));
  return box;
}

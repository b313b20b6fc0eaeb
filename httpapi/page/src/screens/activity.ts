// The dialog that shows who did what in a list.

import { dayAt, dayText, timeOf } from "../base/dates.ts";
import { t as common } from "../base/messages.ts";
import { effect, h, scope, signal } from "../base/view.ts";
import { get } from "../data/client.ts";
import { inList } from "../data/listed.ts";
import { displayName } from "../data/names.ts";
import { writersOf } from "../data/people.ts";
import { problemText } from "../data/problems.ts";
import { onRefresh, poll } from "../data/refresh.ts";
import { entryPath } from "../data/route.ts";
import { holdsValues } from "../data/store.ts";
import { peopleTexts } from "../ui/assignee.ts";
import { listTitle } from "../ui/row.ts";
import { isGuest } from "../ui/sharing.ts";
import { sheet } from "../ui/sheet.ts";
import { changeText, type EntryChange } from "./history.ts";
import "./activity.css";

interface Change extends EntryChange {
  id: number;
  title: string;
}

const pageSize = 50;
const maxRequests = 10; // for one page; a node may answer with empty pages in a busy cluster

const t = TEXTS("activity");

/** sectionMove identifies a change that only set a section. It is the same for all to-dos of a renamed section, and "" for other changes. */
const sectionMove = ({ op, time, by, fields }: Change): string =>
  op === "patch" && Object.keys(fields ?? {}).join() === "section" ? JSON.stringify([time, by, fields]) : "";

/** rows returns a row for each change. To-dos that got another section together share one. */
function rows(list: string, changes: Change[]): HTMLElement[] {
  const groups = Map.groupBy(changes, (change) => sectionMove(change) || change);
  return [...groups.values()].map((all) => row(list, all[0], all.length));
}

function row(list: string, change: Change, count: number): HTMLElement {
  const unlinked = count > 1 || change.op === "delete" || change.op === "move";
  const title = h("b", { dir: "auto" }, count > 1 ? t.several(count) : change.title);
  const what = change.op === "move" ? t.moved : changeText(change, holdsValues(list)) || t.changed;
  const line = h("span", {}, change.by && h("bdi", {}, displayName(change.by)), change.by && ": ", what);
  const text = unlinked
    ? h("div", {}, title, line)
    : h("a", { href: entryPath(list, change.id), "data-entry": "yes" }, title, line);
  return h("li", {}, h("time", { datetime: change.time }, timeOf(new Date(change.time))), text);
}

/** showActivity opens the changes of a list, newest first. */
export function showActivity(list: string): void {
  const changes = signal<Change[]>([]);
  const next = signal<string | undefined>(undefined); // "" after the last page
  const busy = signal(false);
  const problem = signal("");
  const none = isGuest(list) ? t.noneForGuest : t.none;
  let reads = 0;
  /** read adds a page to the changes. Without a cursor it replaces them, by at least so many if there are enough. */
  const read = async (by: string, cursor: string, atLeast = 0): Promise<void> => {
    const number = ++reads;
    const found: Change[] = [];
    const before = cursor ? changes() : [];
    busy.set(true);
    problem.set("");
    try {
      const lacksMore = (): boolean => found.length < atLeast || found.slice(-1).every(sectionMove);
      for (let left = maxRequests + atLeast / pageSize; left > 0 && lacksMore(); left--) {
        const query = { limit: String(pageSize), ...(by && { by }), ...(cursor && { cursor }) };
        const page = await get<{ changes: Change[]; next?: string }>(
          `/v1/lists/${encodeURIComponent(list)}/activity`,
          query,
        );
        if (number !== reads) return;
        found.push(...page.changes);
        cursor = page.next ?? "";
        if (!cursor) break;
      }
      changes.set([...before, ...found]);
      next.set(cursor);
    } catch (error) {
      if (number !== reads) return;
      if (atLeast === 0) {
        changes.set(before);
        next.set(cursor || undefined);
      }
      problem.set(problemText(error));
    }
    busy.set(false);
  };
  const [content, dispose] = scope(() => {
    const person = h("select", { "aria-label": t.who, onchange: () => read(person.value, "") });
    effect(() => {
      const chosen = person.value;
      person.replaceChildren(
        ...["", ...(writersOf(list) ?? [])].map((name) =>
          h("option", { value: name, selected: name === chosen }, name ? displayName(name) : t.all),
        ),
      );
    });
    const days = h("div", { onclick: (event) => (event.target as Element).closest("a") && box.close() });
    effect(() => {
      const byDay = [...Map.groupBy(changes(), (change) => dayAt(change.time))];
      days.replaceChildren(
        ...byDay.flatMap(([day, some]) => [h("h3", {}, dayText(day)), h("ol", {}, ...rows(list, some))]),
      );
    });
    let shownEntries = inList(list);
    const reread = (): Promise<void> => {
      shownEntries = inList(list);
      return read(person.value, "", changes().length);
    };
    const hasChanged = (): boolean =>
      inList(list).length !== shownEntries.length || inList(list).some((e, i) => e !== shownEntries[i]);
    onRefresh(reread);
    poll(() => hasChanged() && !busy() && reread());
    const more = (): unknown => busy() || read(person.value, next() ?? "");
    return h(
      "div",
      { class: "activity", "aria-busy": () => String(busy()) },
      person,
      days,
      h("p", { role: "status" }, () => problem() || (next() === "" && changes().length === 0 ? none : "")),
      h("button", { class: "link", hidden: () => !next() && !problem(), onclick: more }, () =>
        problem() ? common.retry : t.more,
      ),
    );
  });
  const title = `${peopleTexts.activity}: ${listTitle(list)}`;
  const box = sheet(
    { title, note: isGuest(list) ? t.sinceShared : undefined, class: "form", full: true, list },
    content,
  );
  box.addEventListener("close", dispose);
  void read("", "");
}

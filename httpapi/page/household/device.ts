// One person's page without its screens. It reads a command from each line of its input, and answers with what the person sees.

import { machine, saveDatabase, stores, wake } from "./browser.ts";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { due } from "../src/base/dates.ts";
import type { Entry, InitialData } from "../src/base/types.ts";
import { changedBy } from "../src/data/changed_by.ts";
import { blockedChanges, type Change, dequeue, entries, findEntry, outcomeHandlers, pending, quickAdd, retry } from "../src/data/changes.ts";
import { fullyLoaded } from "../src/data/store.ts";
import { initData, synchronize } from "../src/data/sync.ts";
import { complete, setFields } from "../src/ui/actions.ts";
import { setWhen } from "../src/ui/schedule.ts";
import { addSection, moveSection, renameSection, sectionNames } from "../src/ui/section_edits.ts";

const list = process.env.LIST;

/** nameOf returns the first word of a title. A line that was typed offline still has its date in the title. */
const nameOf = (e?: Entry) => e?.title.split(" ")[0];
const open = () => entries().filter((e) => e.list === list && !e.done);
const todo = (name: string) => open().find((e) => nameOf(e) === name);

/** The messages about changes that had no effect, by the number of the change. */
const told: Record<number, string> = {};
let sending = 0;
machine.onWrite = () => (sending = pending()[0]?.n);
outcomeHandlers.failed = (text) => (told[sending] = text);

function question(c: Change) {
  const { id = 0, set = {} } = c.edits?.[0] ?? {};
  const field = "time" in set ? "when" : Object.keys(set)[0];
  const by = c.kind === "clash" ? changedBy(c, field === "when" ? "time" : field) : "";
  return { n: c.n, reason: c.stuck, todo: nameOf(findEntry(list, id)) ?? c.says, field, value: set[field] ?? set.time, by };
}

function screen() {
  const todos = open().map((e) => {
    const { day, time } = due(e);
    return { name: nameOf(e), when: `${day} ${time}`.trim(), notes: e.notes, assignee: e.assignee, section: e.section, completed: e.completed };
  });
  const waiting = pending().map((c) => c.n);
  return { loaded: fullyLoaded(), todos, sections: sectionNames(list), waiting, questions: blockedChanges().map(question), told };
}

const blocked = (n: number) => blockedChanges().find((c) => c.n === n);

/** The commands. Each change goes through the function that the page's own control calls. */
const commands = {
  look() {},
  wake: ({ now, zone, online, losesReply }) => (wake(now, zone, online), (machine.losesReply = losesReply)),
  add: ({ value, section }) => quickAdd({ list, text: value, literal: [], shown: { title: value }, section: section || undefined }),
  tick: ({ name }) => complete([todo(name)]),
  edit: ({ name, field, value }) => (field === "when" ? setWhen([todo(name)], value) : setFields([todo(name)], { [field]: value })),
  addSection: ({ name }) => addSection(list, name),
  moveSection: ({ name, by }) => moveSection(list, name, by),
  renameSection: ({ name, value }) => renameSection(list, name, value),
  keepTheirs: ({ n }) => dequeue(blocked(n)),
  useMine: ({ n }) => retry(blocked(n)),
};

/** embedded returns the data in a document of the node. */
async function embedded(path: string): Promise<InitialData> {
  const html = await (await fetch(path, { headers: { Accept: "text/html" } })).text();
  return JSON.parse(/id="start"[^>]*>(.*?)<\/script>/s.exec(html)[1]);
}

if (machine.online) stores.picture.shell = await embedded("/shell"); // the service worker keeps it for a start without a connection
const start = machine.online ? await embedded("/") : (stores.picture.shell as InitialData);
initData(start);
await new Promise<void>((subscribed) => void synchronize(start, { inBackground: () => false, onItem() {}, subscribed }));

for await (const line of createInterface({ input: process.stdin })) {
  const command = JSON.parse(line);
  await commands[command.do](command);
  console.log(JSON.stringify(screen()));
}
await sleep(50); // the page saves its copy a moment after a change
saveDatabase();
process.exit(0);

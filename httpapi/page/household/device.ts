// One person's page without its screens. It reads a command from each line of its input, and answers with what the person sees.

import { closeDatabase, machine, saveDatabase, stores, wake } from "./browser.ts";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { due } from "../src/base/dates.ts";
import type { Entry, InitialData } from "../src/base/types.ts";
import { changedBy } from "../src/data/changed_by.ts";
import { blockedChanges, type Change, dequeue, editList, entries, findEntry, guesses, outcomeHandlers, pending, quickAdd, undo } from "../src/data/changes.ts";
import { keepLaterDates } from "../src/data/later_dates.ts";
import { discard, outbox, post, startOutbox, targetOf } from "../src/data/outbox.ts";
import { followFilter } from "../src/data/searches.ts";
import { fullyLoaded } from "../src/data/store.ts";
import { connected } from "../src/data/stream.ts";
import { canReopen, caseless, indexOf } from "../src/data/suggestions.ts";
import { initData, synchronize } from "../src/data/sync.ts";
import { deleteDone } from "../src/data/whole_list.ts";
import { reopenSuggestion } from "../src/screens/reopen_suggestion.ts";
import { complete, deleteEntries, moveToList, setFields, skip, takeBack } from "../src/ui/actions.ts";
import { saveWhens } from "../src/ui/schedule.ts";
import { addSection, moveSection, renameSection, sectionNames } from "../src/ui/section_edits.ts";
import { currentToast } from "../src/ui/toast.ts";
import { readWhens } from "../src/ui/when_words.ts";
import { retry } from "../src/screens/retry.ts";

const list = process.env.LIST;
const shop = list.replace("home", "shop");

/** nameOf returns the first word of a title. A line that was typed offline still has its date in the title. */
const nameOf = (e?: Entry) => e?.title.split(" ")[0];
const open = () => entries().filter((e) => e.list === list && !e.done);
const todo = (name: string) => entries().find((e) => !e.done && nameOf(e) === name);
const items = () => entries().filter((e) => e.list === shop);

/** The messages about changes that had no effect, by the number of the change. */
const told: Record<number, string> = {};
let sending = 0;
let requestsLeft = Number(process.env.REQUESTS || Infinity); // until the link is cut
let isClosed = false; // the database has nothing of what happens afterwards
machine.onRequest = () => {
  sending = pending()[0]?.n;
  if (requestsLeft-- !== 0) return;
  machine.online = false;
  isClosed = process.env.CLOSES === "true";
  if (isClosed) saveDatabase();
};
outcomeHandlers.dropped = (c, text) => (told[c.n] = text);
outcomeHandlers.failed = (text) => (told[sending] = text);
const confirmed: Record<number, boolean> = {};
const announce = outcomeHandlers.made;
outcomeHandlers.made = (c, stored, wasAnnounced) => {
  confirmed[c.n] = Boolean(stored);
  if (!c.typed) announce(c, stored, wasAnnounced); // the toast of a new to-do looks at the rows
};

let filter: ReturnType<typeof followFilter> | undefined; // of the open filter screen

function question(c: Change) {
  const { list = "", id = 0, set = {} } = c.edits?.[0] ?? {};
  const field = "time" in set ? "when" : Object.keys(set)[0];
  const by = c.kind === "clash" ? changedBy(c, field === "when" ? "time" : field) : "";
  return { n: c.n, reason: c.stuck, todo: nameOf(findEntry(list, id)) ?? c.says, field, value: String(set[field] ?? set.time ?? ""), by };
}

function screen() {
  const whenOf = (e: Entry) => `${due(e).day} ${due(e).time}`.trim();
  const todos = open().map((e) => ({ name: nameOf(e), when: whenOf(e), notes: e.notes, assignee: e.assignee, section: e.section, tags: e.tags, completed: e.completed }));
  const inAllLists = entries().filter((e) => !e.done);
  const knowsDates = inAllLists.every((e) => !e.repeat || guesses.afterTick(e));
  const alone = { open: inAllLists.map((e) => ({ list: e.list, name: nameOf(e), when: whenOf(e) })), knowsDates };
  const waiting = pending().map((c) => c.n);
  const stuckComments = outbox().filter((w) => w.stuck).length;
  const shopping = { items: items().toSorted((a, b) => a.id - b.id), confirmed, comments: outbox().length - stuckComments, stuckComments };
  const texts = { toast: currentToast()?.text, filtered: filter?.found()?.isOld ? ["old"] : filter?.found()?.entries.map((e) => e.title) };
  return { ...shopping, ...alone, ...texts, cut: requestsLeft < 0, connected: connected(), loaded: fullyLoaded(), todos, sections: sectionNames(list), waiting, questions: blockedChanges().map(question), told };
}

const blocked = (n: number) => blockedChanges().find((c) => c.n === n);

/** putOnList does what the add field does with a title. */
function putOnList({ name }): void {
  const earlier = indexOf(items()).get(caseless(name))?.e;
  const typed = { list: shop, text: name, literal: [name], shown: { title: name } };
  if (earlier && canReopen(earlier)) reopenSuggestion(earlier, {}, typed);
  else quickAdd(typed);
}

/** typeWhen does what the When sheet does with a text. */
const typeWhen = async (e: Entry, text: string) => saveWhens([e], await readWhens(text, [due(e)]));

/** correct replaces the second word of a title, as its row shows it. */
function correct({ name, value }): void {
  const [, , ...rest] = todo(name).title.split(" ");
  setFields([todo(name)], { title: [name, value, ...rest].join(" ") });
}

const setTags = (name: string, change: (tags: string[]) => string[]) => setFields([todo(name)], { tags: [...new Set(change(todo(name).tags ?? []))].sort() });

/** The commands. Each change goes through the function that the page's own control calls. */
const commands = {
  look() {},
  wake: ({ now, zone, online, hangs, losesReply }) => (wake(now, zone, online, hangs), (machine.losesReply = losesReply)),
  add: ({ value, section }) => quickAdd({ list, text: value, literal: [], shown: { title: value }, section: section || undefined }),
  tick: ({ name }) => complete([todo(name)]),
  edit: ({ name, field, value }) => (field === "when" ? typeWhen(todo(name), value) : setFields([todo(name)], { [field]: value })),
  addTo: ({ list, value }) => quickAdd({ list, text: value, literal: [], shown: { title: value } }),
  addSubtask: ({ name, value }) => quickAdd({ list: todo(name).list, text: value, literal: [], shown: { title: value }, parent: todo(name).id }),
  correct,
  addTag: ({ name, value }) => setTags(name, (tags) => [...tags, value]),
  removeTag: ({ name, value }) => setTags(name, (tags) => tags.filter((tag) => tag !== value)),
  takeBack: ({ name }) => takeBack(todo(name)),
  skip: ({ name }) => skip(todo(name)),
  delete: ({ name }) => deleteEntries([todo(name)]),
  undo: () => undo(),
  move: ({ name, list }) => moveToList([todo(name)], list),
  addList: ({ list }) => editList({ op: "add", list }, list),
  deleteList: ({ list }) => editList({ op: "delete", list }, list),
  addSection: ({ name }) => addSection(list, name),
  moveSection: ({ name, by }) => moveSection(list, name, by),
  renameSection: ({ name, value }) => renameSection(list, name, value),
  addPrivate: ({ value }) => quickAdd({ list: "own", text: value, literal: [], shown: { title: value } }),
  editPrivate: ({ value }) => setFields([entries().find((e) => e.list === "own")], { notes: value }),
  putOnList,
  buy: ({ id }) => complete([findEntry(shop, id)]),
  comment: ({ id, value }) => post(targetOf(findEntry(shop, id)), { text: value }),
  discardComments: () => outbox().forEach(discard),
  deleteDone: () => deleteDone(shop),
  closeDatabase,
  keepTheirs: ({ n }) => dequeue(blocked(n)),
  useMine: ({ n }) => retry(blocked(n)),
};

/** embedded returns the data in a document of the node. */
async function embedded(path: string): Promise<InitialData> {
  const html = await (await fetch(path, { headers: { Accept: "text/html" } })).text();
  return JSON.parse(/id="start"[^>]*>(.*?)<\/script>/s.exec(html)[1]);
}

const start = (stores.picture.shell as InitialData) ?? (await embedded("/")); // the service worker starts each later visit from its copy
stores.picture.shell ??= await embedded("/shell");
initData(start);
await new Promise<void>((subscribed) => void synchronize(start, { inBackground: () => false, onItem() {}, subscribed }));
await startOutbox();
await keepLaterDates();
if (process.env.FILTER) filter = followFilter(() => process.env.FILTER, () => ({}));

for await (const line of createInterface({ input: process.stdin })) {
  const command = JSON.parse(line);
  if (command.do !== "look") currentToast.set(undefined);
  await commands[command.do](command);
  console.log(JSON.stringify(screen()));
}
await sleep(50); // the page saves its copy a moment after a change
if (!isClosed) saveDatabase();
process.exit(0);

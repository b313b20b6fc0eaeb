// Uses `todo mcp` through the official client. The token may use the lists home and many, but not diary.
import assert from "node:assert/strict";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StdioClientTransport } from "@modelcontextprotocol/sdk/client/stdio.js";

const [command, server, token, readToken, guestToken] = process.argv.slice(2);

async function connect(secret, ...flags) {
  const client = new Client({ name: "test", version: "1" });
  client.onerror = (error) => assert.fail(error); // such as a line on standard output that is no message
  const env = { HOME: process.cwd(), TZ: "Asia/Tokyo", TODO_SERVER: server, TODO_TOKEN: secret };
  await client.connect(new StdioClientTransport({ command, args: ["mcp", ...flags], env }));
  return client;
}

let client = await connect(token);
const tools = async () => (await client.listTools()).tools.map((t) => `${t.name}${t.annotations.readOnlyHint ? "" : "!"}`).sort();

async function call(name, args) {
  const result = await client.callTool({ name, arguments: args });
  assert.ok(!result.isError, `${name} ${JSON.stringify(args)}: ${result.content[0].text}`);
  assert.deepEqual(JSON.parse(result.content[0].text), result.structuredContent);
  return result.structuredContent;
}

async function refused(name, args, says) {
  const result = await client.callTool({ name, arguments: args });
  assert.ok(result.isError, `${name} ${JSON.stringify(args)} was not refused`);
  assert.match(result.content[0].text, says);
}

const titles = async (args) => (await call("find_entries", args)).entries.map((e) => e.title);
const reading = ["find_entries", "get_entry", "list_lists"];
assert.deepEqual(await tools(), [...reading, "add_comment!", "add_entry!", "complete_entry!", "delete_entry!", "patch_entry!", "undo!"].sort());
assert.deepEqual((await call("list_lists", {})).lists.map((l) => l.name), ["home", "many"]);

const added = await call("add_entry", { list: "home", quick: "Water the plants 2091-03-05 9am every week #garden p2", notes: "Not the cactus" });
const plants = { list: "home", id: added.entry.id };
const some = (e) => [e.title, e.date, e.time, e.tags, e.priority, e.notes];
assert.deepEqual(some(added.entry), ["Water the plants", "2091-03-05", "09:00", ["garden"], 2, "Not the cactus"]);

const found = await call("find_entries", { filter: "#garden | p1", words: 'CACTUS "water' });
assert.deepEqual(found.entries.map((e) => [e.id, e.notes, e.has_notes, e.etag]), [[plants.id, undefined, true, added.entry.etag]]);
assert.match(found.now, /\+09:00$/);
assert.deepEqual(await titles({ filter: "#garden | p1", words: "milk" }), []);
assert.deepEqual(await titles({ words: "milk" }), ["Milk"]);
const first = await call("find_entries", { list: "many" });
const second = await call("find_entries", { list: "many", cursor: first.next });
assert.deepEqual([first.entries.length, second.entries.map((e) => e.id), second.next], [50, [51], undefined]);

// A repeated completion skips no date.
const { etag } = await call("get_entry", plants);
const done = await call("complete_entry", { ...plants, etag });
assert.equal(done.entry.date, "2091-03-12");
await refused("complete_entry", { ...plants, etag }, /get_entry/);
await refused("complete_entry", { ...plants, etag: "*" }, /./);
await refused("complete_entry", { ...plants, etag: "" }, /etag/);
await refused("complete_entry", plants, /etag/);
assert.equal((await call("get_entry", plants)).date, "2091-03-12");
assert.match((await call("patch_entry", { ...plants, reopen: true })).remarks[0], /undo/);
assert.ok((await call("undo", { rev: done.rev })).rev > done.rev);

const patched = await call("patch_entry", { ...plants, title: "Water the ferns", priority: 0 });
assert.deepEqual(some(patched.entry), ["Water the ferns", "2091-03-05", "09:00", ["garden"], undefined, "Not the cactus"]);
await refused("patch_entry", { ...plants, etag, title: "Lost" }, /get_entry/);
assert.equal((await call("patch_entry", { ...plants, time: "" })).entry.time, undefined);
const undated = (await call("patch_entry", { ...plants, date: "", tags: [] })).entry;
assert.deepEqual([undated.date, undated.repeat, undated.tags], [undefined, undefined, undefined]);
assert.equal((await call("complete_entry", { ...plants, etag: undated.etag })).entry.done, true);
assert.equal((await call("patch_entry", { ...plants, reopen: true })).entry.done, false);

for (let n = 1; n <= 51; n++) assert.equal((await call("add_comment", { ...plants, text: `Day ${n}` })).id, n);
const { comments, comment_count: count } = await call("get_entry", plants);
assert.deepEqual([count, comments.length, comments[0].text, comments.at(-1).text], [51, 50, "Day 2", "Day 51"]);
await refused("add_comment", { ...plants, text: " " }, /empty/);
await refused("add_comment", { list: "diary", id: 1, text: "Peek" }, /./);

// A new date postpones one occurrence, unless the call names the series.
const { entry } = await call("add_entry", { list: "many", quick: "Rent every month on the 1st starting 2091-03-01" });
const rent = { list: "many", id: entry.id };
for (const [move, says, next] of [
  [{ date: "2091-03-03" }, /only the current occurrence/, "2091-04-01"],
  [{ date: "2091-04-05", series: true }, /every month on the 5th/, "2091-05-05"],
  [{ date: "2091-04-07", series: true, repeat: "FREQ=MONTHLY;BYMONTHDAY=5" }, /every month on the 7th/, "2091-05-07"],
  [{ date: "2091-05-31", repeat: "FREQ=MONTHLY" }, /skips June 2091/, "2091-07-31"],
]) {
  const moved = await call("patch_entry", { ...rent, ...move });
  assert.equal(moved.entry.date, move.date);
  assert.match(moved.remarks.join(), says);
  assert.equal((await call("complete_entry", { ...rent, etag: moved.entry.etag })).entry.date, next);
}

const deleted = await call("delete_entry", plants);
assert.deepEqual(await titles({ list: "home" }), ["Milk"]);
await call("undo", { rev: deleted.rev });

// A done entry stays while it has an open subtask.
const trip = { list: "home", id: (await call("add_entry", { list: "home", quick: "Trip" })).entry.id };
const refund = { list: "home", id: (await call("add_entry", { list: "home", quick: "Refund", parent: trip.id })).entry.id };
await call("complete_entry", { ...trip, etag: (await call("get_entry", trip)).etag });
await refused("delete_entry", trip, /open subtask/);
await call("delete_entry", refund);
await call("delete_entry", trip);

// Gemini refuses a list of types, and some clients then send the value as a string.
for (const tool of (await client.listTools()).tools) {
  for (const [name, { type }] of Object.entries(tool.inputSchema.properties)) assert.equal(typeof type, "string", `${tool.name} ${name}`);
}
const bill = { list: "home", id: `${(await call("add_entry", { list: "home", quick: "Rent 2091-03-01 9am every month", notes: null, parent: "" })).entry.id}` };
const patch = async (args) => some((await call("patch_entry", { ...bill, ...args })).entry);
assert.deepEqual(await patch({ tags: '["a","b"]', priority: "1", notes: "n", etag: null, reopen: "false" }), ["Rent", "2091-03-01", "09:00", ["a", "b"], 1, "n"]);
await refused("patch_entry", { ...bill, priority: "high" }, /priority/);

// Some models fill in every argument.
const empty = { title: "", date: "", time: "", repeat: "", priority: 0, tags: [], notes: "", section: "", assignee: "" };
const renamed = await call("patch_entry", { ...bill, ...empty, section: null, title: "Pay" });
assert.deepEqual([...some(renamed.entry), renamed.entry.repeat], ["Pay", "2091-03-01", "09:00", ["a", "b"], 1, "n", "FREQ=MONTHLY"]);
assert.match(renamed.remarks[0], /left as they are: assignee, date, notes, priority, repeat, tags, time;/);
await refused("patch_entry", { ...bill, ...empty }, /remove/);
assert.deepEqual(await patch({ ...empty, remove: ["tags", "notes"] }), ["Pay", "2091-03-01", "09:00", undefined, 1, undefined]);
assert.deepEqual(await patch({ remove: "priority, date", tags: "c" }), ["Pay", undefined, undefined, ["c"], undefined, undefined]);
await refused("patch_entry", { ...bill, remove: ["title"] }, /title/);
await refused("patch_entry", { ...bill, remove: ["notes"], notes: "n" }, /leave one/);

// Long comments and titles come in pages, each once. Notes come whole.
const notes = "n".repeat(16 << 10);
await patch({ notes });
for (let n = 1; n <= 12; n++) await call("add_comment", { ...bill, text: "語".repeat(1300) });
const ids = [];
for (let before = 0; before !== undefined; ) {
  const got = await call("get_entry", { ...bill, comments_before: before });
  assert.ok(got.notes === notes && Buffer.byteLength(JSON.stringify(got.comments)) < 25_000);
  ids.unshift(...got.comments.map((c) => c.id));
  before = got.remarks?.[0].match(/comments_before (\d+)/)[1];
}
assert.deepEqual(ids, [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]);
for (let n = 1; n <= 20; n++) await call("add_entry", { list: "many", quick: `long ${"語".repeat(900)}` });
const long = new Set();
for (let cursor = ""; cursor !== undefined; ) {
  const got = await call("find_entries", { words: "long", cursor });
  assert.ok(Buffer.byteLength(JSON.stringify(got.entries)) < 25_000 && got.entries.every((e) => !long.has(e.id) && long.add(e.id)));
  cursor = got.next;
}
assert.equal(long.size, 20);

await refused("patch_entry", plants, /at least one field/);
await refused("patch_entry", { ...plants, date: "soon" }, /date/);
await refused("patch_entry", { ...plants, colour: "red" }, /colour/);
await refused("get_entry", { list: "home", id: -1 }, /id/);
await refused("find_entries", { filter: "due<" }, /column/);
await refused("find_entries", { list: "hoem" }, /list/);
await refused("get_entry", { list: "diary", id: 1 }, /./);
await refused("add_entry", { list: "diary", quick: "Peek" }, /./);
assert.deepEqual(await titles({ words: "secret" }), []);
await client.close();

client = await connect(token, "--read-only");
assert.deepEqual(await tools(), reading);
await assert.rejects(call("delete_entry", plants), /delete_entry/);
await client.close();

client = await connect(readToken);
await refused("delete_entry", plants, /may not/);
await client.close();

// Every tool knows a shared list by its short name.
client = await connect(guestToken);
assert.deepEqual(await titles({ list: "home", words: "milk" }), ["Milk"]);
assert.equal((await call("get_entry", { list: "home", id: 1 })).list, "ann/home");
assert.equal((await call("add_entry", { list: "home", quick: "Tea" })).entry.list, "ann/home");
await client.close();

// Everybody with an account. The browser keeps a copy, so that names and Share also work offline.

import { dbGet, dbPut } from "../base/storage.ts";
import { effect, type Signal, signal, untrack } from "../base/view.ts";
import { get } from "./client.ts";
import { accounts } from "./names.ts";
import { signedInAs } from "./session.ts";
import { connected } from "./stream.ts";

export interface Person {
  name: string;
  role: "member" | "admin" | "dismissed";
  since: string;
  display_name?: string;
  invited?: boolean;
  newcomer?: boolean;
}

/** All people, removed ones too, the oldest account first. */
export const people: Signal<Person[]> = signal<Person[]>([]);

/** me returns the user's account, once it is known. */
export const me = (): Person | undefined => people().find((p) => p.name === signedInAs());

function show(all: Person[]): void {
  const names = all.map((p) => ({ name: p.name, display: p.display_name, removed: p.role === "dismissed" }));
  people.set(all);
  if (JSON.stringify(names) !== JSON.stringify(accounts())) accounts.set(names); // every row with a person depends on it
}

let reads = 0;

/** readPeople reads all people. It throws as get does. */
export async function readPeople(): Promise<void> {
  const read = ++reads;
  const reply = await get<{ people: Person[] }>("/v1/people");
  if (read !== reads) return;
  show(reply.people.sort((a, b) => Date.parse(a.since) - Date.parse(b.since)));
  await dbPut("picture", "people", people());
}

/** keepPeople shows the saved people, and reads them whenever the page connects. A new name makes no event. */
export async function keepPeople(): Promise<void> {
  const saved = await dbGet<Person[]>("picture", "people");
  if (Array.isArray(saved) && !reads) show(saved);
  effect(() => void (connected() && untrack(readPeople).catch(() => {})));
}

// Everybody with an account. The browser keeps a copy, so that names and Share also work offline.

import { dbGet, dbPut } from "../base/storage.ts";
import { effect, type Signal, signal, untrack } from "../base/view.ts";
import { get } from "./client.ts";
import { accounts, nameHandlers } from "./names.ts";
import { isAdmin } from "./role.ts";
import { signedInAs } from "./session.ts";
import { connected } from "./stream.ts";

export interface Person {
  name: string;
  role: "member" | "admin" | "program" | "dismissed";
  since: string;
  display_name?: string;
  invited?: boolean;
  newcomer?: boolean;
  unconfirmed_targets?: number;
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
  const own = me();
  if (own) isAdmin.set(own.role === "admin");
  await dbPut("picture", "people", people());
}

/** refreshPeople reads all people if the page is in view. A failure leaves the old ones. */
export function refreshPeople(): void {
  if (!document.hidden) untrack(readPeople).catch(() => {});
}

/**
 * keepPeople shows the saved people. Accounts change without an event, so it reads them whenever the page connects or comes
 * into view, and once for each unknown name.
 */
export async function keepPeople(): Promise<void> {
  const saved = await dbGet<Person[]>("picture", "people");
  if (Array.isArray(saved) && !reads) show(saved);
  effect(() => void (connected() && untrack(readPeople).catch(() => {})));
  document.addEventListener("visibilitychange", () => connected() && refreshPeople());

  const asked = new Set<string>();
  let timer = 0;
  nameHandlers.unknown = (name) => {
    if (!untrack(people).length || !reads || asked.has(name)) return;
    asked.add(name);
    clearTimeout(timer);
    timer = window.setTimeout(refreshPeople, 100);
  };
}

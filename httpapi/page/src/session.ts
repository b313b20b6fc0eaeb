// The user's session, in a cluster with accounts.

import { signal, until } from "./view.ts";
import { pending } from "./changes.ts";
import { deleteDatabase } from "./storage.ts";
import { sleep } from "./client.ts";
import { unsubscribe } from "./push.ts";
import { t } from "./messages.ts";
import type { Problem } from "./types.ts";

/** The name of the signed-in user, or "" without accounts. */
export const signedInAs = signal("");

/** requestWithCookie calls an endpoint that needs the session cookie instead of a page token. It throws a message for the user. */
export async function requestWithCookie<T>(method: string, path: string, body?: unknown): Promise<T> {
  const reply = await fetch(path, { method, headers: body ? { "Content-Type": "application/json" } : {}, body: body === undefined ? undefined : JSON.stringify(body), cache: "no-store" }).catch(() => undefined);
  const text = await reply?.text().catch(() => "");
  const json: unknown = text && /json/.test(reply!.headers.get("Content-Type") ?? "") ? JSON.parse(text) : undefined;
  if (reply?.ok) return json as T;
  throw (json as Problem | undefined)?.detail ?? t.offline(0);
}

/** signOut ends the session and Web Push, and deletes the user's data from this browser. */
export async function signOut(): Promise<void> {
  const allSaved = () => pending().length === 0;
  if (!allSaved()) await Promise.race([until(allSaved), sleep(2000)]); // let requests in flight finish
  if (!allSaved() && !confirm(t.signOutLoses(pending().length))) return;
  const reply = await fetch("/v1/session", { method: "DELETE" }).catch(() => undefined); // authenticated by the cookie
  if (!reply || (reply.status !== 204 && reply.status !== 401)) return alert(t.offline(0));
  await Promise.race([unsubscribe(), sleep(2000)]);
  await deleteDatabase();
  location.assign("/signin");
}

// The user's session, in a cluster with accounts.

import { signal, until } from "../base/view.ts";
import { pending } from "./changes.ts";
import { dbGetAll, deleteDatabase, leave } from "../base/storage.ts";
import { authHeader, currentNode, nodeName, outage, personHeader, renewToken, request, sleep, wroteWithoutIndex } from "./client.ts";
import { problemText } from "./problems.ts";
import { unsubscribe } from "./push.ts";
import { t } from "../base/messages.ts";

const texts = TEXTS("queue");

/** The name of the signed-in user, or "" without accounts. */
export const signedInAs = signal("");

/** requestWithCookie calls an endpoint that needs the session cookie instead of a page token. It throws a message for the user. */
export async function requestWithCookie<T>(method: string, path: string, body?: unknown): Promise<T> {
  const reply = await fetch(path, { method, headers: { ...personHeader(), ...(body ? { "Content-Type": "application/json" } : {}) }, body: body === undefined ? undefined : JSON.stringify(body), cache: "no-store" }).catch(() => undefined);
  const text = await reply?.text().catch(() => "");
  const json: unknown = text && /json/.test(reply!.headers.get("Content-Type") ?? "") ? JSON.parse(text) : undefined;
  if (reply?.ok && method !== "GET") wroteWithoutIndex();
  if (reply?.ok) return json as T;
  if (reply?.status === 401) void renewToken(); // it leaves if the session has ended, or if somebody else has signed in
  if (json) throw problemText(json);
  throw outage() === "offline" || currentNode() === location.origin ? t.offline(0) : texts.needsNode(nodeName(location.origin));
}

/** endSession ends the session at the page's own node or, if that is down, at another. It returns that node's origin, or "". */
async function endSession(): Promise<string> {
  const own = await fetch("/v1/session", { method: "DELETE", headers: personHeader() }).catch(() => undefined); // authenticated by the cookie
  if (own?.status === 204 || own?.status === 401) return location.origin;
  const other = authHeader().Authorization ? await request("DELETE", "/v1/session", { timeout: 3000 }).catch(() => undefined) : undefined;
  return other?.status === 204 ? currentNode() : "";
}

/** signOut ends the session and Web Push, and deletes the user's data from this browser and from all its tabs. */
export async function signOut(): Promise<void> {
  const allSaved = () => pending().length === 0;
  if (!allSaved()) await Promise.race([until(allSaved), sleep(2000)]); // let requests in flight finish
  const unsaved = Math.max(pending().length, (await dbGetAll("changes")).length) + (await dbGetAll("outbox")).length; // with those of other tabs
  if (unsaved && !confirm(t.signOutLoses(unsaved))) return;
  const origin = await endSession();
  if (!origin) return alert(t.offline(0));
  await Promise.race([unsubscribe(), sleep(2000)]);
  deleteDatabase();
  leave(origin + "/signin");
}

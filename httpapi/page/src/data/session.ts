// The user's session, in a cluster with accounts.

import { signal } from "../base/view.ts";
import { currentNode, nodeName, outage, personHeader, renewToken, wroteWithoutIndex } from "./client.ts";
import { problemText } from "./problems.ts";
import { t } from "../base/messages.ts";

const texts = TEXTS("queue");

/** The name of the signed-in user, or "" without accounts. */
export const signedInAs = signal("");

/**
 * requestWithCookie calls an endpoint that needs the session cookie instead of a page token. It throws a message for the user,
 * which is noAnswer if that is set and no node has answered.
 */
export async function requestWithCookie<T>(method: string, path: string, body?: unknown, noAnswer = ""): Promise<T> {
  const reply = await fetch(path, { method, headers: { ...personHeader(), ...(body ? { "Content-Type": "application/json" } : {}) }, body: body === undefined ? undefined : JSON.stringify(body), cache: "no-store" }).catch(() => undefined);
  const text = await reply?.text().catch(() => "");
  const json: unknown = text && /json/.test(reply!.headers.get("Content-Type") ?? "") ? JSON.parse(text) : undefined;
  if (reply?.ok && method !== "GET") wroteWithoutIndex();
  if (reply?.ok) return json as T;
  if (reply?.status === 401) void renewToken(); // it leaves if the session has ended, or if somebody else has signed in
  if (json) throw problemText(json);
  if (noAnswer) throw noAnswer;
  throw outage() === "offline" || currentNode() === location.origin ? t.offline(0) : texts.needsNode(nodeName(location.origin));
}

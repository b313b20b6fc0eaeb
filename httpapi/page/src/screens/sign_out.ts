// Signing out.

import { t } from "../base/messages.ts";
import { dbGetAll, deleteDatabase, leave } from "../base/storage.ts";
import { until } from "../base/view.ts";
import { pending } from "../data/changes.ts";
import { attemptTimeout, authHeader, currentNode, personHeader, request, signingOut, sleep } from "../data/client.ts";
import { unsubscribe } from "../data/push.ts";
import { signedInAs } from "../data/session.ts";
import { ask } from "../ui/ask.ts";
import { toast } from "../ui/toast.ts";

/** endSession ends the session at the page's own node or, if that is down, at another. It returns that node's origin, or "". */
async function endSession(): Promise<string> {
  const init = { method: "DELETE", headers: personHeader(), signal: AbortSignal.timeout(attemptTimeout) };
  const own = await fetch("/v1/session", init).catch(() => undefined); // authenticated by the cookie
  if (own?.status === 204 || own?.status === 401) return location.origin;
  const other = authHeader().Authorization
    ? await request("DELETE", "/v1/session", { timeout: 3000 }).catch(() => undefined)
    : undefined;
  return other?.status === 204 ? currentNode() : "";
}

async function endSessionAndLeave(): Promise<void> {
  const origin = await endSession();
  if (!origin) return toast(TEXTS("account").stillSignedIn);
  await Promise.race([unsubscribe(), sleep(2000)]);
  deleteDatabase();
  leave(`${origin}/signin`);
}

/** signOut ends the session and Web Push, and deletes the user's data from this browser and from all its tabs. */
export async function signOut(): Promise<void> {
  const allSaved = (): boolean => pending().length === 0;
  if (!allSaved()) await Promise.race([until(allSaved), sleep(2000)]); // let requests in flight finish
  const unsaved = Math.max(pending().length, (await dbGetAll("changes")).length) + (await dbGetAll("outbox")).length; // with those of other tabs
  const title = t.signOut(signedInAs());
  if (unsaved && !(await ask(title, TEXTS("account").signOutLoses(unsaved), title))) return;

  signingOut.set(true);
  await endSessionAndLeave().finally(() => signingOut.set(false));
}

// Stores an edit of the list order or of the saved filters, without overwriting what another device has stored.

import type { Preferences } from "../base/types.ts";
import { get, type Reply, request } from "./client.ts";

/** A PreferenceEdit returns a new list order, new filters or nothing. */
export type PreferenceEdit = (current: Preferences) => Partial<Preferences>;

const patch = (body: object): Promise<Reply> => request("PATCH", "/v1/preferences", { body, timeout: 5000 });

/** storeEdit applies an edit to a new read of the preferences, and returns the result. It starts again if another device was faster. */
export async function storeEdit(edit: PreferenceEdit): Promise<Preferences> {
  const latest = await get<Preferences>("/v1/preferences", { consistency: "linearizable" }, { timeout: 5000 });
  const change = edit(latest);
  if (!change.lists && !change.filters) return latest;

  const condition = change.lists ? { if_lists: latest.lists } : { if_filters: latest.filters };
  let reply = await patch({ ...change, ...condition });
  if (reply.status === 409) reply = await patch(change); // a cluster before version 11 takes no condition
  if (reply.status === 412) return storeEdit(edit);
  if (reply.status !== 200) throw reply.body;
  return { ...latest, ...change };
}

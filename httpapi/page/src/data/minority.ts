// Ends the warning that changes wait for a majority. A stored write ends it too, but this tab may never write.

import { until } from "../base/view.ts";
import { outage, request } from "./client.ts";

/** endMinorities ends each such outage as soon as a majority confirms a leader. It never resolves. */
export async function endMinorities(): Promise<void> {
  for (;;) {
    await until(() => outage() === "minority");
    await request("GET", "/v1/lists?limit=1&consistency=linearizable");
    outage.set("");
  }
}

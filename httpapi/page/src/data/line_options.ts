import { zone } from "../base/dates.ts";
import { dateOrder, language } from "../base/locale.ts";
import { request } from "./client.ts";

let readsGerman = false; // a cluster's version never falls, so only a yes is kept

/** lineOptions returns the request fields that tell the node how to read a typed line. It throws if no node replies. */
export async function lineOptions(timeout = 10_000): Promise<{ tz: string; date_order: string; lang?: string }> {
  if (language === "de" && !readsGerman) {
    const reply = await request("GET", "/v1/lists?consistency=stale&limit=1", { timeout });
    readsGerman = Number(reply.header("Todod-Cluster-Version")) >= 2;
  }
  return { tz: zone, date_order: dateOrder, ...(readsGerman && { lang: "de" }) };
}

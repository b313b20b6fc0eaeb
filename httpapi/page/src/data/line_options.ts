import { clusterVersion } from "../client.ts";
import { dateOrder, zone } from "../dates.ts";
import { language } from "../messages.ts";

let readsGerman = false; // a cluster's version never falls, so only a yes is kept

/** lineOptions returns the request fields that tell the node how to read a typed line. It throws if no node replies. */
export async function lineOptions(): Promise<{ tz: string; date_order: string; lang?: string }> {
  if (language === "de" && !readsGerman) readsGerman = (await clusterVersion()) >= 2;
  return { tz: zone, date_order: dateOrder, ...(readsGerman && { lang: "de" }) };
}

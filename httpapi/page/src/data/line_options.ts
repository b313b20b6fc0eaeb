import { zone } from "../base/dates.ts";
import { dateOrder, language } from "../base/locale.ts";
import { request } from "./client.ts";

const firstVersions: Record<string, number> = { de: 2, es: 4, fr: 4 };

/** The first cluster version that reads lines in the page's language. It is undefined for English and for languages that none reads. */
export const languageSince: number | undefined = firstVersions[language];

let readsLanguage = false; // a cluster's version never falls, so only a yes is kept

/** lineOptions returns the request fields that tell the node how to read a typed line. It throws if no node replies. */
export async function lineOptions(timeout = 10_000): Promise<{ tz: string; date_order: string; lang?: string }> {
  if (languageSince && !readsLanguage) {
    const reply = await request("GET", "/v1/lists?consistency=stale&limit=1", { timeout });
    readsLanguage = Number(reply.header("Todod-Cluster-Version")) >= languageSince;
  }
  return { tz: zone, date_order: dateOrder, ...(readsLanguage && { lang: language }) };
}

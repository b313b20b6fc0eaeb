// The user's own time zone: choosing it, and the card on Today that offers this device's.

import { deviceZone, listZones } from "../base/dates.ts";
import { setting } from "../base/storage.ts";
import type { Entry, List, Preferences } from "../base/types.ts";
import { effect, h, type Signal } from "../base/view.ts";
import { openIn } from "../data/listed.ts";
import { preferences } from "../data/preferences.ts";
import { problemText } from "../data/problems.ts";
import { signedInAs } from "../data/session.ts";
import { lacksPlanned, lists } from "../data/store.ts";
import { ask } from "../ui/ask.ts";
import { todayCards } from "../ui/dock.ts";
import { toast } from "../ui/toast.ts";
import { send } from "./controls.ts";
import "./first_steps.css";

const text = TEXTS("ownZone");

export const zoneName = (zone: string): string => zone.replaceAll("_", " ");

/** zoneOptions returns the values and the texts of a menu of all zones. It includes current, even if the browser does not list it. */
export function zoneOptions(current: string): [string, string][] {
  const names = new Set([...Intl.supportedValuesOf("timeZone"), "UTC", deviceZone(), current]);
  names.delete("");
  return [...names].sort().map((name) => [name, zoneName(name)]);
}

let declined: Signal<string> | undefined;

/** declinedZone returns the zone of this device, if the user has declined it since the device came there. */
function declinedZone(): Signal<string> {
  declined ??= setting(`declined-zone-${signedInAs()}`);
  return declined;
}

/** forgetDeclinedZone lets the offer return once the device has been in another zone. */
export function forgetDeclinedZone(): void {
  effect(() => {
    if (declinedZone()() !== deviceZone()) declinedZone().set("");
  });
}

/** followers returns the lists that move with the user's zone. */
const followers = (): List[] => [...lists().values()].filter((list) => !list.owner && !list.shared && !list.tz_chosen);

/** ringsByList reports whether the zone of its list decides when a to-do is due, or when it rings. */
function ringsByList({ date, time, tz, remind = [] }: Entry): boolean {
  if (!date || tz) return false;
  return Boolean(time) || remind.some((one) => one.includes("P"));
}

/** whatMoves says how many open to-dos a zone would move. ifAny follows unless there are none. */
function whatMoves(zone: string, ifAny = ""): string {
  if (lacksPlanned()) return text.someMove + ifAny;
  const moving = followers().filter((list) => usualName(listZones().get(list.name) ?? "UTC") !== usualName(zone));
  const count = moving.flatMap((list) => openIn(list.name)).filter(ringsByList).length;
  return text.moves(count) + (count > 0 ? ifAny : "");
}

/** chooseZone asks before it makes a zone the user's own. */
export async function chooseZone(zone: string): Promise<void> {
  const shownIn = isElsewhere(zone) ? ` ${text.shownIn({ zone: zoneName(zone), device: zoneName(deviceZone()) })}` : "";
  if (await ask(text.ask(zoneName(zone)), () => whatMoves(zone, shownIn), text.change)) await moveTo(zone);
  else preferences.set({ ...preferences() }); // the menu shows the stored zone again
}

/** moveTo makes a zone the user's own. Another than this device's declines that. */
async function moveTo(zone: string): Promise<void> {
  try {
    const answer = await send<Preferences>("PATCH", "/v1/preferences", { tz: zone });
    declinedZone().set(zone === deviceZone() ? "" : deviceZone());
    preferences.set(answer);
    toast(text.moved(zoneName(zone)));
  } catch (error) {
    preferences.set({ ...preferences() }); // the menu shows the stored zone again
    toast(problemText(error));
  }
}

/** usualName returns the browser's name for a zone. A zone can have several, such as Asia/Kolkata and Asia/Calcutta. */
function usualName(zone: string): string {
  try {
    return new Intl.DateTimeFormat("en", { timeZone: zone }).resolvedOptions().timeZone;
  } catch {
    return zone; // the browser does not know it
  }
}

/** isElsewhere reports whether a zone is not this device's. */
export function isElsewhere(zone?: string): boolean {
  if (!zone || zone === deviceZone()) return false;
  return usualName(zone) !== deviceZone();
}

/** offersZone reports whether this device's zone would change the user's, or move a list. A browser that hides its zone reports UTC. */
export function offersZone(): boolean {
  if (!preferences().tz || deviceZone() === "UTC" || deviceZone() === declinedZone()()) return false;
  const zones = new Set([preferences().tz, ...followers().map((list) => listZones().get(list.name))]);
  return [...zones].some(isElsewhere);
}

/** showZoneOffer adds the card. */
export function showZoneOffer(): void {
  const city = (): string => zoneName(deviceZone().replace(/^(?!Etc).*\//, ""));
  const accept = h("button", { class: "btn main", onclick: () => void moveTo(deviceZone()) }, text.yes);
  const decline = h("button", { class: "btn plain", onclick: () => declinedZone().set(deviceZone()) }, text.no);
  const words = (): string => (offersZone() ? `${text.offer(city())} ${whatMoves(deviceZone())}` : "");
  const question = h("p", { role: "status" }, words);
  todayCards.append(h("div", { class: "welcome zone-offer", hidden: () => !offersZone() }, question, accept, decline));
}

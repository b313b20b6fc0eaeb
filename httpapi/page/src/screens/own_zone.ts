// The user's own time zone: choosing it, and the card on Today that offers this device's.

import { deviceZone, listZones } from "../base/dates.ts";
import { setting } from "../base/storage.ts";
import type { Preferences } from "../base/types.ts";
import { h, type Signal } from "../base/view.ts";
import { preferences } from "../data/preferences.ts";
import { problemText } from "../data/problems.ts";
import { signedInAs } from "../data/session.ts";
import { lists } from "../data/store.ts";
import { todayCards } from "../ui/dock.ts";
import { toast } from "../ui/toast.ts";
import { send } from "./controls.ts";
import "./first_steps.css";

const text = TEXTS("ownZone");

const zoneName = (zone: string): string => zone.replaceAll("_", " ");

/** zoneOptions returns the values and the texts of a menu of all zones. It includes current, even if the browser does not list it. */
export function zoneOptions(current: string): [string, string][] {
  const names = new Set([...Intl.supportedValuesOf("timeZone"), "UTC", deviceZone(), current]);
  names.delete("");
  return [...names].sort().map((name) => [name, zoneName(name)]);
}

let declined: Signal<string> | undefined;

/** declinedZone returns the zone that the user has last declined on this device. */
function declinedZone(): Signal<string> {
  declined ??= setting(`declined-zone-${signedInAs()}`);
  return declined;
}

/** chooseZone makes a zone the user's own, and says how many lists have moved. Choosing another than this device's declines that. */
export async function chooseZone(zone: string): Promise<void> {
  try {
    const answer = await send<Preferences>("PATCH", "/v1/preferences", { tz: zone });
    declinedZone().set(zone === deviceZone() ? "" : deviceZone());
    preferences.set(answer);
    toast(text.moved({ n: answer.moved_lists ?? 0, zone: zoneName(zone) }));
  } catch (error) {
    preferences.set({ ...preferences() }); // the menu shows the stored zone again
    toast(problemText(error));
  }
}

/** isElsewhere reports whether a zone is not this device's. A zone can have several names, such as Asia/Kolkata and Asia/Calcutta. */
function isElsewhere(zone?: string): boolean {
  if (!zone || zone === deviceZone()) return false;
  try {
    return new Intl.DateTimeFormat("en", { timeZone: zone }).resolvedOptions().timeZone !== deviceZone();
  } catch {
    return true; // the browser does not know the zone
  }
}

/** offersZone reports whether this device's zone would change the user's, or move a list. A browser that hides its zone reports UTC. */
export function offersZone(): boolean {
  if (!preferences().tz || deviceZone() === "UTC" || deviceZone() === declinedZone()()) return false;
  const movable = [...lists().values()].filter((list) => !list.owner && !list.shared && !list.tz_chosen);
  const zones = new Set([preferences().tz, ...movable.map((list) => listZones().get(list.name))]);
  return [...zones].some(isElsewhere);
}

/** showZoneOffer adds the card. */
export function showZoneOffer(): void {
  const city = (): string => zoneName(deviceZone().replace(/^(?!Etc).*\//, ""));
  const accept = h("button", { class: "btn main", onclick: () => void chooseZone(deviceZone()) }, text.yes);
  const decline = h("button", { class: "btn plain", onclick: () => declinedZone().set(deviceZone()) }, text.no);
  const question = h("p", { role: "status" }, () => text.offer(city()));
  todayCards.append(h("div", { class: "welcome zone-offer", hidden: () => !offersZone() }, question, accept, decline));
}

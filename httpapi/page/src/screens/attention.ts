// Starts the parts with which the page speaks up: news, refused comments, the card of a reminder, and a newcomer's first steps.

import { setting } from "../base/storage.ts";
import type { Item } from "../base/types.ts";
import { until } from "../base/view.ts";
import { me } from "../data/accounts.ts";
import { keepFiltersAhead } from "../data/filters_ahead.ts";
import { isInstalled } from "../data/install.ts";
import { endMinorities } from "../data/minority.ts";
import { followNews, keepNews } from "../data/news.ts";
import { preferences } from "../data/preferences.ts";
import { onRefresh } from "../data/refresh.ts";
import { loadRings, ringEndedSnoozes, ringing } from "../data/ringing.ts";
import { signedInAs } from "../data/session.ts";
import { connected } from "../data/stream.ts";
import { isPhone } from "../ui/dock.ts";
import { readReminders } from "../ui/reminders.ts";
import { announceArrivals } from "./arrivals.ts";
import { sendComments } from "./comments.ts";
import { showFirstSteps } from "./first_steps.ts";
import { keepLastScreen } from "./last_screen.ts";
import { saveLeftNotes } from "./left_notes.ts";
import { showLostTargets } from "./lost_targets.ts";
import { forgetDeclinedZone, offersZone, showZoneOffer } from "./own_zone.ts";
import { showReminderCards } from "./reminder_card.ts";
import { offerRowButtons } from "./row_buttons.ts";
import { guardTaps } from "./second_tap.ts";
import { showUnconfirmedTargets } from "./unconfirmed_targets.ts";
import { askBeforeLosingText } from "./unload_question.ts";

/** needsSteps reports whether the user is a newcomer, or has a default reminder that no target gets. */
async function needsSteps(): Promise<boolean> {
  await until(() => connected() && Boolean(me()?.newcomer || preferences().default_remind));
  if (me()?.newcomer) return true;
  const settings = await readReminders().catch(() => undefined);
  return settings?.targets.length === 0 && !preferences().targets_lost;
}

/** greet shows the steps that are left on this phone. The sign-in page has stored them, or "ask" after a plain sign-in. */
async function greet(): Promise<void> {
  const steps = setting(`first-steps-${signedInAs()}`);
  if (!steps() && isInstalled) steps.set("ask"); // an iPhone gives the installed page storage of its own
  if (steps() && !isPhone()) steps.set("none");
  if (steps() === "ask") {
    if (!(await needsSteps())) return;
    steps.set(isInstalled ? "allow shared" : "install allow shared");
  }
  if (steps() && steps() !== "none") showFirstSteps(steps);
}

/** speakUp starts them. followers are called for each item of the stream. */
export function speakUp(followers: ((item: Item) => void)[]): void {
  const main = document.querySelector("main") as HTMLElement;
  guardTaps(main);
  offerRowButtons(main);
  onRefresh(() => readReminders().catch(() => {}));
  announceArrivals(document.querySelector(".toasts") as HTMLElement);
  keepLastScreen();
  keepFiltersAhead(isPhone); // the sidebar of a desktop reads them for its counts
  sendComments();
  void endMinorities();
  void loadRings().then(ringEndedSnoozes);
  saveLeftNotes();
  askBeforeLosingText();
  void until(() => ringing().length > 0).then(showReminderCards);
  void until(() => Boolean(preferences().targets_lost)).then(showLostTargets);
  forgetDeclinedZone();
  void until(offersZone).then(showZoneOffer);
  if (!signedInAs()) return;
  void until(() => Boolean(me()?.unconfirmed_targets)).then(showUnconfirmedTargets);
  followers.push(followNews);
  void keepNews();
  void greet();
}

// The user's default reminder. The node adds it to typed lines, and the page to a to-do that gets a time later.

import type { Fields } from "../base/types.ts";

/** withDefaultReminder adds the reminder to a change that gives a to-do without reminders its first time. */
export function withDefaultReminder(e: Fields, set: Fields, reminder?: string): Fields {
  return reminder && set.time && !e.time && !e.remind?.length && !set.remind ? { ...set, remind: [reminder] } : set;
}

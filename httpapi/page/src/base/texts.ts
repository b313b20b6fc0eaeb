// UI strings that a module keeps for itself.

import { language } from "./messages.ts";

/** texts returns the strings in the user's language. A missing translation does not compile. */
export function texts(english: string, german: string): string;
export function texts<T>(english: T, german: NoInfer<T>): T;
export function texts<T>(english: T, german: T): T {
  return language === "de" ? german : english;
}

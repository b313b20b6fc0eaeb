// What the page calls people. The API names them by their account names.

import { language } from "../base/locale.ts";
import { type Signal, signal } from "../base/view.ts";

/** An Account is a person's account name, and the display name if the person chose one. */
export interface Account {
  name: string;
  display?: string;
  removed?: boolean;
}

/** The known accounts, in their order. */
export const accounts: Signal<Account[]> = signal<Account[]>([]);

/** unknown is called when the page shows a name that is not among the accounts. */
export const nameHandlers: { unknown(account: string): void } = { unknown() {} };

/** isPresent is false for a removed person, who remains the owner of their lists in the API. */
export const isPresent = (account: string): boolean => !accounts().find(({ name }) => name === account)?.removed;

const capitalized = (text: string): string => text.replace(/^./u, (first) => first.toUpperCase());

/** displayName returns the display name of an account. The default is the account name with a capital letter. */
export function displayName(account: string): string {
  const known = accounts().find(({ name }) => name === account);
  if (account && !known) nameHandlers.unknown(account);
  return known?.display || capitalized(account);
}

/** namesText is "Ann and Tom". The first ListFormat takes 2 ms to make, so one name gets none. */
export const namesText = (all: string[]): string =>
  all.length < 2 ? all.map(displayName).join() : new Intl.ListFormat(language).format(all.map(displayName));

const letters = (account: string, n: number): string =>
  capitalized((displayName(account).match(/\S\p{M}*/gu) ?? []).slice(0, n).join(""));

/** initials returns the first letter of a display name, or two letters if another person has the same initial. */
export function initials(account: string): string {
  const first = letters(account, 1);
  return accounts().some(({ name }) => name !== account && letters(name, 1) === first) ? letters(account, 2) : first;
}

/** accountNumber returns the position of an account. For an unknown account it returns a hash of the name. */
export function accountNumber(account: string): number {
  const at = accounts().findIndex(({ name }) => name === account);
  return at >= 0 ? at : [...account].reduce((sum, letter) => sum + letter.charCodeAt(0), 0);
}

// Who a list is shared with, in a cluster with accounts.

import { effect, onCleanup, untrack } from "../base/view.ts";
import { lists, readLists } from "../data/store.ts";
import { connected } from "../data/stream.ts";

export interface Share {
  person: string;
  may: "read" | "write";
}

export const sharesPath = (list: string): string => `/v1/lists/${encodeURIComponent(list)}/shares`;

/** ownerOf returns the owner of a shared list, or "" for the user's own list. */
export const ownerOf = (list: string): string => lists().get(list)?.owner ?? "";

/** isGuest reports whether a list is another person's. An admin is no guest of a removed person's list. */
export const isGuest = (list: string): boolean => Boolean(ownerOf(list)) && lists().get(list)?.may !== "own";

/** isShared reports whether other people can read a list. */
export const isShared = (list: string): boolean => Boolean(ownerOf(list) || lists().get(list)?.shared);

/** hasLink reports whether a list of the user has a public link. */
export const hasLink = (list: string): boolean => Boolean(lists().get(list)?.linked);

/** followLinks reads the lists now, and whenever the page comes into view until the current scope ends. Links make no event. */
export function followLinks(): void {
  const read = (): void => void (document.hidden || readLists().catch(() => {}));
  effect(() => void (connected() && untrack(read)));
  document.addEventListener("visibilitychange", read);
  onCleanup(() => document.removeEventListener("visibilitychange", read));
}

/** mayWrite reports whether the user may change the to-dos of a list. */
export const mayWrite = (list: string): boolean => lists().get(list)?.may !== "read";

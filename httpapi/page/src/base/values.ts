// A value is an entry that a program reads by its key. The API sends its key as uid, and its text as notes.

import type { Entry } from "./types.ts";

/** isValue reports whether an entry has its key as its title. */
export const isValue = (e: Entry): boolean => e.title === e.uid;

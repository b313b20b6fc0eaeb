// The role of the user. It only decides what the page offers: the node checks every request.

import { type Signal, signal } from "../base/view.ts";

/** Whether the user may manage people and the cluster. Without accounts everybody may. */
export const isAdmin: Signal<boolean> = signal(false);

/** initRole takes the role from the document, which may be a saved one. Each read of the people replaces it. */
export function initRole(person?: { name: string; admin?: boolean }): void {
  isAdmin.set(!person || person.admin === true);
}

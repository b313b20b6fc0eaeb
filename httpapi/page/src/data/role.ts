// The role of the user. It only decides what the page offers: the node checks every request.

import { type Signal, signal } from "../base/view.ts";

/** Whether the user may manage people and the cluster. Without accounts everybody may. */
export const isAdmin: Signal<boolean> = signal(false);

export function initRole(person?: { name: string; admin?: boolean }): void {
  isAdmin.set(!person || person.admin === true);
}

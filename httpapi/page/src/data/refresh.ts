// Says when the answers of a node may be out of date although no event has come.

import { deviceZone, today } from "../base/dates.ts";
import { effect, onCleanup, signal, untrack } from "../base/view.ts";
import { outage } from "./client.ts";
import { connected } from "./stream.ts";

const refreshes = signal(0);
let hasStarted = false; // the first connection has come, or has failed

effect(() => {
  today();
  deviceZone();
  const isCut = outage() === "offline";
  const isOnline = connected() && !isCut;
  if (isOnline && hasStarted) refreshes.set(untrack(refreshes) + 1);
  hasStarted ||= isOnline || isCut;
});

/** onRefresh calls load whenever the connection returns, at midnight and in a new time zone. It stops with the current scope. */
export function onRefresh(load: () => unknown): void {
  const before = untrack(refreshes);
  effect(() => {
    if (refreshes() > before) untrack(load);
  });
}

const pollEvery = 3000; // ms

/** poll calls load regularly while the page is connected and in view, until the current scope ends. */
export function poll(load: () => unknown): void {
  const timer = setInterval(() => connected() && !document.hidden && load(), pollEvery);
  onCleanup(() => clearInterval(timer));
}

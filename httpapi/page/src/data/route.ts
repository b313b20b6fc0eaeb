// Client-side routing. Every screen and every to-do has a URL.

import { setting } from "../base/storage.ts";
import { signal } from "../base/view.ts";
import { isInstalled } from "./install.ts";
import { signedInAs } from "./session.ts";

type View = "today" | "upcoming" | "mine" | "lists" | "list" | "search" | "filter" | "trash" | "group" | "account";

export interface Route {
  view: View;
  list: string; // the list name, if view is "list"
  open?: { list: string; id: number }; // the to-do that is open beside the view
  query: URLSearchParams;
}

function parseRoute(path: string): Route {
  const url = new URL(path, location.origin);
  const [view, list, id] = url.pathname.slice(1).split("/").map(decodeURIComponent);
  return { view: (view || "today") as View, list: list ?? "", open: id ? { list, id: Number(id) } : undefined, query: url.searchParams };
}

/** A Place is the URL, and the path of the view behind an open to-do. */
interface Place {
  path: string;
  under?: string;
  parents?: string[]; // the paths of the to-dos through which the user came to an open subtask
}

/** An open to-do and a dialog are layers. Each has an entry in the history, so that Back closes the top one. */
const historyState = () => (history.state ?? {}) as { under?: string; parents?: string[]; layers?: number; trail?: string[] };
const browserPlace = (): Place => ({ path: location.pathname + location.search, under: historyState().under, parents: historyState().parents });
const entryLayers = ({ under, parents = [] }: Place) => (under ? 1 + parents.length : 0);
const routeOf = ({ path, under }: Place): Route => (under ? { ...parseRoute(under), open: parseRoute(path).open } : parseRoute(path));

const ownLayers = new Map<string, { close(): void }>(); // see setLayer
const openDialogs = () => [...ownLayers.values(), ...document.querySelectorAll<HTMLDialogElement>("dialog[open]")];

/** A phone or a tablet keeps a trail of screens, as an Android app does. A desktop has an entry for each screen that was visited. */
const handheld = matchMedia("(max-width: 700px), (pointer: coarse)");
const isTab = (path: string) => /^\/(upcoming|lists|news|search)\b/.test(path);
const screenOf = (path: string) => path.split("?")[0];

let place = browserPlace();
let trail = historyState().trail ?? []; // the screens to which Back leads, from Today upwards
let newScreen = false; // on a desktop: place needs an entry of its own
let goingBack = 0; // a timer, while the browser removes layers; it does so asynchronously

export const route = signal(routeOf(place));

/** syncHistory makes the browser's history match the trail, the place and the layers. Call it when a dialog opens or closes. */
export function syncHistory(): void {
  if (goingBack) return;
  const { path, under, parents } = place;
  const wanted = entryLayers(place) + openDialogs().length;
  if (newScreen) history[historyState().layers ? "replaceState" : "pushState"](null, "", path);
  newScreen = false;
  let { layers = 0, trail: had = [] } = historyState();
  let kept = 0;
  while (kept < had.length && had[kept] === trail[kept]) kept++;
  const surplus = had.length - kept + layers - (kept < had.length || kept < trail.length ? 0 : wanted);
  if (surplus > 0) {
    goingBack = window.setTimeout(() => (history.replaceState(null, "", place.path), wentBack()), 3000); // the history may have been cut
    return history.go(-surplus);
  }
  while (kept < trail.length) {
    history.replaceState({ trail: trail.slice(0, kept) }, "", trail[kept++]);
    history.pushState({ trail }, "", under ?? path);
  }
  if (layers === wanted) history.replaceState({ trail, under, parents, layers }, "", path);
  while (layers < wanted) history.pushState({ trail, under, parents, layers: ++layers }, "", path);
}

/** setLayer makes Back call close, for a part of the screen that is no dialog. Without close it removes that layer. */
export function setLayer(close?: () => void, name = ""): void {
  if (Boolean(close) === ownLayers.has(name)) return;
  if (close) ownLayers.set(name, { close: () => (ownLayers.delete(name), close()) });
  else ownLayers.delete(name);
  syncHistory();
}

function wentBack(): void {
  clearTimeout(goingBack);
  goingBack = 0;
  syncHistory();
}

addEventListener("popstate", () => {
  if (goingBack) return wentBack();
  place = browserPlace();
  trail = historyState().trail ?? [];
  for (const box of openDialogs().slice(Math.max(0, (historyState().layers ?? 0) - entryLayers(place)))) box.close();
  route.set(routeOf(place));
  if (historyState().layers) syncHistory(); // Forward may lead to a dialog that is gone
});
if (historyState().layers) syncHistory(); // so may a reload

export const listPath = (list: string) => "/list/" + encodeURIComponent(list);
export const entryPath = (list: string, id: number) => `${listPath(list)}/${id}`;

/** showsCalendar reports whether the screen is Week or Month, where the user chooses the day of a new to-do. */
export const showsCalendar = (): boolean => route().view === "upcoming" && route().query.has("by");

/** trailTo returns the trail of the next screen. Today has none, and a tab has Today. No screen is in it twice. */
function trailTo(path: string, up?: boolean): string[] {
  if (screenOf(path) === "/") return [];
  if (isTab(path)) return ["/"];
  const all = [...trail, backgroundPath()];
  const at = all.map(screenOf).indexOf(screenOf(path));
  return at >= 0 ? all.slice(0, at) : up ? trail : all;
}

/** navigate shows a place. up is for the arrow in the head of a screen, which adds no entry. */
export function navigate(path: string, opt: { under?: string; parents?: string[]; replace?: boolean; up?: boolean } = {}): void {
  if (!opt.replace && path !== (place.under ?? place.path)) {
    newScreen = !handheld.matches;
    trail = newScreen ? [] : trailTo(path, opt.up);
  }
  place = { path, under: opt.under, parents: opt.parents };
  route.set(routeOf(place));
  syncHistory();
}

/** backgroundPath returns the path of the current view without the open to-do. */
export const backgroundPath = () => place.under ?? (route().open ? listPath(route().list) : place.path);

/** renameListInRoute updates the URL after a list was renamed. */
export function renameListInRoute(from: string, to: string): void {
  const moved = (path: string) => path.replace(/^\/list\/([^/?]+)/, (all, name: string) => (decodeURIComponent(name) === from ? listPath(to) : all));
  navigate(moved(place.path), { under: place.under && moved(place.under), replace: true });
}

/** openEntry opens a to-do in place of the open one. Back from a subtask of that one returns to it. */
export function openEntry(list: string, id: number, isSubtask = false): void {
  const path = entryPath(list, id);
  const opened = place.under ? [...(place.parents ?? []), place.path] : [];
  const parents = isSubtask ? opened : opened.slice(0, Math.max(0, opened.indexOf(path)));
  navigate(path, { under: backgroundPath(), parents, replace: true });
}

/** isOpenedFromParent reports whether the user came to the open to-do through the subtasks of its parent. */
export const isOpenedFromParent = (): boolean => Boolean(place.parents?.length);

export const closeEntry = () => navigate(backgroundPath(), { replace: true });

/** lastScreen returns the path that screens/last_screen.ts keeps for the user. It is "" for Today. */
export const lastScreen = () => setting(`screen ${signedInAs()}`);

/** The last screen, if the app opened on it. */
export let openedOn = "";

/** launch opens the last screen in place of "/", and puts Today below the first screen. A link in a browser keeps its way back. */
function launch(): void {
  if (history.state || !handheld.matches) return;
  if (place.path === "/" && (isInstalled || history.length === 1)) openedOn = lastScreen()();
  const path = openedOn || place.path;
  if (screenOf(path) === "/" || !(isInstalled || openedOn)) return;
  trail = isTab(path) ? ["/"] : ["/", "/lists"];
  navigate(path, { under: route().open && backgroundPath(), replace: true });
}

/** interceptLinks launches the app. It handles internal links, and notification clicks from the service worker, without a page load. */
export function interceptLinks(): void {
  launch();
  navigator.serviceWorker?.addEventListener("message", (event) => typeof event.data?.open === "string" && navigate(event.data.open));
  document.addEventListener("click", (event) => {
    const link = (event.target as Element).closest?.("a");
    if (!link || link.origin !== location.origin || link.target || event.defaultPrevented || event.ctrlKey || event.metaKey || event.shiftKey || event.button !== 0) return;
    event.preventDefault();
    if (link.dataset.entry) {
      const { open } = parseRoute(link.pathname);
      if (open?.id) openEntry(open.list, open.id, link.dataset.entry === "subtask"); // a to-do has no id until it is stored
    } else navigate(link.pathname + link.search, { up: link.matches(".back") });
  });
}

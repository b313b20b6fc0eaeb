// Addresses of the page. Every screen and every to-do has one, and back and forward work everywhere.

import { signal } from "./view.ts";

type View = "today" | "upcoming" | "lists" | "list" | "search" | "filter" | "trash" | "group" | "account";

export interface Route {
  view: View;
  list: string; // of the view list
  open?: { list: string; id: number }; // the to-do that is open beside the view
  query: URLSearchParams;
}

function read(path: string): Route {
  const url = new URL(path, location.origin);
  const [view, list, id] = url.pathname.slice(1).split("/").map(decodeURIComponent);
  return { view: (view || "today") as View, list: list ?? "", open: id ? { list, id: Number(id) } : undefined, query: url.searchParams };
}

/** A to-do that was opened from another view than its list stays beside that view. */
function now(): Route {
  const here = read(location.pathname + location.search);
  const under = (history.state as { under?: string } | null)?.under;
  return under ? { ...read(under), open: here.open } : here;
}

export const route = signal(now());
addEventListener("popstate", () => route.set(now()));

export const listPath = (list: string) => "/list/" + encodeURIComponent(list);
export const entryPath = (list: string, id: number) => `${listPath(list)}/${id}`;

export function go(path: string, opt: { under?: string; replace?: boolean } = {}): void {
  const state = opt.under && { under: opt.under };
  if (opt.replace) history.replaceState(state, "", path);
  else if (path !== location.pathname + location.search) history.pushState(state, "", path);
  route.set(now());
}

/** under returns the address of the view without the to-do that is open. */
function under(): string {
  const state = history.state as { under?: string } | null;
  if (state?.under) return state.under;
  return route().open ? listPath(route().list) : location.pathname + location.search;
}

/** listMoved follows a list to its new name. */
export function listMoved(from: string, to: string): void {
  const moved = (path: string) => path.replace(/^\/list\/([^/?]+)/, (all, name: string) => (decodeURIComponent(name) === from ? listPath(to) : all));
  const { under } = (history.state as { under?: string } | null) ?? {};
  go(moved(location.pathname + location.search), { under: under && moved(under), replace: true });
}

export const openEntry = (list: string, id: number, replace = false) => go(entryPath(list, id), { under: under(), replace: replace || route().open !== undefined });
export const closeEntry = () => go(under());

/** Links within the page do not load it again, and neither do clicks on notifications, which the service worker sends. */
export function followLinks(): void {
  navigator.serviceWorker?.addEventListener("message", (event) => typeof event.data?.open === "string" && go(event.data.open));
  document.addEventListener("click", (event) => {
    const link = (event.target as Element).closest?.("a");
    if (!link || link.origin !== location.origin || link.target || event.defaultPrevented || event.ctrlKey || event.metaKey || event.shiftKey || event.button !== 0) return;
    event.preventDefault();
    if (link.dataset.entry) {
      const { open } = read(link.pathname);
      if (open?.id) openEntry(open.list, open.id); // a to-do has no id until it is stored
    } else go(link.pathname + link.search);
  });
}

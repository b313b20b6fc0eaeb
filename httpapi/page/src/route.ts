// Client-side routing. Every screen and every to-do has a URL.

import { signal } from "./view.ts";

type View = "today" | "upcoming" | "lists" | "list" | "search" | "filter" | "trash" | "group" | "account";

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

/** currentRoute reads the route from the URL. history.state.under holds the path of the view behind an open to-do. */
function currentRoute(): Route {
  const here = parseRoute(location.pathname + location.search);
  const under = (history.state as { under?: string } | null)?.under;
  return under ? { ...parseRoute(under), open: here.open } : here;
}

export const route = signal(currentRoute());
addEventListener("popstate", () => route.set(currentRoute()));

export const listPath = (list: string) => "/list/" + encodeURIComponent(list);
export const entryPath = (list: string, id: number) => `${listPath(list)}/${id}`;

export function navigate(path: string, opt: { under?: string; replace?: boolean } = {}): void {
  const state = opt.under && { under: opt.under };
  if (opt.replace) history.replaceState(state, "", path);
  else if (path !== location.pathname + location.search) history.pushState(state, "", path);
  route.set(currentRoute());
}

/** backgroundPath returns the path of the current view without the open to-do. */
function backgroundPath(): string {
  const state = history.state as { under?: string } | null;
  if (state?.under) return state.under;
  return route().open ? listPath(route().list) : location.pathname + location.search;
}

/** renameListInRoute updates the URL after a list was renamed. */
export function renameListInRoute(from: string, to: string): void {
  const moved = (path: string) => path.replace(/^\/list\/([^/?]+)/, (all, name: string) => (decodeURIComponent(name) === from ? listPath(to) : all));
  const { under } = (history.state as { under?: string } | null) ?? {};
  navigate(moved(location.pathname + location.search), { under: under && moved(under), replace: true });
}

export const openEntry = (list: string, id: number) => navigate(entryPath(list, id), { under: backgroundPath(), replace: route().open !== undefined });
export const closeEntry = () => navigate(backgroundPath());

/** interceptLinks handles internal links, and notification clicks from the service worker, without a page load. */
export function interceptLinks(): void {
  navigator.serviceWorker?.addEventListener("message", (event) => typeof event.data?.open === "string" && navigate(event.data.open));
  document.addEventListener("click", (event) => {
    const link = (event.target as Element).closest?.("a");
    if (!link || link.origin !== location.origin || link.target || event.defaultPrevented || event.ctrlKey || event.metaKey || event.shiftKey || event.button !== 0) return;
    event.preventDefault();
    if (link.dataset.entry) {
      const { open } = parseRoute(link.pathname);
      if (open?.id) openEntry(open.list, open.id); // a to-do has no id until it is stored
    } else navigate(link.pathname + link.search);
  });
}

// The entry point. It renders the rows of the document or of the browser's copy, then loads the rest and subscribes to changes.

import { computed, effect, flush, h } from "./base/view.ts";
import { renameListInQueue } from "./data/changes.ts";
import { conflictPrompts, droppedNote } from "./ui/conflicts.ts";
import { openDetails, preloadDetails } from "./screens/details_loader.ts";
import { filterScreen, searchScreen } from "./screens/search.ts";
import { keepDraft } from "./ui/add_field.ts";
import { initCluster, pollCluster } from "./ui/cluster.ts";
import { followKeyboard } from "./ui/dock.ts";
import { listenForInput } from "./screens/keys.ts";
import { listScreen } from "./screens/list.ts";
import { listsScreen } from "./screens/lists.ts";
import { useTheme } from "./ui/theme.ts";
import { type Route, interceptLinks, renameListInRoute, route } from "./data/route.ts";
import { followReminders, readReminders, remindsInBackground } from "./ui/reminders.ts";
import { isSelecting } from "./ui/actions.ts";
import { keepPeople } from "./data/accounts.ts";
import { sleep } from "./data/client.ts";
import { deleteOldDrafts } from "./data/drafts.ts";
import "./data/install.ts";
import { toastBar } from "./ui/toast.ts";
import { selectionBar } from "./screens/selection.ts";
import { type ScreenSpec, renderKeyed, renderScreen } from "./ui/screen.ts";
import { sidebar, tabBar } from "./screens/navigation.ts";
import { holdsValues, lists, listHandlers } from "./data/store.ts";
import { initData, synchronize } from "./data/sync.ts";
import { todayScreen } from "./screens/today.ts";
import { upcomingScreen } from "./screens/upcoming.ts";
import { policy } from "./ui/on_demand.ts";
import { screenOnDemand } from "./screens/screen_loader.ts";
import { mineScreen } from "./screens/mine.ts";
import type { InitialData } from "./base/types.ts";

function screenFor({ view, list, query }: Route): ScreenSpec {
  const by = query.get("by") ?? "";
  switch (view) {
    case "upcoming": return upcomingScreen(by);
    case "mine": return mineScreen();
    case "lists": return listsScreen();
    case "list": return listScreen(list, by);
    case "search": return searchScreen(query.get("q") ?? "");
    case "filter": return filterScreen();
    default: return todayScreen();
  }
}

function render(): void {
  const main = h("main", { id: "main" });
  const sheet = h("div", { class: "sheet" });
  const panel = openDetails();
  const screenKey = ({ view, list, query }: Route) => `${view} ${list} ${query.get("by")} ${lists().get(list)?.view === "board"} ${!lists().get(list)?.sections?.length} ${holdsValues(list)}`;
  const isOpen = (list: string, id: number) => route().open?.list === list && route().open?.id === id;
  renderKeyed(sheet, computed(() => screenKey(route())), () => screenOnDemand(route()) ?? renderScreen(screenFor(route())));
  effect(() => void document.body.classList.toggle("wide", route().open !== undefined));
  main.append(sheet, conflictPrompts((c) => !c.edits?.some((e) => isOpen(e.list, e.id))), droppedNote(), toastBar(main), selectionBar());
  document.body.append(sidebar(), main, panel, tabBar());
  effect(() => void main.classList.toggle("selecting", isSelecting()));
  if (navigator.maxTouchPoints > 0) loadGestures(main);
}

/** loadGestures loads the gestures after the first paint. If that fails, the next touch tries again. */
function loadGestures(main: HTMLElement): void {
  const load = () => void import("./screens/gestures.ts").then((m) => m.listenForGestures(main), () => main.addEventListener("touchend", load, { once: true }));
  requestAnimationFrame(() => setTimeout(load));
}

const maxWait = 2000; // ms for the copy, whose database may hang, and for a paint, which a hidden page never has
const painted = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));

const followers = [followReminders];
let shown: Promise<unknown> | undefined;

/** show renders the page, once. After the first paint it loads what the first rows do not need. */
function show(start: InitialData): Promise<unknown> {
  if (shown) return shown;
  render();
  flush();
  void painted().then(() => {
    preloadDetails();
    deleteOldDrafts();
    import("./screens/attention.ts").then((m) => m.speakUp(followers), () => {});
    import("./data/later_dates.ts").then((m) => m.keepLaterDates(), () => {});
    import("./screens/updates.ts").then((m) => m.followUpdates(start), () => {});
  });
  navigator.serviceWorker?.register(policy?.createScriptURL("/sw.js") ?? "/sw.js").catch(() => {}); // the page works without it
  return (shown = Promise.race([painted(), sleep(document.hidden ? 0 : maxWait)]));
}

async function run(start: InitialData): Promise<void> {
  useTheme();
  initData(start);
  initCluster(start.members ?? []);
  listHandlers.renamed = (from, to) => {
    renameListInQueue(from, to);
    keepDraft(() => renameListInRoute(from, to));
  };
  interceptLinks();
  listenForInput();
  followKeyboard();
  if (start.last) void show(start);
  else setTimeout(show, maxWait, start);
  if (start.person) void keepPeople();
  await synchronize(start, { show: () => show(start), inBackground: remindsInBackground, onItem: (item) => followers.forEach((follow) => follow(item)), subscribed: pollCluster });
  void readReminders().catch(() => {});
  void import("./data/threads_ahead.ts").then((m) => m.keepThreads(), () => {});
  const hasDone = [...lists().values()].some((l) => l.entries > l.open);
  if (hasDone) void import("./screens/add_helper.ts").then((m) => m.keepDoneTitles(), () => {}); // for suggestions without a connection
}

void run(JSON.parse(document.getElementById("start")!.textContent || "{}") as InitialData);

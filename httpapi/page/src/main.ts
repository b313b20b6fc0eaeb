// The page: it draws what the document brought along, then reads the rest and follows the changes.

import { computed, effect, flush, h, until } from "./view.ts";
import { keep, keepFor, kept } from "./kept.ts";
import { enter, rest } from "./nodes.ts";
import { listRenamed, mine, resume } from "./changes.ts";
import { decisions } from "./decide.ts";
import { entryPanel } from "./entry.ts";
import { filterScreen, searchScreen } from "./found.ts";
import { keepDraft } from "./add.ts";
import { beginGroup, groupPanel, watch } from "./group.ts";
import { listen } from "./keys.ts";
import { listScreen, listsScreen } from "./list.ts";
import { useTheme } from "./palette.ts";
import { preferences, readPreferences } from "./preferences.ts";
import { type Route, followLinks, listMoved, route } from "./route.ts";
import { beginReminders, rang, ringsHere } from "./remind.ts";
import { markRows } from "./row.ts";
import { sayBar } from "./say.ts";
import { selectionBar } from "./selection.ts";
import { signedInAs } from "./account.ts";
import { type Sheet, makeSheet, scroller, swap } from "./sheet.ts";
import { bar, side } from "./side.ts";
import { type Picture, reload, apply, begin, continueWith, continues, isIntact, last, picture, reached, readAll, readDone, restore } from "./store.ts";
import { follow, live } from "./stream.ts";
import { todayScreen, upcomingScreen } from "./today.ts";
import { accountScreen } from "./my_account.ts";
import { today, zone } from "./dates.ts";
import { trashScreen } from "./trash.ts";
import { t } from "./words.ts";
import type { Start } from "./types.ts";

function groupScreen(): Sheet {
  const rows = scroller();
  rows.append(groupPanel());
  return { title: () => t.Group, rows, order: () => [] };
}

function sheetOf({ view, list, query }: Route): Sheet {
  const by = query.get("by") ?? "";
  switch (view) {
    case "upcoming": return upcomingScreen(by);
    case "lists": return listsScreen();
    case "list": return listScreen(list, by);
    case "search": return searchScreen(query.get("q") ?? "");
    case "filter": return filterScreen();
    case "trash": return trashScreen();
    case "group": return groupScreen();
    case "account": return accountScreen();
    default: return todayScreen();
  }
}

function draw(): void {
  const main = h("main", { id: "main" });
  const sheet = h("div", { class: "sheet" });
  const beside = h("div", { class: "beside" });
  const whole = ({ view, list, query }: Route) => `${view} ${list} ${query.get("by")}`;
  const isOpen = (list: string, id: number) => route().open?.list === list && route().open?.id === id;
  swap(sheet, computed(() => whole(route())), () => makeSheet(sheetOf(route())));
  swap(beside, () => (route().open ? `${route().open!.list}/${route().open!.id}` : ""), () => (route().open ? [entryPanel(route().open!.list, route().open!.id)] : []));
  effect(() => void document.body.classList.toggle("wide", route().open !== undefined));
  main.append(sheet, decisions((c) => !c.edits?.some((e) => isOpen(e.list, e.id))), sayBar(), selectionBar());
  document.body.append(side(), main, beside, bar());
  markRows(main);
}

/** keepPicture stores the lists for a start without a connection. */
function keepPicture(): void {
  let at = "";
  const save = () => {
    if (at === last) return;
    at = last;
    void keep("picture", "all", { ...picture(at), preferences: preferences() });
  };
  document.addEventListener("visibilitychange", () => document.hidden && save());
  const whenIdle = () => (window.requestIdleCallback ?? setTimeout)(save); // Safari has no idle callbacks
  setInterval(whenIdle, 15_000);
  whenIdle();
}

async function run(start: Start): Promise<void> {
  useTheme();
  keepFor(start.person?.id ?? "");
  enter(start.token ?? "");
  signedInAs.set(start.person?.name ?? "");
  begin(start);
  if (start.preferences) preferences.set(start.preferences);
  beginGroup(start.members ?? []);
  followLinks();
  listen();
  draw();
  flush();
  let before = await kept<Picture>("picture", "all");
  if (!isIntact(before)) before = undefined;
  if (before && start.last) {
    if (continues(before)) reached(before.last);
    else before = undefined;
  } else if (before) {
    restore(before);
    if (before.preferences) preferences.set(before.preferences);
    before = undefined;
  }
  await resume();
  const fill = async () => {
    if (before) continueWith(before);
    else await readAll();
    await readDone(today(), zone);
  };
  follow({
    last: () => last,
    inBackground: ringsHere,
    take(change, id) {
      if (change) apply(change, mine);
      for (const item of change?.items ?? []) {
        const { op, list, from } = item;
        if (op === "reminder") void rang(item);
        if (op !== "patch_list" || !from) continue;
        listRenamed(from.list, list);
        keepDraft(() => listMoved(from.list, list));
      }
      reached(id);
    },
    restart() {
      before = undefined;
      return reload();
    },
  });
  watch();
  effect(() => void (live() && readPreferences()));
  for (let filled = false; !filled; ) {
    await until(live);
    filled = await fill().then(() => true, () => false);
    if (!filled) await rest(1000);
  }
  void beginReminders().catch(() => {});
  keepPicture();
}

const policy = (window as { trustedTypes?: { createPolicy(name: string, rules: object): { createScriptURL(url: string): string } } }).trustedTypes?.createPolicy("todod", {
  createScriptURL(url: string) {
    if (url === "/sw.js") return url;
    throw new TypeError(url);
  },
});
navigator.serviceWorker?.register(policy?.createScriptURL("/sw.js") ?? "/sw.js").catch(() => {}); // the page works without it

void run(JSON.parse(document.getElementById("start")!.textContent || "{}") as Start);

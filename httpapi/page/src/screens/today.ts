// The Today screen. The user's to-dos and nobody's come first, and those of others are one fold.

import { addDays, due, longDay, today } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import { setting } from "../base/storage.ts";
import type { Entry } from "../base/types.ts";
import { computed, h, icon, type Signal } from "../base/view.ts";
import { person } from "../data/client.ts";
import { doneRows, withDoneRow } from "../data/holds.ts";
import { beforeTick, byDay, byTime, completedOn, dueByToday, todosInPlace } from "../data/listed.ts";
import { accountNumber, namesText } from "../data/names.ts";
import { assigneeOf, isMineOrNobodys } from "../data/people.ts";
import { todoLists } from "../data/preferences.ts";
import { signedInAs } from "../data/session.ts";
import { lacksPlanned, lastEventId, lists, mayWrite } from "../data/store.ts";
import { lacksCopy } from "../data/sync.ts";
import { addField } from "../ui/add_field.ts";
import { avatars } from "../ui/avatar.ts";
import { isPhone, todayCards } from "../ui/dock.ts";
import { unlessOffline } from "../ui/offline_strip.ts";
import type { RowItem } from "../ui/row.ts";
import { fold, type ScreenSpec, scroller, section } from "../ui/screen.ts";
import { toast } from "../ui/toast.ts";
import { calendarTabs } from "./upcoming.ts";

const text = TEXTS("today");

const isMine = (e: Entry): boolean => isMineOrNobodys(beforeTick(e));
const countOpen = (all: Entry[]): number => all.filter((e) => !e.done).length;

/** countToday returns how many of the user's to-dos and nobody's are due today or overdue. */
export const countToday: () => number = computed(() => countOpen(dueByToday().filter(isMine)));

const asRow = (e: Entry): RowItem => ({ e, withList: true, byTime: due(e).day === today() });

function allDone(hasDue: () => boolean, hasDone: () => boolean): HTMLElement {
  const tomorrow = computed(() => countOpen((byDay().get(addDays(today(), 1)) ?? []).filter(isMine)));
  const heading = (): string => {
    if (!signedInAs()) return text.nothingLeft;
    return hasDone() ? text.nothingLeftForYou : text.nothingDue;
  };
  const next = h(
    "p",
    { hidden: () => tomorrow() === 0 },
    () => `${text.tomorrowHas(tomorrow())} `,
    h("a", { class: "link", href: "/upcoming" }, text.seeTomorrow),
  );
  const isNew = (): boolean => todoLists().length === 0;
  const mark = h("img", { src: () => isNew() && "/icon.svg", alt: "" });
  return h(
    "div",
    { class: "empty all-done", hidden: () => hasDue() || lacksPlanned() || lacksCopy() },
    h("p", { class: "first-screen", hidden: () => !isNew() }, mark, h("b", {}, "todod"), t.firstToDo),
    h("strong", { hidden: isNew }, icon("tick"), () => (hasDone() ? heading() : unlessOffline(heading()))),
    next,
  );
}

/** othersOpen returns whether the fold of others is open. The device keeps that for each person. */
function othersOpen(): Signal<boolean> {
  const kept = setting(`others ${person}`);
  return Object.assign(() => kept() !== "", { set: (open: boolean) => kept.set(open ? "open" : "") });
}

export function todayScreen(): ScreenSpec {
  const rows = scroller();
  const listed = todosInPlace(dueByToday);
  const mine = computed(() => listed().filter(isMine));
  const others = computed(() => listed().filter((e) => !isMine(e)));
  const sorted = computed(() => byTime(mine()));
  const overdue = computed(() => sorted().filter((e) => due(e).day < today()));
  const movable = (): Entry[] => overdue().filter((e) => !e.done && mayWrite(e.list));
  const onclick = (): unknown => import("./when_picker.ts").then((m) => m.pickWhen(movable(), today()), toast);
  const done = todosInPlace(() => doneRows(withDoneRow(completedOn(today()))));
  const people = computed(() =>
    [...new Set(others().map((e) => assigneeOf(beforeTick(e))))].sort((a, b) => accountNumber(a) - accountNumber(b)),
  );
  const open = othersOpen();
  rows.append(
    todayCards,
    section(
      rows,
      t.Overdue,
      { items: () => overdue().map(asRow) },
      h("button", { hidden: () => movable().length === 0, onclick }, text.moveAll),
    ),
    section(rows, t.Today, { items: () => sorted().slice(overdue().length).map(asRow) }),
    allDone(
      () => mine().length > 0,
      () => done().length > 0,
    ),
    fold(rows, {
      label: (n) => text.forOthers({ n, names: namesText(people()) }),
      count: () => others().length,
      items: () => byTime(others()).map(asRow),
      open,
      more: avatars(people),
    }),
    fold(rows, {
      label: t.doneToday,
      count: () => done().length,
      items: () => done().map((e) => ({ e, withList: true })),
    }),
  );
  const tabs = [{ text: t.Day, href: "/", on: true }, ...calendarTabs()];
  const openMenu = (): unknown => import("./list_menu.ts").then((m) => m.viewMenu(button, t.Today, []), toast);
  const disabled = (): boolean => mine().length + others().length === 0;
  const props = { class: "icon phone-menu", "aria-label": text.menu, disabled, onclick: openMenu };
  const button = h("button", props, icon("dots"));
  return {
    title: () => (isPhone() ? t.Today : longDay(today())),
    note: () => (isPhone() ? longDay(today()) : mine().length ? t.toDo(countToday()) : ""),
    tabs,
    button,
    field: addField({ day: today, isAlone: lastEventId !== "" && lists().size === 0 }),
    rows,
    lacksRows: lacksPlanned,
    order: () => [...sorted(), ...(open() ? byTime(others()) : [])],
  };
}

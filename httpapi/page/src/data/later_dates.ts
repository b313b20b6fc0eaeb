// The later dates of all repeats. A node works them out, and the browser keeps them for the calendar and for ticks made offline.

import { addDays, dayAt, daysBetween, dueInstant, today, zone } from "../base/dates.ts";
import { regularDate } from "../base/occurrences.ts";
import { dbGet, dbPut } from "../base/storage.ts";
import type { Entry, Fields } from "../base/types.ts";
import { computed, effect, type Signal, scope, signal, until } from "../base/view.ts";
import { guesses, pending } from "./changes.ts";
import { request, sleep } from "./client.ts";
import type { Shown } from "./holds.ts";
import { targetOf } from "./outbox.ts";
import { type Edit, inEffect } from "./queue.ts";
import { fullyLoaded, keyOf, storedEntries, storedEntry } from "./store.ts";
import { connected } from "./stream.ts";
import { turnOrder } from "./turn_order.ts";

type When = Pick<Fields, "time" | "tz"> & { date: string };

/** Days are the days from one to another. */
interface Days {
  from: string;
  to: string;
}

/** A Series has the dates that follow one version of a repeat: those of some days, and the first one after them. */
interface Series extends Days {
  etag?: string;
  rule: string;
  first: Fields; // the date and time of that version
  dates: When[];
}

type AllSeries = Record<string, Series | undefined>; // by the key of the to-do

const keptDays = { least: 70, most: 100 }; // from today on
const maxEntries = 100; // the API's limit on one request
const pauses = { first: 1000, last: 300_000 }; // ms after a read has failed

/** The coming dates, which are saved, and those of a later week or month. */
const coming = signal<AllSeries>({});
const distant = signal<AllSeries>({});

/** The days that the calendar shows. */
export const shownDays: Signal<Days | undefined> = signal<Days | undefined>(undefined);

const repeats = computed(() => storedEntries().filter((e) => e.repeat && !e.done));

/** ruleOf returns a text that is equal for all occurrences of a series. Each tick lowers COUNT. */
const ruleOf = (e: Fields): string => `${e.repeat?.replace(/COUNT=\d+/, "")} ${e.repeat_from}`;

/** isOnSeries reports whether a to-do is at one of the dates of a series, so that the later ones still hold. */
function isOnSeries(e: Entry, { rule, first, dates }: Series): boolean {
  if (rule !== ruleOf(e)) return false;
  const days = [e.date, regularDate(e)];
  return e.repeat_from === "done" || [first, ...dates].some(({ date, time }) => days.includes(date) && time === e.time);
}

/** The repeats that waiting changes bring back, such as an undo, by their key. */
const broughtBack = computed(() => {
  const all = inEffect(pending()).flatMap((c) => c.before ?? []);
  return new Map(all.filter((e) => e.repeat).map((e) => [keyOf(e.list, e.id), e]));
});

const maxFormer = 4; // series of one to-do

/** The series that this visit has had, by the key of their to-do and the newest last. An undo may need one again. */
const former = new Map<string, Series[]>();

const revOf = ({ etag }: Series): number => Number(etag?.split(".")[1]);

/** keepFormer records the coming dates, and returns to earlier ones for a repeat that is brought back. */
function keepFormer(): void {
  for (const [key, series] of Object.entries(coming())) {
    const known = former.get(key) ?? [];
    if (series && !known.includes(series)) former.set(key, [...known, series].slice(-maxFormer));
  }
  for (const [key, e] of broughtBack()) {
    const series = former.get(key)?.findLast((one) => revOf(one) <= e.rev && isOnSeries(e, one));
    if (series && series !== coming()[key]) coming.set({ ...coming(), [key]: series });
  }
}

/** The waiting edits other than postponements, by the key of their to-do. */
const seriesEdits = computed(() => {
  const edits = inEffect(pending()).flatMap((c) => (c.scope === "occurrence" ? [] : (c.edits ?? [])));
  return Map.groupBy(edits, ({ list, id }) => keyOf(list, id));
});

const movesDate = ({ set, old }: Edit): boolean => set?.date !== undefined && set.date !== old?.date;

/**
 * datesIn returns the known dates of a repeat that follow its current occurrence, even if that was postponed past them. There are
 * none while it waits for another rule or for another first day.
 */
function datesIn(all: AllSeries, e: Shown): When[] {
  const { list, id } = e.id < 0 ? targetOf(e) : e;
  const stored = broughtBack().get(keyOf(list, id)) ?? storedEntry(list, id);
  const series = all[keyOf(list, id)];
  if (!stored || !series || !isOnSeries(stored, series)) return [];
  if (e.repeat_from !== stored.repeat_from || e.repeat !== stored.repeat) return [];
  if (e.repeat_from === "done") return series.dates;

  const edits = [...new Set([keyOf(list, id), keyOf(e.list, e.id)])].flatMap((key) => seriesEdits().get(key) ?? []);
  if (edits.some(movesDate)) return [];
  const afterTicks = edits.findLast(({ next }) => next)?.next?.date ?? regularDate(stored);
  const dates = series.dates.filter(({ date }) => date > (e.copy === "held" ? (e.date ?? "") : afterTicks));
  const hasNewTime = edits.some(({ set }) => set?.time !== undefined);
  return hasNewTime ? dates.map(({ date }) => ({ date, time: e.time, tz: e.tz })) : dates;
}

/** The margin of days covers a repeat in another time zone, whose date may differ from the user's. */
const withMargin = ({ from, to }: Days): Days => ({ from: addDays(from, -2), to: addDays(to, 2) });

const neededDays = computed(() => {
  const shown = shownDays();
  return shown && withMargin(shown);
});

/** laterDates returns the known dates of a repeat after the one that it has, in and around the shown days. */
export function laterDates(e: Entry): When[] {
  const { from = "", to = "" } = neededDays() ?? {};
  const near = datesIn(coming(), e);
  const far = datesIn(distant(), e).filter(({ date }) => date > (near.at(-1)?.date ?? ""));
  return [...near, ...far].filter(({ date }) => date > (e.date ?? "") && date >= from && date <= to);
}

/**
 * nextDate returns the date to which a tick or a skip leads now. A repeat that counts from its completion gets the gap between
 * two dates. If it is skipped early, that counts from its date.
 */
function nextDate(e: Entry, isSkip: boolean): When | undefined {
  const dates = datesIn(coming(), e);
  const day = dayAt(new Date().toISOString());
  if (e.repeat_from === "done") {
    const [first, second] = dates;
    const from = isSkip && e.date && e.date > day ? e.date : day;
    return second && { date: addDays(from, daysBetween(first.date, second.date)), time: e.time, tz: e.tz };
  }
  const isAhead = (one: When): boolean =>
    one.time ? dueInstant({ ...one, list: e.list }) > Date.now() : one.date > day;
  return dates.find(isAhead);
}

/** nextFields returns the fields that a repeat shows while its tick or skip waits. The node's result replaces them. */
function nextFields(e: Entry, isSkip: boolean): Fields | undefined {
  const next = e.repeat ? nextDate(e, isSkip) : undefined;
  if (!next) return undefined;
  const { date, time, tz } = next;
  const [current, following = current] = turnOrder(e, () => true);
  return {
    date,
    ...(e.time !== time && { time: time ?? "", tz: tz ?? "" }),
    ...(e.start && { start: addDays(e.start, daysBetween(e.date ?? date, date)) }),
    ...(e.rotation && !isSkip && { assignee: following }),
  };
}

interface Found {
  entries: { list: string; id: number; rev: number; occurrences: When[] }[];
}

/** readSeries asks a node for the dates of some repeats. It leaves out those of which the node has another version. */
async function readSeries(todos: Entry[], days: Days): Promise<AllSeries> {
  const path = `/v1/occurrences?consistency=stale&tz=${encodeURIComponent(zone)}`;
  const body = { ...days, entries: todos.map(({ list, id }) => ({ list, id })) };
  const reply = await request("POST", path, { body, readOnly: true, timeout: 1 }); // one round over the nodes
  if (reply.status !== 200) throw reply.body;

  const read: AllSeries = {};
  for (const { list, id, rev, occurrences: dates } of (reply.body as Found).entries) {
    const e = todos.find((one) => one.list === list && one.id === id && one.rev === rev);
    if (e)
      read[keyOf(list, id)] = { ...days, etag: e.etag, rule: ruleOf(e), first: { date: e.date, time: e.time }, dates };
  }
  return read;
}

/** lacking returns the repeats whose dates are not known for some days. */
function lacking(all: AllSeries, { from, to }: Days): Entry[] {
  return repeats().filter((e) => {
    const series = all[keyOf(e.list, e.id)];
    return !series || series.etag !== e.etag || series.from > from || series.to < to;
  });
}

/** withoutGone returns the series of the to-dos that still repeat. */
function withoutGone(all: AllSeries): AllSeries {
  return Object.fromEntries(repeats().map((e) => [keyOf(e.list, e.id), all[keyOf(e.list, e.id)]]));
}

/** A Need is the repeats whose dates must be read, and the days to ask for. */
type Need = [todos: Entry[], days: Days];

/** isAtRest reports whether one request can name all repeats, and no waiting change would outdate its answer. */
const isAtRest = (): boolean => connected() && fullyLoaded() && pending().length === 0;

/** keepReading reads dates into known whenever some are needed. */
async function keepReading(known: Signal<AllSeries>, need: () => Need | undefined): Promise<never> {
  for (let pause = pauses.first; ;) {
    await until(() => isAtRest() && Boolean(need()?.[0].length));
    const [todos, days] = need() ?? [];
    if (!todos || !days) continue;

    const asked = todos.slice(0, maxEntries);
    const read = await readSeries(asked, days).catch(() => ({}));
    const count = Object.keys(read).length;
    if (count > 0) known.set(withoutGone({ ...known(), ...read }));

    const isUnchanged = (): boolean => connected() && asked.every((e) => repeats().includes(e));
    if (count === 0) await Promise.race([sleep(pause), until(() => !isUnchanged())]);
    pause = count === 0 ? Math.min(2 * pause, pauses.last) : pauses.first;
  }
}

const fromToday = (days: number): Days => withMargin({ from: today(), to: addDays(today(), days) });

const comingNeed = (): Need => [lacking(coming(), fromToday(keptDays.least)), fromToday(keptDays.most)];

function distantNeed(): Need | undefined {
  const days = neededDays();
  if (!days || days.to <= fromToday(keptDays.least).to) return undefined;
  return [lacking(distant(), days).filter((e) => e.repeat_from !== "done"), days];
}

/** keepLaterDates loads the saved dates, and from then on reads those of each repeat that has changed. */
export async function keepLaterDates(): Promise<void> {
  const saved = (await dbGet<AllSeries>("picture", "later dates")) ?? {};
  coming.set(saved);
  guesses.afterTick = (e) => nextFields(e, false);
  guesses.afterSkip = (e) => nextFields(e, true);
  scope(() => effect(() => void (coming() !== saved && dbPut("picture", "later dates", coming()))));
  scope(() => effect(keepFormer));
  void keepReading(coming, comingNeed);
  void keepReading(distant, distantNeed);
}

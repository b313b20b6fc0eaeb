// The layout that all screens share: header, input field and rows.

import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import {
  type Child,
  computed,
  effect,
  h,
  icon,
  onCleanup,
  type Signal,
  scope,
  signal,
  stable,
  untrack,
} from "../base/view.ts";
import { tappedKeys } from "../data/holds.ts";
import { route } from "../data/route.ts";
import { endSelection, isSelecting, screenEntries, selecting } from "./actions.ts";
import { budgetOf } from "./budget.ts";
import { offlineStrip, updatingMark } from "./offline_strip.ts";
import { type RowItem, rowList } from "./row.ts";
import { belowRows } from "./toast.ts";

/** A Tab is a way to show a screen. */
export interface Tab {
  text: string;
  href: string;
  on: boolean;
  onclick?: () => void;
}

export const tabLink = ({ text, on, ...props }: Tab): HTMLElement =>
  h("a", { ...props, "aria-current": on && "true", "data-text": text }, text);

export interface ScreenSpec {
  title: () => string;
  mark?: HTMLElement; // a quiet word after the title
  note?: () => string;
  tabs?: Tab[];
  tabsOnPhone?: boolean; // phones hide the tabs by default
  button?: HTMLElement; // shown beside the tabs
  tools?: HTMLElement[]; // in place of the button Select and of button
  back?: string; // the address of the arrow that phones show before the title
  field?: HTMLElement;
  rows: HTMLElement; // the part that scrolls
  lacksRows?: () => boolean; // whether the limit of loaded to-dos may hide some
  order: () => Entry[]; // the to-dos in display order, for keyboard navigation
}

/** scroller returns the part of a screen that scrolls. */
export function scroller(): HTMLElement {
  const rows = h("div", { class: "rows", tabindex: -1 });
  budgetOf(rows);
  return rows;
}

const scrollTops = new Map<string, number>();

/** keepScrollTop returns the screen of a tab to where it was left. */
function keepScrollTop(rows: HTMLElement): void {
  const { view, query } = untrack(route);
  if (!/^(today|upcoming|lists|news)$/.test(view) || query.has("by")) return;
  const top = scrollTops.get(view);
  if (top) queueMicrotask(() => budgetOf(rows).scrollTo(top));
  rows.addEventListener("scroll", () => scrollTops.set(view, rows.scrollTop), { passive: true });
}

/** keepToastsAbove follows the lower edge of the rows, which the add field, the strip and the selection bar move. */
function keepToastsAbove(rows: HTMLElement): void {
  const bottom = (node: Element | null): number => node?.getBoundingClientRect().bottom ?? 0;
  const sizes = new ResizeObserver(() => belowRows.set(bottom(rows.closest("main")) - bottom(rows)));
  sizes.observe(rows, { box: "border-box" });
  onCleanup(() => sizes.disconnect());
}

/** keepFocus gives a new screen the focus of the screen that it replaces, unless one of its fields takes it. */
function keepFocus(rows: HTMLElement, currentTab?: HTMLElement): void {
  const from = document.activeElement;
  if (!from?.closest("main > .sheet")) return;

  const to = (from.closest("header nav") && currentTab) || rows;
  queueMicrotask(() => document.activeElement === document.body && to.focus({ preventScroll: true }));
}

function selectButton(rows: HTMLElement): HTMLElement {
  const onclick = (): void => (isSelecting() ? endSelection() : selecting.set(true));
  const disabled = (): boolean => budgetOf(rows).total() < 2;
  const pressed = (): string => String(isSelecting());
  const props = { class: "icon", "aria-label": t.select, title: t.select, "aria-pressed": pressed, disabled, onclick };
  return h("button", props, icon("select"));
}

export function renderScreen(spec: ScreenSpec): HTMLElement[] {
  const { title, back, rows, field } = spec;
  const tabs = spec.tabs?.map(tabLink);
  screenEntries.set(computed(spec.order));
  onCleanup(() => {
    screenEntries.set(() => []);
    endSelection();
    tappedKeys.set(new Set());
  });
  effect(() => {
    document.title = `${title()} - todod`;
  });
  keepScrollTop(rows);
  keepToastsAbove(rows);
  const currentTab = tabs?.find((tab) => tab.hasAttribute("aria-current"));
  keepFocus(rows, currentTab);
  const tabsProps = { class: spec.tabsOnPhone ? "always" : "", "aria-label": () => `${t.Views}: ${title()}` };
  const header = h(
    "header",
    {},
    back && h("a", { class: "icon back", href: back, "aria-label": t.goBack }, icon("left")),
    h("h1", { dir: "auto" }, title, spec.mark),
    h("p", {}, spec.note),
    tabs && tabs.length > 0 && h("nav", tabsProps, ...tabs),
    h("div", { class: "tools" }, ...(spec.tools ?? [selectButton(rows), spec.button])),
  );
  return [header, ...(field ? [field] : []), offlineStrip(spec.lacksRows), updatingMark(), rows];
}

/** Rows are the rows of a section. With count, items is read only while some of them are rendered. */
export interface Rows {
  items: () => RowItem[];
  count?: () => number;
}

/** section returns a heading with its to-dos. It is hidden while empty. */
export function section(container: HTMLElement, title: string, rows: Rows, ...more: Child[]): HTMLElement {
  const items = computed(rows.items);
  const count = stable(rows.count ?? ((): number => items().length));
  const heading = h("h2", {}, title, h("small", {}, count), ...more);
  return h("section", { hidden: () => count() === 0 }, heading, rowList(items, container, title, count));
}

/** foldSummary returns the line that opens and closes a fold. */
export const foldSummary = (label: () => string, ...more: Child[]): HTMLElement =>
  h("summary", {}, icon("right"), h("span", { class: "grow" }, label), ...more);

const maxClosed = 10; // rows that a closed fold renders, so that find-in-page sees them

export interface Fold extends Required<Rows> {
  label(count: number): string;
  open?: Signal<boolean>;
  more?: Child; // at the end of its first line
}

/** fold returns a section of to-dos that can be closed. count may exceed the loaded to-dos. */
export function fold(container: HTMLElement, { label, count, items, open = signal(false), more }: Fold): HTMLElement {
  const shown = computed(() => (open() || count() <= maxClosed ? items() : []));
  const summary = foldSummary(() => label(count()), more);
  const box = h("details", { class: "more", hidden: () => count() === 0, open }, summary, rowList(shown, container));
  box.addEventListener("toggle", () => open.set(box.open));
  return box;
}

export const emptyState = (hidden: () => boolean, text: () => string): HTMLElement =>
  h("p", { class: "empty", hidden }, text);

/** renderKeyed fills an element with the result of make, and rebuilds it only when the key changes. */
export function renderKeyed(node: HTMLElement, key: () => string, make: () => Node[]): void {
  let shown: string | undefined;
  let dispose = (): void => {};
  onCleanup(() => dispose());
  effect(() => {
    const current = key();
    if (current === shown) return;
    shown = current;
    dispose();
    let nodes: Node[];
    [nodes, dispose] = scope(make);
    node.replaceChildren(...nodes);
  });
}

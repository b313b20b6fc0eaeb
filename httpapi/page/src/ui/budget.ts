// The budget of rows that all lists of a screen share.
//
// The first paint has one screenful. A screen of up to 500 rows gets the rest in the next frames, for find-in-page, printing and
// screen readers. A longer screen renders only the rows in view, and they have one height.

import { computed, effect, flush, onCleanup, type Signal, signal, stable } from "../base/view.ts";
import { isPhone } from "./dock.ts";

const maxFullyRendered = 500; // rows
const rowsPerFrame = 25;
const leastRow = 36; // px; the height of a row without facts
const margin = 4; // rows beyond each edge of a long screen, after its first paint

/** A Range is the index of the first rendered row, and the index after the last. */
type Range = [first: number, end: number];

interface Part {
  node: HTMLElement;
  count(): number;
  inView: Signal<string>; // a Range as text, so that an equal one changes nothing; "" until it is measured
}

export interface Budget {
  /** total returns the number of rows on the screen, rendered or not. */
  total(): number;
  isLong(): boolean;
  /** room returns how many rows and headings the first paint needs. It is Infinity after that paint. */
  room(): number;
  /** join adds a list, and returns its rows that are to be rendered. The range may reach beyond the list. */
  join(node: HTMLElement, count: () => number): () => Range;
  /** reveal renders a row of a list, and scrolls to it. */
  reveal(node: HTMLElement, index: number): void;
  /** scrollTo renders the rows down to an offset in px, and scrolls there. */
  scrollTo(top: number): void;
}

/** The height of a row on a long screen, in px. It follows the size of the text. */
const rowHeight = computed(() =>
  Math.round((isPhone() ? 3.375 : 3.125) * Number.parseFloat(getComputedStyle(document.documentElement).fontSize)),
);

function rangeInView(node: HTMLElement, view: DOMRect, withMargin: boolean): Range {
  const { top, left, right, width } = node.getBoundingClientRect();
  if (!width || left > view.right + width / 2 || right < view.left - width / 2) return [0, 0]; // a column of a board
  const steps = (y: number): number => (y - top) / rowHeight() / margin;
  const rows = (n: number): number => Math.max(0, n * margin);
  const extra = withMargin ? 1 : 0;
  return [rows(Math.floor(steps(view.top)) - extra), rows(Math.ceil(steps(view.bottom)) + extra)];
}

const afterPaint = (act: () => void): unknown => requestAnimationFrame(() => setTimeout(act));

/** fillByFrames raises the number of allowed rows after each paint, until it is ahead of the wanted number. */
function fillByFrames(allowed: Signal<number>, wanted: () => number): void {
  let waits = false;
  const raise = (): void => {
    waits = false;
    allowed.set(allowed() + rowsPerFrame);
  };
  effect(() => {
    if (allowed() >= wanted() || waits) return;
    waits = true;
    afterPaint(raise);
  });
}

function newBudget(scroller: HTMLElement): Budget {
  const parts = signal<Part[]>([]);
  const screenful = Math.ceil(innerHeight / (isPhone() ? 54 : leastRow));
  const allowed = signal(screenful);
  const room = signal(screenful);
  const guess = Math.ceil(innerHeight / (isPhone() ? 72 : 50)); // rows of a long screen until it is measured, before the paint
  const layout = computed(() => {
    const starts = new Map<Part, number>();
    let total = 0;
    for (const part of parts()) {
      starts.set(part, total);
      total += part.count();
    }
    return { starts, total };
  });
  const total = (): number => layout().total;
  const isLong = stable(() => total() > maxFullyRendered);
  const measure = (): void => {
    const view = scroller.getBoundingClientRect();
    for (const { node, inView } of parts()) inView.set(rangeInView(node, view, room() === Infinity).join());
  };
  const allow = (rows: number): void => {
    room.set(Infinity);
    allowed.set(Math.max(allowed(), rows));
    flush();
  };
  const allowAll = (): void => allow(maxFullyRendered);
  const sizes = new ResizeObserver(measure);
  sizes.observe(scroller);
  scroller.addEventListener("scroll", measure, { passive: true });
  addEventListener("beforeprint", allowAll);
  onCleanup(() => {
    sizes.disconnect();
    removeEventListener("beforeprint", allowAll);
  });
  afterPaint(() => {
    room.set(Infinity);
    if (isLong()) measure();
  });
  fillByFrames(allowed, () => (isLong() ? 0 : total() + margin)); // with room for a new row

  const join = (node: HTMLElement, count: () => number): (() => Range) => {
    const part = { node, count, inView: signal("") };
    parts.set([...parts(), part]);
    sizes.observe(node, { box: "border-box" });
    onCleanup(() => {
      sizes.unobserve(node);
      parts.set(parts().filter((other) => other !== part));
    });
    // The range is worked out in the next flush, when all lists have joined. Otherwise each would add up all before it.
    const hasJoined = signal(false);
    const text = stable(() => {
      if (!hasJoined()) return "0,0";
      if (isLong() && part.inView()) return part.inView();
      const rows = isLong() ? guess : allowed();
      return `0,${Math.max(0, rows - (layout().starts.get(part) ?? 0))}`;
    });
    hasJoined.set(true);
    const range = computed(() => text().split(",").map(Number) as Range);
    effect(() => hasJoined() && pad(node, range(), count(), isLong()));
    return range;
  };
  const reveal = (node: HTMLElement, index: number): void => {
    if (isLong()) {
      const [list, view] = [node.getBoundingClientRect(), scroller.getBoundingClientRect()];
      const left = list.left < view.left || list.right > view.right ? list.left - view.left : 0;
      const top = list.top + index * rowHeight() - view.top;
      scroller.scrollBy(left, top < 0 || top > view.height - 3 * rowHeight() ? top - view.height / 2 : 0);
      measure();
      flush();
    } else {
      if (!node.children[index]) allowAll();
      node.children[index]?.scrollIntoView({ block: "nearest" });
    }
  };
  const scrollTo = (top: number): void => {
    allow(isLong() ? 0 : Math.ceil((top + innerHeight) / leastRow));
    scroller.scrollTop = top;
  };
  return { total, isLong, room, join, reveal, scrollTo };
}

/** pad gives a list the height of all its rows. */
function pad(node: HTMLElement, [first, end]: Range, count: number, isLong: boolean): void {
  node.classList.toggle("long", isLong);
  node.style.setProperty("--row", isLong ? `${rowHeight()}px` : "");
  node.style.paddingBlock = `${Math.min(first, count) * rowHeight()}px ${Math.max(0, count - end) * rowHeight()}px`;
}

const budgets = new WeakMap<HTMLElement, Budget>();

/** budgetOf returns the budget of a screen, by the element that scrolls. The first call must be in the scope of the screen. */
export function budgetOf(scroller: HTMLElement): Budget {
  const budget = budgets.get(scroller) ?? newBudget(scroller);
  budgets.set(scroller, budget);
  return budget;
}

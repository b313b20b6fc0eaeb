// Lets rows glide to a new place, and tells second_tap.ts which of them have just moved under the finger.
//
// It compares the layout before and after each change of the screen, so it need not know what moved the rows.

export const reaction = 500; // ms; a tap that begins sooner after a move was aimed before it
const glide = { id: "glide", duration: 200, easing: "ease-out" };
const movers = ":is(li.row, h2:has(+ .list), summary:has(+ .list)):not(.board h2, .columns h2, details:not([open]) li)";
const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/** A Layout is the part of a screen that scrolls, and the offset of each row and heading in it. */
interface Layout {
  scroller: HTMLElement;
  view: DOMRect;
  scrollTop: number;
  offsets: Map<HTMLElement, number>;
}

/** The last move of each element: its time, and its distance down the screen in px. A new row comes from infinitely far. */
const moves = new WeakMap<Element, { at: number; by: number }>();

function layoutOf(scroller: HTMLElement): Layout {
  const offsets = new Map<HTMLElement, number>();
  for (const node of scroller.querySelectorAll<HTMLElement>(movers)) {
    if (node.offsetParent === scroller) offsets.set(node, node.offsetTop); // a glide does not change it
  }
  return { scroller, view: scroller.getBoundingClientRect(), scrollTop: scroller.scrollTop, offsets };
}

/** compare notes the moves of the elements in view, and animates them. */
function compare(before: Layout, { scroller, view, scrollTop, offsets }: Layout): void {
  // The user's scrolling is no move. The browser scrolls too: to keep the rows in view still, and when the end of the rows moves up.
  const scrolled = scrollTop - before.scrollTop;
  const isClamped = scrolled < 0 && scrollTop + scroller.clientHeight >= scroller.scrollHeight - 1;
  const at = performance.now();
  const moved: [HTMLElement, number][] = [];
  for (const [node, offset] of offsets) {
    const shift = offset - (before.offsets.get(node) ?? -Infinity);
    const byBrowser = isClamped || Math.abs(shift - scrolled) < Math.abs(shift);
    const by = shift - (byBrowser ? scrolled : 0) + view.top - before.view.top;
    if (Math.abs(by) < 2 || offset > scrollTop + view.height || offset + node.offsetHeight < scrollTop) continue;
    const last = moves.get(node);
    moves.set(node, { at, by: by + (last && last.at > at - reaction ? last.by : 0) });
    moved.push([node, by]);
  }
  const isNear = (by: number): boolean => Math.abs(by) < view.height;
  if (reducedMotion.matches || !moved.some(([, by]) => isNear(by))) return;
  for (const [node, by] of moved) {
    const unfold = { clipPath: ["inset(0 0 100%)", "inset(0)"] };
    node.animate(isNear(by) ? { transform: [`translateY(${-by}px)`, "none"] } : unfold, glide);
  }
}

/** cameUnder reports whether an element was not yet at the place of a touch when the user aimed. */
function cameUnder(node: HTMLElement, touch: PointerEvent, { view, scrollTop }: Layout): boolean {
  const move = moves.get(node);
  if (!move || move.at < touch.timeStamp - reaction) return false;
  const y = touch.clientY - (view.top + node.offsetTop - scrollTop - move.by);
  return y < 0 || y >= node.offsetHeight;
}

/** watchRows follows the rows in an element, on whichever screen it shows. It returns a test for a touch on a moved row. */
export function watchRows(main: HTMLElement): (target: Element, touch: PointerEvent) => boolean {
  let layout: Layout | undefined;
  let frame = 0; // while a change is not measured yet
  const measure = (): void => {
    cancelAnimationFrame(frame);
    frame = 0;
    const [before, scroller] = [layout, main.querySelector<HTMLElement>(".rows")];
    layout = scroller ? layoutOf(scroller) : undefined;
    if (before?.scroller !== layout?.scroller) {
      sizes.disconnect();
      if (scroller) sizes.observe(scroller);
    } else if (before && layout?.view.width === before.view.width) compare(before, layout);
  };
  const measureSoon = (): void => {
    frame ||= requestAnimationFrame(measure);
  };
  const sizes = new ResizeObserver(() => layout?.scroller.isConnected && measure());
  const attributeFilter = ["class", "hidden", "open", "data-note"];
  new MutationObserver(measureSoon).observe(main, { subtree: true, childList: true, attributeFilter });
  const onScroll = (): void => {
    if (layout && !frame) layout.scrollTop = layout.scroller.scrollTop;
  };
  main.addEventListener("scroll", onScroll, { capture: true, passive: true });
  measure();

  return (target, touch) => {
    const node = target.closest<HTMLElement>(movers);
    if (node && frame) measure();
    return Boolean(node && layout && cameUnder(node, touch, layout));
  };
}

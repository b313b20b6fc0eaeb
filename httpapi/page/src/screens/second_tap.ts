// Ignores a tap or a click that was aimed at something else than it hits: the second one of a double tap, or one on a row that
// has just moved.

import { reaction, watchRows } from "./moving_rows.ts";

const controls = "button, a, input, select, textarea, label, summary, li";
const things = "li, .ring, .toast"; // each is about one to-do or other thing, and has the same controls as the next
const layers = "dialog, .details-layer"; // each opens over the screen
const nearby = 32; // px between the taps of a double tap
const slowestReply = 3000; // ms after a tap in which it may still take its control away

/** A Tap is a click that has counted. */
interface Tap {
  control: Element;
  thing: Element | null;
  layer: Element | null;
  label: string | null;
  area: DOMRect;
  x: number;
  y: number;
  at: number; // the time of the click, or at which its control went away
}

function tapOf(click: MouseEvent): Tap {
  const target = click.target as Element;
  const control = target.closest(controls) ?? target;
  return {
    control,
    thing: control.hasAttribute("data-repeats") ? null : control.closest(things),
    layer: control.closest(layers),
    label: control.getAttribute("data-repeats") ?? control.getAttribute("aria-label"),
    area: control.getBoundingClientRect(),
    x: click.clientX,
    y: click.clientY,
    at: click.timeStamp,
  };
}

/**
 * hasSameMeaning reports whether two taps hit one control, which may have been drawn again. Controls with the same value of
 * data-repeats are one, whatever they belong to.
 */
function hasSameMeaning(a: Tap, b: Tap): boolean {
  if (a.layer !== b.layer || a.thing !== b.thing || a.label !== b.label) return false;
  return a.control === b.control || a.label !== null;
}

/**
 * isAimedAt reports whether a press comes soon after a tap, and at the place that its control had. A press just beside that
 * place is meant for a neighbour, unless it hits another layer.
 */
function isAimedAt({ area, layer, x, y, at }: Tap, press: PointerEvent): boolean {
  const { clientX, clientY } = press;
  const isInside = clientX >= area.left && clientX <= area.right && clientY >= area.top && clientY <= area.bottom;
  const isNeighbour = !isInside && (press.target as Element).closest(layers) === layer;
  return !isNeighbour && Math.hypot(clientX - x, clientY - y) < nearby && press.timeStamp - at < reaction;
}

function ignore(event: MouseEvent): void {
  event.preventDefault();
  event.stopPropagation();
}

/** guardTaps guards all controls of the page from now on. main has the rows. */
export function guardTaps(main: HTMLElement): void {
  const hitsMovedRow = watchRows(main);
  let press: PointerEvent | undefined; // until its click; a label makes a second click from that one
  let strayPress: PointerEvent | undefined;
  let last: Tap | undefined;

  const removals = new MutationObserver(() => {
    const isLate = !last || performance.now() - last.at > slowestReply;
    if (!isLate && last?.control.isConnected) return;
    if (!isLate && last) last.at = performance.now();
    removals.disconnect();
  });
  const isStray = (click: MouseEvent, down: PointerEvent, tap: Tap): boolean => {
    const isMouse = down.pointerType === "mouse";
    if (!isMouse && hitsMovedRow(tap.control, down)) return true; // data/steady.ts keeps the rows still for a mouse
    if (!last || hasSameMeaning(last, tap)) return false;
    return (isMouse && click.detail > 1) || isAimedAt(last, down);
  };
  // A field takes the focus and a menu opens before the click. A tap has this event too.
  const onMouseDown = (event: MouseEvent): void => {
    if (!press || event.button !== 0 || !isStray(event, press, tapOf(event))) return;
    strayPress = press;
    ignore(event);
  };
  const onClick = (click: MouseEvent): void => {
    const down = press;
    press = undefined;
    if (!down || click.detail === 0) return; // 0 is a key or a screen reader

    const tap = tapOf(click);
    if (down === strayPress || isStray(click, down, tap)) {
      ignore(click);
      return;
    }
    last = tap;
    removals.observe(document.body, { subtree: true, childList: true });
  };
  addEventListener("pointerdown", (down) => (press = down), true);
  addEventListener("mousedown", onMouseDown, true);
  addEventListener("click", onClick, true);
}

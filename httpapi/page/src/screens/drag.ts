// Follows the pointer while it drags a to-do. Lists, boards and the calendar each say where the to-do may land.

import "./drag.css";
import { h } from "../base/view.ts";
import { leaveRow } from "../ui/current.ts";

const threshold = 5; // px; a shorter move is a click
const scrollMargin = 40; // px; dragging this close to an edge scrolls
const scrollStep = 10; // px for each frame

/** A Drag describes the dragging of one to-do. Points are in the viewport. */
export interface Drag {
  scroller: HTMLElement;
  row: HTMLElement;
  title?: string;
  slips: boolean; // a mouse that moves within the row is still clicking
  /** aim shows where the to-do would land. It is called in each frame. */
  aim(x: number, y: number): void;
  /** clear removes what aim has shown. */
  clear(): void;
  drop(x: number, y: number): void;
}

function scrollNearEdges(scroller: HTMLElement, x: number, y: number): void {
  const box = scroller.getBoundingClientRect();
  const step = (at: number, from: number, to: number): number =>
    at < from + scrollMargin ? -scrollStep : at > to - scrollMargin ? scrollStep : 0;
  scroller.scrollBy(step(x, box.left, box.right), step(y, box.top, box.bottom));
}

/** followDrag follows a pointer until it is released. Escape cancels. */
export function followDrag(start: PointerEvent, drag: Drag): void {
  const { scroller, row } = drag;
  const ghost = h("div", { class: "section-ghost", dir: "auto" }, drag.title);
  const listeners = new AbortController();
  let { clientX: x, clientY: y } = start;
  let frame = 0;
  const draw = (): void => {
    scrollNearEdges(scroller, x, y);
    drag.aim(x, y);
    ghost.style.translate = `${Math.min(x, innerWidth - ghost.offsetWidth - 16)}px ${y}px`;
    frame = requestAnimationFrame(draw);
  };
  const move = (event: PointerEvent): void => {
    if (event.pointerId !== start.pointerId) return;
    ({ clientX: x, clientY: y } = event);
    const slipped = drag.slips && event.pointerType === "mouse" && row.contains(event.target as Node);
    if (frame || slipped || Math.hypot(x - start.clientX, y - start.clientY) < threshold) return;
    scroller.setPointerCapture(event.pointerId); // the release is then no click on the to-do
    if (event.pointerType === "mouse") leaveRow(row);
    scroller.classList.add("dragging");
    row.classList.add("dragged");
    document.body.append(ghost);
    draw();
  };
  const end = (event: Event): void => {
    if (event instanceof PointerEvent && event.pointerId !== start.pointerId) return;
    listeners.abort();
    cancelAnimationFrame(frame);
    drag.clear();
    ghost.remove();
    row.classList.remove("dragged");
    if (frame && event.type === "pointerup" && scroller.isConnected) drag.drop(x, y);
    scroller.classList.remove("dragging"); // last, because it may hide the place of the drop
  };
  const options = { signal: listeners.signal };
  addEventListener("pointermove", move, options);
  addEventListener("pointerup", end, options);
  addEventListener("pointercancel", end, options);
  addEventListener("keydown", (event) => event.key === "Escape" && end(event), options);
}

// A photo that can be zoomed and moved: by pinching and dragging, by a tap, with the wheel, or with Enter and the arrow keys.

import { effect, h, signal } from "../base/view.ts";

const maxScale = 8;
const tapScale = 3;
const maxTapMove = 8; // px
const doubleTap = 400; // ms in which a second tap belongs to the first
const keyStep = 60; // px
const arrows: Record<string, Point | undefined> = {
  ArrowLeft: { x: keyStep, y: 0 },
  ArrowRight: { x: -keyStep, y: 0 },
  ArrowUp: { x: 0, y: keyStep },
  ArrowDown: { x: 0, y: -keyStep },
};

/** A Point is measured from the middle of the frame. */
interface Point {
  x: number;
  y: number;
}

const middle: Point = { x: 0, y: 0 };
const clamp = (value: number, low: number, high: number): number => Math.min(high, Math.max(low, value));
const distance = (a: Point, b: Point): number => Math.hypot(a.x - b.x, a.y - b.y);

/** grip returns the middle of one or two fingers, and the distance between them. */
function grip(fingers: Map<number, Point>): Point & { spread: number } {
  const [a, b = a] = fingers.values();
  return { x: (a.x + b.x) / 2, y: (a.y + b.y) / 2, spread: distance(a, b) };
}

/** zoomable returns a frame with a picture. While that is zoomed, a pull moves it and does not close its sheet. */
export function zoomable(src: string, alt: string): HTMLElement {
  const view = signal({ ...middle, scale: 1 });
  const isZoomed = (): boolean => view().scale > 1;
  const picture = h("img", { src, alt, draggable: "false" });
  const pointOf = ({ clientX, clientY }: MouseEvent): Point => {
    const box = frame.getBoundingClientRect();
    return { x: clientX - box.left - box.width / 2, y: clientY - box.top - box.height / 2 };
  };
  /** move zooms by a factor, and brings the part of the picture at one point to another. It leaves no gap that the picture could fill. */
  const move = (from: Point, to: Point, factor = 1): void => {
    const [old, width, height] = [view(), frame.clientWidth, frame.clientHeight];
    const scale = clamp(old.scale * factor, 1, maxScale);
    const shown = scale * Math.min(width / picture.naturalWidth, height / picture.naturalHeight);
    const along = (axis: "x" | "y", overhang: number): number => {
      const limit = Math.max(0, overhang / 2) || 0;
      return clamp(to[axis] - ((from[axis] - old[axis]) * scale) / old.scale, -limit, limit);
    };
    const [x, y] = [
      along("x", picture.naturalWidth * shown - width),
      along("y", picture.naturalHeight * shown - height),
    ];
    view.set({ x, y, scale });
  };
  const fingers = new Map<number, Point>();
  let [travelled, tappedAt] = [0, -doubleTap];
  const onpointerdown = (event: PointerEvent): void => {
    if (event.button !== 0) return;
    if (fingers.size === 0) travelled = 0;
    fingers.set(event.pointerId, pointOf(event));
    frame.setPointerCapture(event.pointerId);
  };
  const onpointermove = (event: PointerEvent): void => {
    if (!fingers.has(event.pointerId)) return;
    const from = grip(fingers);
    const to = grip(fingers.set(event.pointerId, pointOf(event)));
    travelled += distance(from, to);
    move(from, to, from.spread ? to.spread / from.spread : 1);
  };
  const lift = (event: PointerEvent): unknown => fingers.delete(event.pointerId);
  const onclick = (event: MouseEvent): void => {
    const byKey = event.detail === 0;
    if (!byKey && (travelled > maxTapMove || event.timeStamp - tappedAt < doubleTap)) return;
    tappedAt = event.timeStamp;
    const at = byKey ? middle : pointOf(event);
    move(at, at, isZoomed() ? 0 : tapScale);
  };
  const onwheel = (event: WheelEvent): void => {
    event.preventDefault();
    move(pointOf(event), pointOf(event), Math.exp(-event.deltaY / (event.ctrlKey ? 100 : 400))); // a touchpad's pinch has Ctrl
  };
  const onkeydown = (event: KeyboardEvent): void => move(middle, arrows[event.key] ?? middle);
  const pointer = { onpointerdown, onpointermove, onpointerup: lift, onpointercancel: lift, onclick, onwheel };
  const state = { title: TEXTS("comments").zoom, "aria-pressed": () => String(isZoomed()), "data-drags": isZoomed };
  const frame: HTMLElement = h("button", { class: "zoom", ...state, ...pointer, onkeydown }, picture);
  effect(() => {
    const { x, y, scale } = view();
    picture.style.transform = `translate(${x}px, ${y}px) scale(${scale})`;
  });
  return frame;
}

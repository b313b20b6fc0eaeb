// Gestures of a finger on rows: swipes, and a long press that selects and drags. Each is a short cut for a visible control.

import "./gestures.css";
import { addDays, onDay, today } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";
import { effect, flush, h, icon } from "../base/view.ts";
import { rowKey } from "../data/changes.ts";
import { route, setLayer } from "../data/route.ts";
import { mayWrite } from "../data/store.ts";
import {
  deleteEntries,
  endSelection,
  focusedKey,
  isSelecting,
  selectedKeys,
  setFields,
  toggleDone,
} from "../ui/actions.ts";
import { rowEntries } from "../ui/row.ts";
import { dragList } from "./list_drag.ts";
import { staysValue } from "./value_rules.ts";
import { pickWhen } from "./when_picker.ts";

const text = TEXTS("gestures");

const edge = 24; // px; a swipe from the edge of the screen is the system's
const slop = 10; // px that a resting finger may move
const longPress = 450; // ms
const tickAt = 80; // px to the right

/** A Gesture follows a finger once it is known what the finger does. end gets false if the system took the touch. */
interface Gesture {
  move(x: number, y: number): void;
  end(released: boolean): void;
}

let closeTray: (() => void) | undefined; // of the row that shows its buttons

function shift(row: HTMLElement, by: number): void {
  row.style.setProperty("--shift", `${by}px`);
}

function settle(row: HTMLElement): void {
  closeTray = undefined;
  row.classList.remove("swiping");
  shift(row, 0);
  const clear = (): void => {
    if (row.style.getPropertyValue("--shift") !== "0px") return; // it is swiped again
    row.classList.remove("swiped");
    row.querySelector(".tray")?.remove();
  };
  Promise.allSettled(row.getAnimations().map((glide) => glide.finished)).then(clear);
}

/** laterTray returns the buttons of a swipe to the left. A to-do without a date has Delete in place of Tomorrow. */
function laterTray(row: HTMLElement, entry: Entry): HTMLElement {
  const button = (symbol: string, label: string, act: (e: Entry) => void): HTMLElement => {
    const onclick = (): void => {
      const e = rowEntries.get(row);
      settle(row);
      if (!route().open) row.querySelector("input")?.focus({ preventScroll: true }); // a sheet gives the focus back to it
      if (e) act(e);
    };
    return h("button", { name: symbol, onclick }, icon(symbol), label);
  };
  const when = button("today", t.when, (e) => pickWhen([e]));
  const tomorrow = button("morrow", text.tomorrow, (e) => setFields([e], onDay(e, addDays(today(), 1))));
  const remove = button("trash", t.Delete, (e) => deleteEntries([e]));
  return h("div", { class: "tray later" }, !staysValue(entry) && when, entry.date ? tomorrow : remove);
}

/** swipe moves a row with the finger. To the right it ticks on release, and to the left it stays open with two buttons. */
function swipe(row: HTMLElement, e: Entry, from: number, toRight: boolean): Gesture {
  const tick = (): HTMLElement => h("div", { class: "tray finish" }, icon("tick"), e.done ? text.reopen : t.Done);
  let by = 0;
  row.querySelector(".tray")?.remove();
  const trayWidth = row.appendChild(toRight ? tick() : laterTray(row, e)).offsetWidth;
  row.classList.add("swiped", "swiping");
  row.classList.toggle("leftward", !toRight);
  return {
    move(x) {
      by = toRight ? Math.max(0, x - from) : Math.min(0, Math.max(x - from, -trayWidth));
      shift(row, by);
      row.classList.toggle("armed", by >= tickAt);
    },
    end(released) {
      const now = rowEntries.get(row);
      if (released && by < -trayWidth / 3) {
        row.classList.remove("swiping");
        shift(row, -trayWidth);
        closeTray = (): void => settle(row);
        return;
      }
      settle(row);
      if (released && by >= tickAt && now?.done === e.done) toggleDone([now]); // unless somebody else was faster
    },
  };
}

/** selectAndDrag selects a row. If the finger then moves, the row's grip drags it, and no selection remains. */
function selectAndDrag(row: HTMLElement, e: Entry, start: PointerEvent): Gesture {
  const wasSelecting = isSelecting();
  let hasDragged = false;
  selectedKeys.set(new Set([...selectedKeys(), rowKey(e)]));
  focusedKey.set(rowKey(e));
  flush();
  let grip = mayWrite(e.list) ? row.querySelector(".grip") : null;
  const { pointerId, pointerType, clientX, clientY } = start;
  return {
    move(x, y) {
      if (Math.hypot(x - clientX, y - clientY) < slop) return;
      grip?.dispatchEvent(new PointerEvent("pointerdown", { bubbles: true, pointerId, pointerType, clientX, clientY }));
      hasDragged ||= grip !== null;
      grip = null;
    },
    end() {
      if (hasDragged && !wasSelecting) endSelection();
    },
  };
}

function swipeOf(row: HTMLElement, from: number, toRight: boolean): Gesture | undefined {
  const e = rowEntries.get(row);
  const box = row.querySelector("input:not([aria-disabled])");
  const allowed = e && box && !isSelecting() && !row.closest(".board") && from >= edge && from <= innerWidth - edge;
  return allowed && (toRight || !e.done) ? swipe(row, e, from, toRight) : undefined;
}

/** follow finds out what a finger on a row does. Its listeners are on the touched element, which may leave the document. */
function follow(row: HTMLElement, target: EventTarget, start: PointerEvent): void {
  const listeners = new AbortController();
  let gesture: Gesture | undefined;
  const press = setTimeout(() => {
    const e = rowEntries.get(row);
    gesture = e ? selectAndDrag(row, e, start) : row.dataset.list ? dragList(row, start.clientY) : undefined;
  }, longPress);
  const stop = (released: boolean): void => {
    clearTimeout(press);
    listeners.abort();
    gesture?.end(released);
  };
  const move = (event: TouchEvent): void => {
    if (event.touches.length > 1) return void stop(false);
    const { clientX: x, clientY: y } = event.touches[0];
    const [right, down] = [x - start.clientX, y - start.clientY];
    if (!gesture && Math.hypot(right, down) < slop) return;
    clearTimeout(press);
    gesture ??= Math.abs(right) > 1.5 * Math.abs(down) ? swipeOf(row, start.clientX, right > 0) : undefined;
    if (!gesture) return void stop(false); // it scrolls
    if (event.cancelable) event.preventDefault();
    gesture.move(x, y);
  };
  const end = (event: Event): void => {
    if (gesture && event.cancelable) event.preventDefault(); // no click follows
    stop(event.type === "touchend");
  };
  const options = { signal: listeners.signal, passive: false };
  target.addEventListener("touchmove", move as EventListener, options);
  for (const type of ["touchend", "touchcancel"]) target.addEventListener(type, end, options);
  for (const type of ["contextmenu", "dragstart"]) target.addEventListener(type, (e) => e.preventDefault(), options);
}

/** listenForGestures follows fingers on the rows in an element, and lets Back end a selection. */
export function listenForGestures(main: HTMLElement): void {
  let finger: PointerEvent | undefined;
  const note = (event: PointerEvent): void => {
    if (event.isTrusted) finger = event;
  };
  main.addEventListener("pointerdown", note, true);
  main.dataset.gestures = "";
  const begin = (event: TouchEvent): void => {
    const target = event.target as Element;
    if (target.closest(".tray")) return;
    const row = target.closest<HTMLElement>("li.row, li[data-list]");
    const isOpen = closeTray && main.querySelector(".tray");
    closeTray?.();
    if (isOpen && row?.matches(".swiped"))
      event.preventDefault(); // this touch only closes the buttons
    else if (row && finger && event.touches.length === 1 && !target.closest(".grip")) follow(row, target, finger);
  };
  main.addEventListener("touchstart", begin, { passive: false });
  document.addEventListener("keydown", () => closeTray?.());
  effect(() => setLayer(isSelecting() ? endSelection : undefined, "selection"));
}

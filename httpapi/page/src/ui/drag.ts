// Reordering rows by drag and drop.

import { h, icon } from "../base/view.ts";
import { moveNextTo } from "./actions.ts";
import { entries, rowKey } from "../data/changes.ts";
import { t } from "../base/messages.ts";
import type { Entry } from "../base/types.ts";

const scrollMargin = 48; // px; dragging this close to an edge scrolls the list

/** dragHandle returns the drag handle of a row. */
export function dragHandle(entry: () => Entry): HTMLElement {
  const grip = h("span", { class: "grip", "aria-hidden": "true", title: t.changeOrder }, icon("grip"));
  grip.addEventListener("pointerdown", (event) => {
    event.preventDefault();
    grip.setPointerCapture(event.pointerId);
    drag(grip, entry(), event);
  });
  return grip;
}

function drag(grip: HTMLElement, e: Entry, start: PointerEvent): void {
  const row = grip.closest("li")!;
  const list = row.parentElement!;
  const scroller = list.closest<HTMLElement>(".rows")!;
  const line = h("div", { class: "drop" });
  let target: { row: HTMLElement; before: boolean } | undefined;
  let y = start.clientY;
  let frame = 0;
  row.classList.add("dragged");
  const onFrame = () => {
    const box = scroller.getBoundingClientRect();
    if (y < box.top + scrollMargin) scroller.scrollTop -= 8;
    if (y > box.bottom - scrollMargin) scroller.scrollTop += 8;
    const rows = [...list.children].filter((c): c is HTMLElement => c !== line && c !== row);
    const over = rows.find((r) => y < r.getBoundingClientRect().bottom) ?? rows.at(-1);
    if (over) {
      const { top, height } = over.getBoundingClientRect();
      target = { row: over, before: y < top + height / 2 };
      line.style.top = `${(target.before ? over.offsetTop : over.offsetTop + height) - 1}px`;
      if (!line.isConnected) scroller.append(line);
    }
    frame = requestAnimationFrame(onFrame);
  };
  const end = (event: PointerEvent) => {
    cancelAnimationFrame(frame);
    line.remove();
    row.classList.remove("dragged");
    grip.removeEventListener("pointermove", move);
    if (event.type === "pointerup" && target && Math.abs(y - start.clientY) > 4) drop(e, target.row.dataset.key!, target.before);
  };
  const move = (event: PointerEvent) => (y = event.clientY);
  grip.addEventListener("pointermove", move);
  grip.addEventListener("pointerup", end, { once: true });
  grip.addEventListener("pointercancel", end, { once: true });
  onFrame();
}

function drop(e: Entry, key: string, before: boolean): void {
  const other = entries().find((o) => rowKey(o) === key);
  if (other?.id && other.list === e.list && other.id !== e.id) moveNextTo(e, other, before ? "before" : "after");
}

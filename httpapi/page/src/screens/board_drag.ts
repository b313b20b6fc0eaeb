// Dragging to-dos within and between sections. A finger holds the grip. A mouse may hold a row anywhere.

import type { Entry } from "../base/types.ts";
import { h } from "../base/view.ts";
import { pending, rowKey } from "../data/changes.ts";
import { mayWrite } from "../data/store.ts";
import { fieldsText, moveNextTo, setFields } from "../ui/actions.ts";
import type { RowItem } from "../ui/row.ts";
import type { Sectioned } from "../ui/sections.ts";
import { toast } from "../ui/toast.ts";
import { followDrag } from "./drag.ts";

/** Drop is where a dragged to-do would land. Without a neighbour, the section has no other to-do. */
interface Drop {
  section: HTMLElement;
  top: number; // of the line that shows it, in the viewport
  neighbour?: Entry;
  before?: boolean;
}

const itemsOf = (view: Sectioned): RowItem[] => view.groups().flatMap((group) => group.items);

/** subtree returns a to-do with the subtasks that follow it. */
function subtree(items: RowItem[], key: string): RowItem[] {
  const from = items.findIndex(({ e }) => rowKey(e) === key);
  if (from < 0) return [];
  const end = items.findIndex(({ depth = 0 }, at) => at > from && depth <= (items[from].depth ?? 0));
  return items.slice(from, end < 0 ? undefined : end);
}

function sectionAt(view: Sectioned, x: number, y: number): HTMLElement | undefined {
  const all = [...view.node.querySelectorAll<HTMLElement>("section")].filter((section) => section.offsetHeight > 0);
  if (view.board) all.sort((a, b) => a.offsetLeft - b.offsetLeft);
  const reaches = (box: DOMRect): boolean => (view.board ? x < box.right : y < box.bottom);
  return all.find((section) => reaches(section.getBoundingClientRect())) ?? all.at(-1);
}

function dropAt(view: Sectioned, key: string, x: number, y: number): Drop | undefined {
  const items = itemsOf(view);
  const dragged = subtree(items, key);
  const section = sectionAt(view, x, y);
  if (!section || !dragged.length) return undefined;
  const own = new Set(dragged.map(({ e }) => rowKey(e)));
  const under = document.elementFromPoint(x, y)?.closest<HTMLElement>("li.row");
  if (own.has(under?.dataset.key ?? "")) return undefined;
  const rows = [...section.querySelectorAll<HTMLElement>("li.row")].filter((row) => !own.has(row.dataset.key ?? ""));
  const over = rows.find((row) => y < row.getBoundingClientRect().bottom) ?? rows.at(-1);
  if (!over) return { section, top: (section.querySelector("ul") ?? section).getBoundingClientRect().top };
  const box = over.getBoundingClientRect();
  const neighbour = items.find(({ e }) => rowKey(e) === over.dataset.key)?.e;
  const before = y < box.top + box.height / 2;
  return { section, top: before ? box.top : box.bottom, neighbour, before };
}

/** moveToEmpty moves a to-do into a section that has no other. It shows a toast, which a change of one field lacks. */
function moveToEmpty(e: Entry, section: string): void {
  const fields = { section, ...(e.parent && { parent: 0 }) };
  const says = fieldsText([e], fields);
  setFields([e], fields);
  toast(says, pending().at(-1)?.key);
}

function land(e: Entry, { section, neighbour, before }: Drop): void {
  const name = section.dataset.section ?? "";
  if (neighbour) moveNextTo(e, neighbour, before ? "before" : "after");
  else if (e.parent || name !== (e.section ?? "")) moveToEmpty(e, name);
}

/** drag drags a row, and shows a line where it would land. */
function drag(view: Sectioned, row: HTMLElement, start: PointerEvent): void {
  const key = row.dataset.key ?? "";
  const entry = (): Entry | undefined => subtree(itemsOf(view), key)[0]?.e;
  const line = h("div", { class: "section-drop" });
  followDrag(start, {
    scroller: view.scroller,
    row,
    title: entry()?.title,
    slips: !view.board,
    aim(x: number, y: number): void {
      const drop = dropAt(view, key, x, y);
      const box = drop?.section.getBoundingClientRect();
      line.hidden = !drop;
      Object.assign(line.style, { left: `${box?.left}px`, width: `${box?.width}px`, top: `${drop?.top}px` });
      if (!line.isConnected) document.body.append(line);
    },
    clear: () => line.remove(),
    drop(x: number, y: number): void {
      const e = entry();
      const drop = view.node.isConnected && dropAt(view, key, x, y);
      if (drop && e) land(e, drop);
    },
  });
}

/** dragBetweenSections lets the user drag the rows of a list, with or without sections. */
export function dragBetweenSections(view: Sectioned): void {
  const onPointerDown = (event: PointerEvent): void => {
    const target = event.target as Element;
    const row = target.closest<HTMLElement>("li.row");
    const byMouse = event.pointerType === "mouse" && !target.closest(".tick");
    if (!row || event.button !== 0 || !mayWrite(view.list) || !(byMouse || target.closest(".grip"))) return;
    if (!byMouse) event.preventDefault();
    event.stopPropagation();
    drag(view, row, event);
  };
  view.node.addEventListener("pointerdown", onPointerDown, true);
  view.node.addEventListener("dragstart", (event) => event.preventDefault()); // the title is a link
}

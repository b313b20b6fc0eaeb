// Reordering the screen of all lists with a finger.

import { t } from "../base/messages.ts";
import { moveList, orderedLists } from "../data/preferences.ts";
import { listTitle } from "../ui/row.ts";
import { toast } from "../ui/toast.ts";

async function move(list: string, before: string | undefined): Promise<void> {
  const names = orderedLists().map((l) => l.name);
  const wasBefore = names[names.indexOf(list) + 1];
  const undo = (): void => void moveList(list, wasBefore).then((error) => error && toast(error));
  const error = await moveList(list, before);
  if (error) toast(error);
  else toast(t.reordered(listTitle(list)), undefined, [t.Undo, undo]);
}

/** dragList lifts the row of a list, and moves the list to where the finger releases it. */
export function dragList(row: HTMLElement, from: number): { move(x: number, y: number): void; end(ok: boolean): void } {
  const others = [...(row.parentElement?.querySelectorAll<HTMLElement>("li") ?? [])].filter((other) => other !== row);
  const boxes = others.map((other) => other.getBoundingClientRect());
  const placeOf = (y: number): number => boxes.filter(({ top, height }) => top + height / 2 < y).length;
  const first = placeOf(from);
  let place = first;
  row.classList.add("lifted");
  return {
    move(_, y) {
      place = placeOf(y);
      row.style.translate = `0 ${y - from}px`;
      for (const [i, other] of others.entries()) {
        other.style.translate = `0 ${(Number(i >= place) - Number(i >= first)) * row.offsetHeight}px`;
      }
    },
    end(released) {
      row.classList.remove("lifted");
      for (const one of [row, ...others]) one.style.translate = "";
      if (released && place !== first) void move(row.dataset.list ?? "", others[place]?.dataset.list);
    },
  };
}

// Shows the text of a comment with its mentions, and marks the comments that are new.

import type { Comment } from "../base/types.ts";
import { effect, h, onCleanup, signal, untrack } from "../base/view.ts";
import { displayName } from "../data/names.ts";
import { markRead, type NewsItem, unseenNews, visible } from "../data/news.ts";
import { withLinks } from "../ui/links.ts";
import "./comment_marks.css";

/** A comment is plain text, so no link hides its address. */
const plain = (letters: string[]): (string | Node)[] => withLinks(letters.join(""), /^/);

/** commentText returns the paragraph of a comment. */
export function commentText({ text = "", mentions = [] }: Pick<Comment, "text" | "mentions">): HTMLElement {
  const [letters, node] = [[...text], h("p", { dir: "auto" })];
  let end = 0;
  for (const { person, offset, length } of mentions) {
    const name = letters.slice(offset, offset + length).join("");
    node.append(...plain(letters.slice(end, offset)));
    node.append(h("span", { class: "mention", title: () => displayName(person) }, name));
    end = offset + length;
  }
  node.append(...plain(letters.slice(end)));
  return node;
}

/** The item of News that was chosen last, and then those that were new beside it. */
const pointed = signal<NewsItem[]>([]);

/** pointAt makes a thread open at the comment of an item. It also marks those of others, which News has cleared by then. */
export const pointAt = (x: NewsItem, others: NewsItem[]): void => pointed.set(x.comment ? [x, ...others] : []);

const formHeight = 80; // px at the foot of the panel

/** reveal scrolls the panel to a row. scrollIntoView would also scroll the page while the panel slides in. */
function reveal(row: HTMLElement): void {
  const panel = row.closest(".details");
  if (!panel) return;
  const [box, frame] = [row.getBoundingClientRect(), panel.getBoundingClientRect()];
  if (box.top < frame.top || box.bottom > frame.bottom - formHeight) {
    panel.scrollTop += box.top - frame.top - frame.height / 4;
  }
}

/** markIfNew marks the row of a new comment and clears its news. The thread opens at the chosen or the first new one. */
export function markIfNew(row: HTMLElement, at: () => { list: string; id: number }, comment: number): HTMLElement {
  const inThread = (x: NewsItem): unknown => x.comment && x.list === at().list && x.id === at().id;
  const isThis = (x?: NewsItem): unknown => x?.comment === comment && inThread(x);
  const scroll = (): unknown => requestAnimationFrame(() => reveal(row));
  if (untrack(() => !pointed().some(inThread) && isThis(unseenNews().findLast(inThread)))) scroll();
  effect(() => {
    const all = pointed();
    if (untrack(() => all.some(isThis))) row.dataset.new = "";
    if (untrack(() => isThis(all[0]))) scroll();
  });
  effect(() => {
    const item = visible() && unseenNews().find(isThis);
    if (!item) return;
    row.dataset.new = "";
    queueMicrotask(() => markRead(item)); // after the other rows were made
  });
  onCleanup(() => untrack(() => isThis(pointed()[0]) && pointed.set([])));
  return row;
}

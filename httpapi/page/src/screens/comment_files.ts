// Shows the file of a comment. A blob has the page's origin and none of the node's headers, so only pictures get their type.

import { maxSmallBytes } from "../base/photo.ts";
import { pictureSize } from "../base/picture_size.ts";
import type { Comment } from "../base/types.ts";
import { effect, h, icon, onCleanup, signal, untrack } from "../base/view.ts";
import { problemText } from "../data/problems.ts";
import { connected } from "../data/stream.ts";
import { type Address, isPicture, keptThread, readFile, readThread } from "../data/threads.ts";
import { sheet } from "../ui/sheet.ts";
import { sizeText } from "../ui/sizes.ts";
import { toast } from "../ui/toast.ts";
import { zoomable } from "./photo_zoom.ts";

const words = TEXTS("comments");

const maxPixels = 16e6; // of a picture that shows without a tap; each takes four bytes

/** A ShownFile is a stored or a waiting file. */
export interface ShownFile {
  name: string;
  type: string;
  size: number;
  isStored?: boolean;
  read(): Promise<ArrayBuffer>;
}

/** fileOf returns the file of a stored comment. */
export const fileOf = (e: Address, { id, attachment: file }: Comment): ShownFile | undefined =>
  file && { ...file, isStored: true, read: () => readFile(e, id, file) };

/** plainName replaces the characters that reverse the direction of text, and so could disguise the end of a name. */
export const plainName = (name: string): string => name.replace(/[\u202a-\u202e\u2066-\u2069]/g, "_");

/** save lets the browser download a file. Its type keeps the browser from showing it as a page. */
export async function save(file: Pick<ShownFile, "name" | "read">): Promise<void> {
  const link = document.createElement("a");
  link.download = plainName(file.name);
  link.href = URL.createObjectURL(new Blob([await file.read()], { type: "application/octet-stream" }));
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

const report = (error: unknown): void => toast(problemText(error));

interface Picture {
  url(): string; // "" until load has succeeded
  held(): string; // the size of a picture that waits for a tap, because it may have too many pixels
  load(file: ShownFile, tapped?: boolean): Promise<void>;
}

/** picture returns the address of a file's picture. It ends with the current scope. */
function picture(): Picture {
  const [url, held] = [signal(""), signal("")];
  let ended = false;
  onCleanup(() => {
    ended = true;
    URL.revokeObjectURL(url());
  });
  const load = async (file: ShownFile, tapped = false): Promise<void> => {
    const bytes = await file.read();
    if (ended || url() || !isPicture(file.type)) return;
    const size = pictureSize(bytes);
    if (tapped || (size && size[0] * size[1] <= maxPixels))
      url.set(URL.createObjectURL(new Blob([bytes], { type: file.type })));
    else held.set(size?.join(" × ") ?? sizeText(file.size));
  };
  return { url, held, load };
}

/** whenSeen calls load when an element first scrolls into view. If that fails, it tries again once the page has reconnected. */
function whenSeen(node: Element, load: () => Promise<unknown>): void {
  const wanted = signal(false);
  const watch = new IntersectionObserver((all) => all.some((one) => one.isIntersecting) && wanted.set(true));
  watch.observe(node);
  onCleanup(() => watch.disconnect());
  let loaded = false;
  const attempt = async (): Promise<void> => {
    await load();
    loaded = true;
  };
  effect(() => {
    connected();
    if (wanted() && !loaded) untrack(attempt).catch(() => {});
  });
}

function enlarge(file: ShownFile, label: string, src: string): HTMLDialogElement {
  const button = h("button", { class: "btn plain", onclick: () => save(file).catch(report) }, words.save);
  return sheet({ title: label, class: "enlarged", full: true }, zoomable(src, label), button);
}

/** fileButton shows a picture, which a tap enlarges, or the name of another file, which a tap saves. label describes a picture. */
export function fileButton(file: ShownFile, label: string): HTMLElement {
  const { url, load, held } = picture();
  const [busy, broken] = [signal(false), signal(false)];
  const shows = (): boolean => url() !== "" && !broken();
  let enlarged: HTMLDialogElement | undefined;
  if (file.isStored) onCleanup(() => enlarged?.close()); // a waiting file leaves too when it is stored
  const onclick = async (): Promise<void> => {
    if (shows()) {
      enlarged = enlarge(file, label, url());
      return;
    }
    if (busy()) return;
    busy.set(true);
    await (isPicture(file.type) && !broken() ? load(file, true) : save(file)).catch(report);
    busy.set(false);
  };
  const automatic = isPicture(file.type) && file.size <= maxSmallBytes;
  const size = h("small", {}, () => (busy() ? words.loading : held() || sizeText(file.size)));
  const node = h(
    "button",
    { class: () => (shows() ? "photo" : automatic && !broken() && !held() ? "attached photo" : "attached"), onclick },
    h("img", { src: () => url() || undefined, alt: label, hidden: () => !shows(), onerror: () => broken.set(true) }),
    h(
      "span",
      { hidden: shows },
      icon(isPicture(file.type) ? "camera" : "note"),
      h("bdi", {}, plainName(file.name)),
      size,
    ),
  );
  if (automatic) whenSeen(node, () => load(file));
  return node;
}

/** thumbnail shows the picture of a comment if it is small enough to load by itself. */
export function thumbnail(e: Address, id: number): HTMLElement {
  const { url, load } = picture();
  const node = h(
    "span",
    { class: "thumb" },
    h("img", { src: () => url() || undefined, alt: "", hidden: () => !url() }),
  );
  whenSeen(node, async () => {
    const isIt = (c: Comment): boolean => c.id === id;
    const comment = (await keptThread(e)).find(isIt) ?? (await readThread(e)).find(isIt);
    const file = comment && fileOf(e, comment);
    if (file && file.size <= maxSmallBytes) await load(file);
  });
  return node;
}

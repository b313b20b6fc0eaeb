// The comments of the open to-do: the stored ones from old to new, and then those that wait.

import { dayAt, shortDay, timeOf, today } from "../base/dates.ts";
import { language } from "../base/locale.ts";
import { t } from "../base/messages.ts";
import type { Comment, Entry } from "../base/types.ts";
import { type Child, computed, each, effect, h, icon, type Row, scope, signal, stable, untrack } from "../base/view.ts";
import { outage, Unreachable } from "../data/client.ts";
import { displayName } from "../data/names.ts";
import {
  discard,
  hasSameContent,
  isSameTarget,
  outbox,
  retry,
  sending,
  startOutbox,
  type Target,
  targetOf,
  uploaded,
  uploading,
  type Waiting,
} from "../data/outbox.ts";
import { problemText } from "../data/problems.ts";
import { signedInAs } from "../data/session.ts";
import { lists, mayWrite } from "../data/store.ts";
import { connected } from "../data/stream.ts";
import {
  type Address,
  deleteComment,
  isPicture,
  keptThread,
  ownChange,
  readThread,
  threadKey,
} from "../data/threads.ts";
import { ask } from "../ui/ask.ts";
import { avatar } from "../ui/avatar.ts";
import { commentCount } from "../ui/row_texts.ts";
import { sheet } from "../ui/sheet.ts";
import { toast } from "../ui/toast.ts";
import { fileButton, fileOf, plainName, type ShownFile } from "./comment_files.ts";
import { commentText, markIfNew } from "./comment_marks.ts";
import { delayRequests } from "./details_request_delay.ts";
import "./comments.css";

const words = TEXTS("comments");

const joinsWithin = 300_000; // ms in which further comments of one person share a heading

function content(c: Pick<Comment, "text" | "mentions">, file: ShownFile | undefined, by = ""): HTMLElement {
  if (!file) return commentText(c);
  return fileButton(file, by ? words.photoFrom(displayName(by)) : words.photo);
}

const heading = (name: Child, ...rest: Child[]): HTMLElement => h("div", { class: "by" }, h("bdi", {}, name), ...rest);

const maxAuthor = 40; // characters

/** writer names who wrote a comment. The author in a file can be any text, so it is cut and cannot turn the words after it. */
function writer({ by = "", author: given }: Comment): string {
  if (!given) return displayName(by);
  const all = [...plainName(given).replace(/\s+/g, " ")];
  const author = `\u2068${all.slice(0, maxAuthor).join("")}${all.length > maxAuthor ? "…" : ""}\u2069`;
  return by ? words.importedBy({ author, name: displayName(by) }) : words.imported(author);
}

async function askAndDelete(e: Address, c: Comment): Promise<void> {
  const what = c.attachment ? plainName(c.attachment.name) : [...(c.text ?? "")].slice(0, 80).join("");
  const title = !c.attachment ? words.askText : isPicture(c.attachment.type) ? words.askPhoto : words.askFile;
  if (await ask(title, words.permanent(what), t.Delete)) await deleteComment(e, c);
}

function storedRow(at: () => Address, c: Comment, isJoined: () => boolean): HTMLElement {
  const day = dayAt(c.time);
  const when = (): string => `${day === today() ? "" : `${shortDay(day)}, `}${timeOf(new Date(c.time))}`;
  const mayDelete = (): boolean =>
    mayWrite(at().list) && ((c.by ?? "") === signedInAs() || !(lists().get(at().list)?.owner || c.protected));
  const label = (): string => (connected() ? words.delete : words.deleteOffline);
  const onclick = (): unknown => askAndDelete(at(), c).catch((error) => toast(problemText(error)));
  const props = { class: "icon", "aria-label": label, title: label, disabled: () => !connected(), onclick };
  return h(
    "li",
    { class: () => isJoined() && "joined" },
    avatar(c.author ? "" : (c.by ?? "")),
    heading(() => writer(c), h("time", { datetime: c.time }, when)),
    content(c, fileOf(at(), c), c.by),
    h("button", { ...props, hidden: () => !mayDelete() }, icon("trash")),
  );
}

/** waitingRow shows a comment that waits. name replaces that of the user. */
function waitingRow(first: Waiting, name = displayName(signedInAs())): Row<Waiting> {
  const w = signal(first);
  const { file } = first;
  const shown = file && { ...file, size: file.bytes.byteLength, read: async () => file.bytes };
  const isSent = (): boolean => sending() === first.key;
  const isUploaded = (): boolean => uploading() === first.key;
  const share = (): string => uploaded().toLocaleString(language, { style: "percent" });
  const progress = (): string => (isUploaded() && connected() ? `${words.sending}, ${share()}` : t.pending);
  const state = (): string => (w().stuck ? t.failed : isSent() ? words.sending : progress());
  const node = h(
    "li",
    { class: "waits" },
    avatar(signedInAs),
    heading(name, h("span", {}, state)),
    content(first, shown, signedInAs()),
    h("progress", { value: uploaded, hidden: () => !isUploaded(), "aria-label": words.sending }),
    h("p", { class: "late", role: "alert" }, () => w().stuck ?? ""),
    h("button", { class: "link", hidden: () => !w().stuck, onclick: () => retry(w()) }, t.retry),
    h("button", { class: "link", hidden: isSent, onclick: () => discard(w()) }, t.discard),
  );
  return { node, update: w.set };
}

/** followThread returns the stored comments of a to-do. It shows the kept ones, and reads them whenever the to-do has changed. */
function followThread(e: () => Entry, at: () => Address): { comments(): Comment[]; problem(): string } {
  const [comments, problem, isMissing] = [signal<Comment[]>([]), signal(""), signal(false)];
  let [reads, isFresh] = [0, false];
  const read = async (isOnline: boolean): Promise<void> => {
    const [number, address, any] = [++reads, at(), commentCount(e()) > 0];
    if (address.id < 0) return;
    const kept = any && !isFresh && (await keptThread(address));
    if (kept && !isFresh) {
      comments.set(kept);
      isMissing.set(kept.length === 0);
    }
    try {
      if (any && !isOnline) throw new Unreachable();
      const all = any ? await readThread(address) : [];
      if (number !== reads) return;
      isFresh = true;
      comments.set(all);
      problem.set("");
      isMissing.set(false);
    } catch (error) {
      if (number === reads) problem.set(error instanceof Unreachable ? words.offline : problemText(error));
    }
  };
  const rev = stable(() => e().rev);
  const mayRequest = delayRequests();
  effect(() => {
    const [, isOnline] = [rev(), connected()];
    if (mayRequest()) void untrack(() => read(isOnline));
  });
  let handled = untrack(ownChange);
  effect(() => {
    const change = ownChange();
    if (change === handled || change?.thread !== threadKey(untrack(at))) return;
    handled = change;
    const others = untrack(comments).filter((c) => c.id !== change.comment.id);
    comments.set(change.deleted ? others : [...others, change.comment].sort((a, b) => a.id - b.id));
  });
  const isConnecting = (): boolean => !connected() && !outage();
  const reason = (): string => (!isConnecting() && problem()) || (isMissing() ? words.loading : "");
  return { comments, problem: () => (comments().length === commentCount(e()) ? "" : reason()) };
}

/** stillWaiting returns the waiting comments of a to-do. It leaves out one that the thread shows before its sending has ended. */
function stillWaiting(at: () => Target, comments: () => Comment[]): () => Waiting[] {
  const lastBefore = new Map<string, number>(); // by key, the id of the thread's last comment before the first attempt
  const isShown = (w: Waiting): boolean => {
    const { key, tried, stuck } = w;
    if (!tried) lastBefore.set(key, comments().at(-1)?.id ?? 0);
    if (!tried || stuck) return false;

    const last = lastBefore.get(key);
    const isLater = (c: Comment): boolean => (last === undefined ? Date.parse(c.time) >= tried : c.id > last);
    return comments().some((c) => isLater(c) && hasSameContent(w, c));
  };
  return computed(() => outbox().filter((w) => isSameTarget(w.to, at()) && !isShown(w)));
}

/** commentList returns the thread of a to-do, and the line that says why a part of it is missing. */
export function commentList(e: () => Entry): HTMLElement[] {
  const at = computed(() => targetOf(e()));
  const { comments, problem } = followThread(e, at);
  const waiting = stillWaiting(at, comments);
  const joined = computed(() => {
    const follows = (c: Comment, before?: Comment): boolean =>
      before !== undefined &&
      writer(c) === writer(before) &&
      Date.parse(c.time) - Date.parse(before.time) < joinsWithin;
    return new Set(comments().flatMap((c, i, all) => (follows(c, all[i - 1]) ? c.id : [])));
  });
  const all = (): (Comment | Waiting)[] => [...comments(), ...waiting()];
  const list = h("ol", { class: "comments", "aria-label": words.all, hidden: () => all().length === 0 });
  const opened = Date.now();
  const make = (c: Comment | Waiting): Row<Comment | Waiting> => {
    if (!("key" in c))
      return {
        node: markIfNew(
          storedRow(at, c, () => joined().has(c.id)),
          at,
          c.id,
        ),
        update() {},
      };
    const row = waitingRow(c);
    if (Date.now() - opened > 100)
      requestAnimationFrame(() => list.lastElementChild?.scrollIntoView({ block: "nearest" }));
    return row;
  };
  each(list, all, (c) => String("key" in c ? c.key : c.id), make);
  return [list, h("p", { class: "comments-missing", hidden: () => !problem() }, problem)];
}

const refused = (): Waiting[] => outbox().filter((w) => w.stuck);

function showRefused(): void {
  const list = h("ol", { class: "comments" });
  const box = sheet({ title: t.failed }, list);
  const [, dispose] = scope(() => {
    each(
      list,
      refused,
      (w) => w.key,
      (w) => waitingRow(w, w.to.title),
    );
    effect(() => refused().length || box.close());
  });
  box.addEventListener("close", dispose);
}

/** sendComments sends the waiting comments. A toast leads to refused ones that are not on the screen, as their to-do may be gone. */
export function sendComments(): void {
  void startOutbox();
  const count = stable(() => refused().length);
  const tell = (): void => {
    const unseen = count() - document.querySelectorAll(".comments .late:not(:empty)").length;
    if (unseen > 0) toast(words.refused(count()), undefined, [words.show, showRefused]);
  };
  effect(() => void (count() && setTimeout(tell)));
}

// The user's sessions and API tokens.

import { dayAt, fullDay, shortDay } from "../base/dates.ts";
import { h, signal } from "../base/view.ts";
import { problemText } from "../data/problems.ts";
import { onRefresh } from "../data/refresh.ts";
import { requestWithCookie } from "../data/session.ts";
import { listTitle } from "../ui/row.ts";
import { toast } from "../ui/toast.ts";
import { eachRemovable } from "./removable_rows.ts";

const t = TEXTS("credentials");

export const onlyReads: string = t.onlyReads;

interface Credential {
  id: string;
  name: string;
  token: boolean;
  read_only?: boolean;
  lists?: string[];
  purpose?: "backup" | "metrics";
  ends?: string;
  since: string;
  used: string;
  current?: boolean;
}

/** The cluster records a use at most once a day, and begins with the time of creation. */
function describe(c: Credential): string {
  if (c.current) return t.thisBrowser;
  const say = c.used !== c.since ? t.lastUsed : c.token ? t.created : t.signedIn;
  return [say(shortDay(dayAt(c.used))), ...(c.token ? limitsOf(c) : [])].join(" · ");
}

/** limitsOf says what a token may use, and when it ends. */
function limitsOf(c: Credential): string[] {
  const end = c.ends ? t.until(fullDay(dayAt(c.ends))) : t.untilIdle;
  if (c.purpose) return [t.purposes[c.purpose], end];
  const scope = c.lists?.length ? t.onlyLists(c.lists.map(listTitle).join(", ")) : t.noLists;
  const lists = c.lists ? scope : t.allLists;
  return c.read_only ? [lists, t.onlyReads, end] : [lists, end];
}

export interface Credentials {
  reload(): Promise<void>;
  list(kind: "sessions" | "tokens"): HTMLElement;
}

/** readCredentials starts to read the user's sessions and tokens. ended gets the id of each one that the user ends. */
export function readCredentials(ended?: (id: string) => void): Credentials {
  const all = signal<Credential[]>([]);
  const report = (error: unknown): void => toast(problemText(error));
  let reads = 0;
  const reload = (): Promise<void> => {
    const readNumber = ++reads;
    return requestWithCookie<{ tokens: Credential[] }>("GET", "/v1/tokens").then((page) => {
      if (readNumber === reads) all.set(page.tokens); // only the latest read counts
    }, report);
  };
  const item = (c: Credential): HTMLElement => {
    const forget = (): Promise<void> => {
      ended?.(c.id);
      return reload();
    };
    const end = (): void => void requestWithCookie("DELETE", `/v1/tokens/${c.id}`).then(forget, report);
    const button =
      !c.current && h("button", { class: "link", "aria-label": `${t.end}: ${c.name}`, onclick: end }, t.end);
    const facts = h("small", {}, () => describe(c));
    const about = h("div", { class: "grow" }, h("div", { dir: "auto" }, c.name), facts);
    return h("li", {}, about, button);
  };
  void reload();
  onRefresh(reload);
  return {
    reload,
    list(kind) {
      const list = h("ul", { class: kind });
      eachRemovable(
        list,
        () => all().filter((c) => c.token === (kind === "tokens")),
        (c) => JSON.stringify(c), // its last use and its lists change
        (c) => ({ node: item(c), update() {} }),
      );
      return list;
    },
  };
}

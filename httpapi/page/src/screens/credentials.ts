// The user's sessions and API tokens.

import { dayAt, shortDay } from "../base/dates.ts";
import { each, h, signal } from "../base/view.ts";
import { problemText } from "../data/problems.ts";
import { requestWithCookie } from "../data/session.ts";
import { toast } from "../ui/toast.ts";

const t = TEXTS("credentials");

export const onlyReads: string = t.onlyReads;

interface Credential {
  id: string;
  name: string;
  token: boolean;
  read_only?: boolean;
  since: string;
  used: string;
  current?: boolean;
}

/** The cluster records a use at most once a day, and begins with the time of creation. */
function describe(c: Credential): string {
  if (c.current) return t.thisBrowser;
  const say = c.used !== c.since ? t.lastUsed : c.token ? t.created : t.signedIn;
  return say(shortDay(dayAt(c.used))) + (c.read_only ? `, ${t.onlyReads}` : "");
}

export interface Credentials {
  reload(): Promise<void>;
  list(kind: "sessions" | "tokens"): HTMLElement;
}

/** readCredentials starts to read the user's sessions and tokens. */
export function readCredentials(): Credentials {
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
    const end = (): void => void requestWithCookie("DELETE", `/v1/tokens/${c.id}`).then(reload, report);
    const button =
      !c.current && h("button", { class: "link", "aria-label": `${t.end}: ${c.name}`, onclick: end }, t.end);
    return h("li", {}, h("span", { dir: "auto" }, c.name), h("small", {}, describe(c)), button);
  };
  void reload();
  return {
    reload,
    list(kind) {
      const list = h("ul", { class: kind });
      each(
        list,
        () => all().filter((c) => c.token === (kind === "tokens")),
        (c) => c.id,
        (c) => ({ node: item(c), update() {} }),
      );
      return list;
    },
  };
}

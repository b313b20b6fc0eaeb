// Read-only links to a list, and calendar feeds. Both are addresses with a secret that is shown once.

import { dayAt, fullDay } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import { type Child, effect, h, scope, signal } from "../base/view.ts";
import { orderedLists, preferences } from "../data/preferences.ts";
import { onRefresh, poll } from "../data/refresh.ts";
import { requestWithCookie, signedInAs } from "../data/session.ts";
import { readLists } from "../data/store.ts";
import { listTitle } from "../ui/row.ts";
import { renderKeyed } from "../ui/screen.ts";
import { sheet } from "../ui/sheet.ts";
import { choice, labelled, submitTo, task } from "./controls.ts";
import { copyable, isLocal } from "./copy.ts";
import { eachRemovable } from "./removable_rows.ts";
import { section } from "./settings.ts";

const text = TEXTS("publicLinks");

/** A link or a feed, as the node lists it. */
interface Secret {
  id: string;
  name: string;
  notes?: boolean;
  ends?: string;
  lists?: string[];
  filter?: string;
}

interface Editor {
  path: string;
  name: HTMLInputElement;
  fields: Child[];
  button: string;
  options(): object;
  about(item: Secret): (string | false | undefined)[];
  changed?(): void;
}

/** editor lists, makes and revokes the links or feeds below a path. load reads them again. */
function editor({
  path,
  name,
  fields,
  button,
  options,
  about,
  changed,
}: Editor): [nodes: HTMLElement[], load: () => Promise<void>] {
  const [all, made] = [signal<Secret[]>([]), signal<{ id: string; link: string } | undefined>(undefined)];
  const job = task();
  let reads = 0;
  const load = async () => {
    const read = ++reads;
    const { links, feeds } = await requestWithCookie<{ links?: Secret[]; feeds?: Secret[] }>("GET", path);
    if (read === reads) all.set(links ?? feeds ?? []); // a late reply would hide a link that was just made
  };
  const make = async () => {
    const chosen = name.value.trim() || name.placeholder;
    made.set(await requestWithCookie("POST", path, { name: chosen, ...options() }));
    name.value = "";
    changed?.();
    await load();
  };
  const end = async ({ id }: Secret) => {
    await requestWithCookie("DELETE", `${path}/${id}`);
    if (made()?.id === id) made.set(undefined);
    changed?.();
    await load();
  };
  const rows = h("ul", { class: "secrets" });
  const row = (item: Secret) => {
    const revoke = h(
      "button",
      { class: "link", "aria-label": `${text.end}: ${item.name}`, onclick: () => job.run(() => end(item), item.id) },
      text.end,
    );
    const facts = h("small", {}, about(item).filter(Boolean).join(", "));
    return { node: h("li", {}, h("div", {}, h("span", { dir: "auto" }, item.name), facts), revoke), update() {} };
  };
  eachRemovable(rows, all, (item) => item.id, row);
  const shown = h("div", { class: "stack made", role: "status" });
  const link = () => made()?.link ?? "";
  renderKeyed(shown, link, () =>
    link()
      ? [
          h(
            "div",
            { class: "note" },
            copyable(text.address, link()),
            h("small", {}, text.once, isLocal(link()) && ` ${text.local}`),
          ),
        ]
      : [],
  );
  const first = task();
  void first.run(load);
  onRefresh(() => first.run(load));
  const form = h(
    "form",
    { class: "stack", onsubmit: submitTo(job, make) },
    ...fields,
    job.error,
    h("button", { class: "button main" }, button),
  );
  return [[rows, first.error, shown, form], load];
}

/** nameField returns the field for a name. Its placeholder is the default. */
const nameField = (placeholder: string) =>
  h("input", { name: "secret-name", placeholder, maxlength: 50, autocomplete: "off" });

/** linksDialog opens the dialog for the links to one of the user's own lists. */
export function linksDialog(list: string): void {
  const [name, notes] = [nameField(text.guest), h("input", { type: "checkbox", name: "notes" })];
  const days = choice("days", Object.entries(text.days), "30");
  const links: Editor = {
    path: `/v1/lists/${encodeURIComponent(list)}/links`,
    name,
    fields: [
      h("div", { class: "line" }, labelled(text.whose, name), labelled(text.lasts, days)),
      h("label", { class: "check" }, notes, text.notes),
    ],
    button: text.makeLink,
    options: () => ({ days: Number(days.value), notes: notes.checked }),
    about: (link) => [link.ends && text.until(fullDay(dayAt(link.ends))), link.notes && text.withNotes],
    changed: () => void readLists().catch(() => {}), // a list says whether it has a link, and that makes no event
  };
  const [parts, dispose] = scope(() => {
    const [nodes, load] = editor(links);
    poll(() => load().catch(() => {}));
    return nodes;
  });
  const title = text.links(listTitle(list));
  const body = h("div", { class: "settings controls" }, h("p", { class: "soft" }, text.linksHelp), ...parts);
  sheet({ title, class: "form", list }, body).addEventListener("close", dispose);
}

/** liveChoice returns a menu whose options follow the state. The chosen one stays even if it is gone, because the first means all. */
function liveChoice(name: string, options: () => [string, string][]): HTMLSelectElement {
  const select = choice(name, [], "");
  effect(() => {
    const chosen = select.value;
    const all = new Map(options());
    if (!all.has(chosen)) all.set(chosen, select.selectedOptions[0].text);
    select.replaceChildren(
      ...[...all].map(([value, text]) => h("option", { value, selected: value === chosen }, text)),
    );
  });
  return select;
}

export function feedSection(): HTMLElement {
  const name = nameField("todod");
  const titles = () => orderedLists().map((l): [string, string] => [l.name, listTitle(l.name)]);
  const list = liveChoice("feed-list", () => [["", t.AllLists], ...titles()]);
  const saved = () => preferences().filters.map((f): [string, string] => [f.filter, f.name]);
  const filters = (): [string, string][] => [
    ["", text.all],
    ...(signedInAs() ? [["assignee:me", text.mine] as [string, string]] : []),
    ...saved(),
  ];
  const filter = liveChoice("feed-filter", filters);
  const [parts] = editor({
    path: "/v1/feeds",
    name,
    fields: [
      h("div", { class: "line" }, labelled(text.calendar, name), labelled(t.list, list), labelled(text.todos, filter)),
    ],
    button: text.makeFeed,
    options: () => ({ lists: list.value ? [list.value] : undefined, filter: filter.value || undefined }),
    about: (feed) => [
      feed.lists ? feed.lists.map(listTitle).join(", ") || text.noLists : t.AllLists,
      feed.filter && (new Map(filters()).get(feed.filter) ?? feed.filter),
    ],
  });
  return section(text.feeds, h("p", { class: "soft" }, text.feedsHelp), h("small", {}, text.feedsLate), ...parts);
}

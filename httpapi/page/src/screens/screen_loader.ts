// Shows the screens of screens/table.ts, and what happens while they load.

import { t } from "../base/messages.ts";
import { h, signal } from "../base/view.ts";
import { isAdmin } from "../data/role.ts";
import type { Route } from "../data/route.ts";
import { outdated } from "../ui/on_demand.ts";
import { renderKeyed, renderScreen, type ScreenSpec, scroller } from "../ui/screen.ts";
import { type ScreenRow, screenTable } from "./table.ts";

const rowAt = ({ view, list }: Route): ScreenRow | undefined =>
  screenTable.find(([path]) => path === (list ? `/${view}/${list}` : `/${view}`));
const titleOf = ([, , title]: ScreenRow): string => (typeof title === "string" ? title : title());
const isOffered = ([, , , , offered]: ScreenRow): boolean => !offered || Boolean(offered());

/** offeredScreens returns the screens that the user can use. */
export const offeredScreens = (): { path: string; text: string }[] =>
  screenTable.filter(isOffered).map((row) => ({ path: row[0], text: titleOf(row) }));

/** screenOnDemand loads and renders the screen of a route, if it is in the table. */
export function screenOnDemand(at: Route): HTMLElement[] | undefined {
  const row = rowAt(at);
  if (!row) return undefined;
  const state = signal<string | (() => ScreenSpec)>(""); // the screen, or why it is missing
  const load = (): void => {
    state.set("");
    row[3]().then(
      (module) => state.set(module.screen),
      (error: unknown) => state.set(String(error)),
    );
  };
  const placeholder = (problem: string): ScreenSpec => {
    const rows = scroller();
    const button =
      problem === outdated
        ? h("button", { class: "link", onclick: () => location.reload() }, TEXTS("onDemand").reload)
        : h("button", { class: "link", onclick: load }, t.retry);
    if (problem) rows.append(h("p", { class: "empty", role: "alert" }, problem, " ", button));
    return { title: () => titleOf(row), rows, order: () => [] };
  };
  load();
  const sheet = h("div", { class: "sheet", "aria-busy": () => String(state() === "") });
  renderKeyed(
    sheet,
    () => `${isAdmin()} ${state()}`, // several screens depend on the role
    () => {
      const now = state();
      return renderScreen(typeof now === "string" ? placeholder(now) : now());
    },
  );
  return [sheet];
}

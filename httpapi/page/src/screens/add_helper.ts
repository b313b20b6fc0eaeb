// Gives the add field its preview, chips and suggestions.

import { effect, h, icon, onCleanup, scope, signal } from "../base/view.ts";
import { refreshDoneTitles } from "../data/done_titles.ts";
import { navigate, route, setLayer } from "../data/route.ts";
import { caseless, sharedPage } from "../data/suggestions.ts";
import type { AddField } from "../ui/add_field.ts";
import { isPhone } from "../ui/dock.ts";
import { chips } from "./add_chips.ts";
import { Draft } from "./add_draft.ts";
import { listbox } from "./add_listbox.ts";
import { recentChips } from "./add_recent.ts";
import "./add_helper.css";

export { keepDoneTitles } from "../data/done_titles.ts";

const words = TEXTS("adding");

const maxButtonText = 7; // characters; a longer word would leave the input no room

/** takeShared fills the field with what another app sent through the Web Share Target API, and clears the address bar. */
function takeShared(draft: Draft): void {
  const { query, view } = route();
  const [title, text, url] = ["add", "text", "url"].map((name) => query.get(name));
  if (view !== "today" || (title ?? text ?? url) === null) return;
  const { line, notes } = sharedPage(title ?? "", text ?? "", url ?? "");
  if (!draft.line.text().includes(line)) draft.line.set(`${draft.line.text()} ${line}`.trim());
  if (notes) draft.pick({ notes: [...new Set([draft.picks().notes ?? notes, notes])].join("\n"), date: "" });
  navigate("/", { replace: true });
  draft.field.input.focus();
}

/** followFocus returns whether the field is open. It stays open under a picker. When it closes empty, the choices end. */
function followFocus(draft: Draft): () => boolean {
  const { form, input } = draft.field;
  const isOpen = signal(form.contains(document.activeElement));
  const check = (): void => {
    if (!form.isConnected || form.contains(document.activeElement)) return;
    const picker = document.querySelector("dialog[open]");
    if (picker) {
      picker.addEventListener("close", () => setTimeout(check), { once: true });
      return;
    }
    isOpen.set(false);
    draft.asking.set("");
    if (!input.value.trim()) draft.reset();
  };
  form.addEventListener("focusin", () => isOpen.set(true));
  form.addEventListener("focusout", () => setTimeout(check));
  // A tap on a chip or an option leaves the focus in the input, and so the keyboard on the screen.
  form.addEventListener("mousedown", (event) => {
    if ((event.target as Element).matches("input, select, option")) return;
    event.preventDefault();
    input.focus();
  });
  form.addEventListener("click", (event) => (event.target as Element).closest(".cross") && input.focus());
  return isOpen;
}

function build(field: AddField): void {
  const { form, input } = field;
  const draft = new Draft(field);
  const isOpen = followFocus(draft);
  const options = listbox(draft, isOpen);
  const preview = chips(draft);
  const double = (): string => {
    const text = draft.line.text().trim();
    return text && draft.earlier().get(caseless(text))?.e.done === false ? `${text}: ${words.alreadyThere}` : "";
  };
  field.submit = () => {
    options.pickImplied();
    draft.submit();
  };
  field.target = () => ({
    list: draft.list(),
    day: draft.picks().date === undefined ? field.day?.() : draft.picks().date || undefined,
    section: draft.section() || undefined,
    assignee: draft.picks().assignee,
  });
  const label = words.add.length > maxButtonText ? icon("plus") : words.add;
  form.firstElementChild?.append(h("button", { class: "btn main", "aria-label": words.add }, label));
  form.append(preview, options.node, recentChips(draft, isOpen), h("p", { class: "spoken", role: "status" }, double));
  effect(() => {
    form.classList.toggle("open", isOpen());
    // A desktop has the field above the rows. They must not move when a click on one takes the focus.
    preview.hidden = isPhone() ? !isOpen() : !draft.line.text().trim();
  });
  effect(() => {
    if (isOpen()) refreshDoneTitles(draft.list());
  });
  effect(() => {
    if (!isOpen()) setLayer();
    else if (options.shows() && isPhone()) setLayer(() => input.blur());
  });
  onCleanup(() => setLayer());
  takeShared(draft);
}

/** enhance extends an add field until its screen is left. */
export function enhance(field: AddField, left: AbortSignal): void {
  if (left.aborted) return;
  const [, dispose] = scope(() => build(field));
  left.addEventListener("abort", dispose);
}

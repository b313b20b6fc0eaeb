// The steps of an import: choose a file, correct the preview, import, and undo.

import { reminderText } from "../base/dates.ts";
import { t } from "../base/messages.ts";
import type { Problem } from "../base/types.ts";
import { each, effect, h, signal, untrack } from "../base/view.ts";
import { orderedLists, preferences } from "../data/preferences.ts";
import { problemText } from "../data/problems.ts";
import { lists } from "../data/store.ts";
import { fileChanged, type ImportColumn, uploadCut } from "../data/transfer.ts";
import { listTitle } from "../ui/row.ts";
import { renderKeyed } from "../ui/screen.ts";
import { mayWrite } from "../ui/sharing.ts";
import { choice, hideWhen, labelled } from "./controls.ts";
import * as job from "./import_job.ts";
import { counts, previewRows, receivingLists, remarks, stored } from "./import_report.ts";
import { section } from "./settings.ts";
import { askToReveal } from "./value_rules.ts";

const text = TEXTS("import");

const button = (label: string, onclick: () => unknown) => h("button", { class: "button", onclick }, label);

function progressBar(label: string): HTMLElement {
  const bar = h("progress", { "aria-label": label });
  effect(() => {
    const { handled = 0, total = 0 } = job.progress() ?? {};
    if (total) bar.value = handled / total;
    else bar.removeAttribute("value");
  });
  const handled = () => job.progress()?.handled;
  return h(
    "div",
    {},
    h("small", {}, label, " ", () => (handled() ? text.todos(handled() ?? 0) : "")),
    bar,
  );
}

/** isNoText reports whether the node has refused a binary file. Its advice for that is about an option of the API. */
const isNoText = (error: unknown): boolean => /the file is no text/.test((error as Partial<Problem>).detail ?? "");

/** failure words a refused file. Only the node knows what is wrong with a file, and says it in English. */
function failure(error: unknown): (string | HTMLElement)[] {
  const { code, detail, field } = error as Partial<Problem>;
  if (code === fileChanged) return [text.fileChanged];
  if (code === uploadCut) return [text.uploadCut];
  if (isNoText(error)) return [text.unsupported];
  if (code !== "invalid" || field === "list") return [problemText(error)];
  return [`${text.unreadable} `, h("span", { lang: "en" }, detail ?? "")];
}

function destination(): HTMLElement[] {
  const { list } = job.choices();
  const [ownLists, newList] = ["/file", "/new"]; // no list has such a name
  const current = signal(list === undefined ? ownLists : lists().has(list) ? list : newList);
  const name = h("input", {
    name: "new-list",
    value: current() === newList ? list : job.nameOfFile(),
    autocomplete: "off",
    onchange: () => choose(newList),
  });
  const choose = (value: string) => {
    current.set(value);
    name.value = job.listName(name.value.trim() || job.nameOfFile());
    const to = value === ownLists ? undefined : value === newList ? name.value : value;
    const isRename = [job.choices().list, to].every((one) => one !== undefined && !lists().has(one));
    void (isRename ? job.refresh : job.preview)({ list: to }); // a click on Import may have ended the typing
  };
  const known = orderedLists().flatMap((l): [string, string][] =>
    mayWrite(l.name) ? [[l.name, listTitle(l.name)]] : [],
  );
  const nameField = labelled(text.newName, name);
  hideWhen(nameField, () => current() !== newList);
  return [
    labelled(
      text.into,
      choice("into", [[ownLists, text.listsOfFile], [newList, text.newList], ...known], current(), choose),
    ),
    nameField,
  ];
}

function dateOrder(): HTMLElement {
  const field = labelled(
    text.dates,
    choice("date-order", Object.entries(text.orders), job.choices().dateOrder ?? "", (dateOrder) =>
      job.preview({ dateOrder }),
    ),
  );
  hideWhen(field, () => job.result().report?.needs !== "date_order" && job.choices().dateOrder === undefined);
  return field;
}

/** encodingChoice is offered once a file has proved not to be UTF-8. The preview then shows whether the letters are right. */
function encodingChoice(): HTMLElement {
  const menu = choice("encoding", Object.entries(text.encodings), "utf-8", (encoding) => job.preview({ encoding }));
  effect(() => {
    menu.value = job.choices().encoding ?? "utf-8";
  });
  const field = labelled(text.encoding, menu);
  hideWhen(field, () => job.result().report?.needs !== "encoding" && job.choices().encoding === undefined);
  return field;
}

/** overwriteChoice is offered once a second import would keep something that differs from the file. */
function overwriteChoice(): HTMLElement {
  const field = labelled(
    text.differences,
    choice("overwrite", Object.entries(text.winners), job.choices().overwrite ? "file" : "list", (winner) =>
      job.preview({ overwrite: winner === "file" }),
    ),
  );
  hideWhen(field, () => !job.result().report?.kept && job.choices().overwrite === undefined);
  return field;
}

/** reminderChoice is offered if the default reminder would go to some of the new to-dos. */
function reminderChoice(): HTMLElement {
  const box = h("input", {
    type: "checkbox",
    name: "default-reminder",
    checked: job.choices().remind ?? true,
    onchange: () => job.preview({ remind: box.checked }),
  });
  const when = (): string => reminderText(preferences().default_remind ?? "PT0S");
  const field = h("label", { class: "check" }, box, h("span", {}, text.remind, h("br"), h("small", {}, when)));
  hideWhen(field, () => !job.result().report?.default_reminders && job.choices().remind === undefined);
  return field;
}

/** mapColumn gives a column a field. Only notes and tags can come from several columns. */
function mapColumn(key: string, field: string): void {
  const others = Object.entries(job.choices().map).filter(
    ([, other]) => other !== field || ["", "notes", "tags"].includes(field),
  );
  void job.preview({ map: Object.fromEntries([...others, [key, field]]) });
}

/** keepFirstRow says whether the first row is a to-do. The columns then have no names, so their places keep the fields. */
function keepFirstRow(noHeadings: boolean): void {
  const chosen = job.columns().filter((c) => noHeadings && c.position && c.field);
  void job.preview({ noHeadings, map: Object.fromEntries(chosen.map((c) => [`#${c.position}`, c.field ?? ""])) });
}

/** firstRowChoice is offered for the table of an unknown program. */
function firstRowChoice(): HTMLElement {
  const box = h("input", {
    type: "checkbox",
    name: "no-headings",
    checked: job.choices().noHeadings ?? false,
    onchange: () => keepFirstRow(box.checked),
  });
  const field = h("label", { class: "check" }, box, h("span", {}, text.noHeadings));
  hideWhen(field, () => Boolean(job.result().report?.program) || job.result().report?.format === "json");
  return field;
}

function columnMenus(): HTMLElement {
  const keyOf = (c: ImportColumn) => job.columnKey(c, job.columns());
  const mappable = () => [
    ...new Map(job.columns().flatMap((c) => (c.position ? [[keyOf(c), c] as const] : []))).values(),
  ];
  const rows = h("ul", { class: "mapping" });
  each(rows, mappable, keyOf, (column) => {
    const key = keyOf(column);
    const name = /^(#\d+)?$/.test(column.name) ? text.column(column.position ?? 0) : column.name;
    const select = choice(key, Object.entries(text.fields), "", (field) => mapColumn(key, field));
    select.ariaLabel = name;
    const update = ({ field = "" }: ImportColumn) => {
      if (![...select.options].some((option) => option.value === field))
        select.append(h("option", { value: field }, field));
      select.value = field;
    };
    return {
      node: h(
        "li",
        {},
        h("div", {}, h("span", { dir: "auto" }, name), h("small", { dir: "auto" }, column.example ?? "")),
        select,
      ),
      update,
    };
  });
  return h(
    "div",
    { class: "stack", hidden: () => mappable().length === 0 },
    h("h3", {}, text.columns),
    firstRowChoice(),
    rows,
  );
}

/** whenResult fills an element from the newest result. */
function whenResult(node: HTMLElement, make: () => (Node | string)[]): HTMLElement {
  effect(() => {
    job.result();
    node.replaceChildren(...untrack(make));
  });
  return node;
}

/** encodingQuestion offers the encoding of Excel at one tap. The node's refusal says where the file is invalid. */
function encodingQuestion(needs: string, error: unknown): HTMLElement[] {
  const [place] = ((error as Partial<Problem>).detail ?? "").split(": the text");
  const note = h("p", { class: "note" }, needs, h("small", { lang: "en" }, h("br"), place));
  const excel = "windows-1252";
  if (job.choices().encoding === excel) return [note];
  return [note, button(text.readAsExcel, () => job.preview({ encoding: excel }))];
}

function question(chooseFile: () => void): HTMLElement[] {
  const { report, error } = job.result();
  const needs = (text.needs as Record<string, string>)[report?.needs ?? ""];
  if (report?.needs === "format")
    return [h("p", { class: "note" }, needs), button(text.readLines, () => job.preview({ format: "todotxt" }))];
  if (report?.needs === "encoding") return encodingQuestion(needs, error);
  if (needs) return [h("p", { class: "note" }, needs)];
  if (!error) return [];
  const needsFile = (error as Partial<Problem>).code === fileChanged || isNoText(error);
  const next = needsFile ? button(text.choose, chooseFile) : button(t.retry, () => job.preview());
  return [h("p", { class: "late" }, ...failure(error)), next];
}

function previewStep(chooseFile: () => void): HTMLElement[] {
  const good = () => (job.result().error ? undefined : job.result().report);
  const amount = () => (good()?.added ?? 0) + (good()?.changed ?? 0);
  const ready = () => !job.previewing() && (amount() > 0 || Boolean(good()?.lists?.some((l) => l.created)));
  const program = () => (good()?.program && good()?.program !== "todod" ? text.readAs(good()?.program ?? "") : "");
  const summary = () => {
    const report = good();
    return report
      ? [
          h("h3", {}, counts(report)),
          receivingLists(report, job.choices().list !== undefined, false),
          ...remarks(report),
        ]
      : [];
  };
  const onclick = async (): Promise<void> => {
    const revealed = good()?.revealed_values;
    if (!revealed || (await askToReveal(revealed))) await job.runImport();
  };
  const start = h("button", { class: "button main", disabled: () => !ready(), onclick }, () => text.start(amount()));
  const bar = progressBar(text.reading);
  hideWhen(bar, () => !job.previewing());
  const firstRows = () => {
    const report = good();
    return report && stored(report) ? previewRows(report) : [];
  };
  return [
    h("p", { tabindex: -1 }, h("strong", { dir: "auto" }, job.file()?.name ?? ""), " ", h("small", {}, program)),
    h("div", { class: "line" }, ...destination(), encodingChoice(), dateOrder()),
    whenResult(h("div", { class: "stack", role: "alert" }), () => question(chooseFile)),
    whenResult(h("div", { class: "stack" }), firstRows),
    whenResult(h("div", { class: "stack summary" }), summary),
    reminderChoice(),
    overwriteChoice(),
    columnMenus(),
    h(
      "div",
      { class: "line go" },
      bar,
      start,
      button(t.cancel, () => job.begin()),
    ),
  ];
}

function reportStep(): HTMLElement[] {
  const { report, error } = job.result();
  const canUndo = job.canUndo();
  const again = () => {
    job.step.set("preview");
    void job.preview();
  };
  return [
    error ? h("p", { class: "late", tabindex: -1 }, ...failure(error), " ", text.brokeOff) : undefined,
    report && (!error || canUndo)
      ? h("p", { tabindex: -1 }, h("strong", {}, `${text.imported}: `), counts(report))
      : undefined,
    ...(report ? [receivingLists(report, job.choices().list !== undefined, true), ...remarks(report)] : []),
    job.undoError() ? h("p", { class: "late", role: "alert" }, problemText(job.undoError())) : undefined,
    h(
      "div",
      { class: "line" },
      error ? button(t.retry, again) : undefined,
      canUndo && button(text.undo, job.runUndo),
      button(text.another, () => job.begin()),
    ),
  ].filter((node) => node !== undefined);
}

/** importSection returns the import, and the function that starts it with dropped files. list is the list to suggest. */
export function importSection(list?: string): { node: HTMLElement; take(files: FileList): void } {
  const refusal = signal("");
  const take = (files?: FileList | null) => {
    if (job.busy() || !files?.length) return;
    refusal.set(
      files.length > 1 ? text.oneFile : job.isTooLarge(files[0]) ? text.tooLarge : files[0].size ? "" : text.emptyFile,
    );
    const isChosenAgain = job.step() === "preview" && files[0].name === job.file()?.name;
    if (!refusal()) job.begin(files[0], isChosenAgain ? job.choices().list : list);
  };
  const picker = h("input", { type: "file", hidden: true });
  picker.addEventListener("change", () => {
    take(picker.files);
    picker.value = ""; // so that the same file can be chosen again
  });
  const chooseStep = () => [
    h("p", { class: "soft" }, text.importHelp),
    h(
      "div",
      { class: "line dropzone" },
      h("button", { class: "button main", onclick: () => picker.click() }, text.choose),
      h("span", {}, text.orDrop),
    ),
  ];
  const steps: Record<job.Step, () => HTMLElement[]> = {
    choose: chooseStep,
    preview: () => previewStep(() => picker.click()),
    importing: () => [progressBar(text.importing)],
    done: reportStep,
    undoing: () => [progressBar(text.undoing)],
    undone: () => [h("p", { tabindex: -1 }, job.hasUnknownRevs() ? text.undoneInPart : text.undone), ...chooseStep()],
  };
  const body = h("div", { class: "stack import" });
  const render = () => {
    // The pressed button is gone, so the focus goes to the outcome. A screen reader then reads it.
    queueMicrotask(
      () => document.activeElement === document.body && body.querySelector<HTMLElement>("[tabindex], button")?.focus(),
    );
    return steps[job.step()]();
  };
  renderKeyed(body, () => `${job.step()} ${job.round()}`, render);
  return { node: section(text.import, picker, body, h("p", { class: "late", role: "alert" }, refusal)), take };
}

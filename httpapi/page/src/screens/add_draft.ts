// The to-do that the add field is about to add: the typed line, and what the user has picked beside it.

import { dueText, zone } from "../base/dates.ts";
import { dateOrder, language } from "../base/locale.ts";
import { t } from "../base/messages.ts";
import type { Fields } from "../base/types.ts";
import { computed, type Signal, signal } from "../base/view.ts";
import { lastAdded, quickAdd } from "../data/changes.ts";
import { knownVersion } from "../data/client.ts";
import { doneBefore, rememberedParents } from "../data/done_titles.ts";
import { readDraft, writeDraft } from "../data/drafts.ts";
import { languageSince } from "../data/line_options.ts";
import { inList } from "../data/listed.ts";
import { displayName } from "../data/names.ts";
import { writersOf } from "../data/people.ts";
import type { QuickAdd } from "../data/queue.ts";
import { canReopen, caseless, type Earlier, type Index, indexOf, sectionFor } from "../data/suggestions.ts";
import { withTypedZone } from "../data/zones.ts";
import { type AddField, defaultList } from "../ui/add_field.ts";
import { isShared } from "../ui/sharing.ts";
import { toast } from "../ui/toast.ts";
import { type TypedLine, typedLine } from "./add_line.ts";
import { reopenSuggestion } from "./reopen_suggestion.ts";

/** Picks are the fields that the user chose. The date "" removes the date that the screen would give. */
type Picks = Pick<Fields, "date" | "time" | "remind" | "assignee" | "rotation" | "notes">;

/** spareLine returns the request fields of a line for a page that cannot ask the node whether the line names a date. */
function spareLine(text: string, literal: string[], known: Fields, day?: string): object {
  const kept = day && known.title === text ? [text] : literal; // otherwise the default day could silently replace a typed one
  return {
    quick: text,
    literal: kept.length ? kept : undefined,
    date: day && known.date,
    tz: zone,
    date_order: dateOrder,
    lang: languageSince && (knownVersion || 3) >= languageSince ? language : undefined, // an unknown cluster may be at version 3
  };
}

/** A Draft is the state of an add field. */
export class Draft {
  readonly field: AddField;
  readonly line: TypedLine;
  readonly picks = signal<Picks>({});
  /** The chip whose choices are shown in place of suggestions. */
  readonly asking = signal<"who" | "section" | "">("");
  readonly section: Signal<string>;
  /** The earlier to-dos of the list. */
  readonly earlier: () => Index;
  private readonly chosenList = signal("");
  private readonly notesKey: string;
  private pickedSection = ""; // for one to-do; the plus of a heading chooses for all that follow

  constructor(field: AddField) {
    this.field = field;
    this.line = typedLine(field.input);
    this.section = field.section ?? signal("");
    this.notesKey = `add notes ${field.list ?? ""}`;
    const notes = field.input.value && readDraft(this.notesKey)?.text;
    if (notes) this.picks.set({ notes, date: "" });
    this.earlier = computed(() => {
      const list = this.list();
      const all = inList(list);
      const parents = new Set([...all.map((e) => e.parent), ...rememberedParents(list)]);
      return indexOf([...all.map((e) => (parents.has(e.id) ? { ...e, hasSubtasks: true } : e)), ...doneBefore(list)]);
    });
  }

  list(): string {
    return this.field.list ?? (this.chosenList() || defaultList());
  }

  /** chooseList drops the picks that belong to the list before. */
  chooseList(name: string): void {
    this.chosenList.set(name);
    this.section.set("");
    this.pick({ assignee: undefined, rotation: undefined });
  }

  pick(more: Picks): void {
    this.picks.set({ ...this.picks(), ...more });
    this.asking.set("");
    const { notes } = this.picks();
    writeDraft(this.notesKey, notes ? { text: notes } : undefined);
  }

  pickSection(name: string): void {
    this.pickedSection = name;
    this.section.set(name);
    this.asking.set("");
  }

  /** defaultDay returns the date of a line that names none. */
  private defaultDay(): string | undefined {
    return this.picks().date === undefined ? this.field.day?.() : undefined;
  }

  /** picked returns the picks that apply. A date or a time that is typed later wins, and turns need a repeat. */
  picked(): Fields {
    const { entry, parts = [] } = this.line.reading() ?? {};
    const { date, time, remind, rotation, ...rest } = this.picks();
    const typed = (kind: string): boolean => parts.some(({ as }) => as === kind);
    const all = {
      ...rest,
      date: !typed("date") && date,
      time: !typed("time") && time,
      remind: !typed("remind") && (time || date) && remind,
      rotation: (!entry || entry.repeat) && rotation,
    };
    return Object.fromEntries(Object.entries(all).filter(([, value]) => value));
  }

  /** typedReminders returns the reminder at the end of the line, if it has one. */
  typedReminders(): string[] | undefined {
    const { entry, parts = [] } = this.line.reading() ?? {};
    return parts.some(({ as }) => as === "remind") ? entry?.remind : undefined;
  }

  /** fields returns the to-do as far as it is known. */
  fields(): Fields {
    const entry = this.line.reading()?.entry;
    return { ...entry, date: entry?.date ?? this.defaultDay(), ...this.picked() };
  }

  /** named returns the person whom an @ word of the line names, if exactly one writer has that name or first name, and nobody was picked. */
  named(): { assignee: string; word: string } | undefined {
    const text = this.line.text();
    const words = text.match(/(?<!\S)@\S+/g) ?? [];
    if (words.length === 0 || this.picks().assignee || !isShared(this.list())) return undefined;
    for (const word of words.filter((one) => !this.line.literal().includes(one))) {
      const typed = caseless(word.slice(1));
      const writers = writersOf(this.list()) ?? [];
      const exact = writers.filter((name) => [name, displayName(name)].map(caseless).includes(typed));
      const people = exact.length
        ? exact
        : writers.filter((name) => caseless(displayName(name)).startsWith(`${typed} `));
      if (people.length === 1) return { assignee: people[0], word };
    }
    return undefined;
  }

  /** pickNamed turns the name of a writer into a pick, and takes it out of the line. */
  private pickNamed(): void {
    const named = this.named();
    const rest = this.line
      .text()
      .split(/\s+/)
      .filter((word) => word !== named?.word)
      .join(" ");
    if (!named || !rest.trim()) return;
    this.pick({ assignee: named.assignee });
    this.line.set(rest);
  }

  /** submit adds the line, or reopens the done to-do with that title. */
  submit(): void {
    this.pickNamed();
    const text = this.line.text().trim();
    if (!text) return;
    const same = this.earlier().get(caseless(text))?.e;
    if (same?.done && !same.date) this.addAgain(same);
    else if (this.line.isRead()) this.add(text, this.line.literal(), this.fields());
    else this.add(text, this.line.literal(), { title: text, date: this.defaultDay(), ...this.picked() });
  }

  /** addLike adds a new to-do with another title in the section of an earlier one. */
  addLike(e: Earlier, title: string): void {
    this.line.set(""); // its words are no date
    const set: Fields = { date: this.defaultDay(), ...this.picked(), rotation: undefined };
    this.add(title, [title], { ...set, title, section: this.section() || e.section });
  }

  /** addAgain reopens a done to-do, or adds a new one with its title. */
  addAgain(e: Earlier): void {
    this.line.set(""); // its words are no date
    const set: Fields = { date: this.defaultDay(), ...this.picked(), rotation: undefined };
    if (!canReopen(e) || set.notes) {
      this.add(e.title, [e.title], { ...set, title: e.title });
      return;
    }
    const given = Object.entries({ ...withTypedZone(e.list, set), section: this.section() }).filter(([, v]) => v);
    reopenSuggestion(e, Object.fromEntries(given), this.typed(e.title, [e.title], { ...set, title: e.title }));
    this.clear();
  }

  /** typed describes a new to-do. Without a chosen section it gets that of an earlier to-do with its title. */
  private typed(text: string, literal: string[], known: Fields): QuickAdd {
    const [list, day] = [this.list(), this.defaultDay()];
    const { title = text } = known;
    const section = this.section() || known.section || sectionFor(this.earlier(), title);
    const fields = { ...this.picked(), rotation: known.rotation };
    const spare = Object.values(fields).some(Boolean) ? spareLine(text, literal, known, day) : undefined;
    return { list, text, literal, shown: withTypedZone(list, known), day, section, fields, spare };
  }

  /** add queues a new to-do. */
  private add(text: string, literal: string[], known: Fields): void {
    const [day, { title = text }] = [this.defaultDay(), known];
    quickAdd(this.typed(text, literal, known));
    if (this.field.day && !day && known.date !== this.field.day()) {
      toast([t.added(title), dueText(known)].filter(Boolean).join(", "), lastAdded()); // its row is on another screen
    }
    this.clear();
  }

  /** clear empties the field for the next to-do. The list stays. */
  clear(): void {
    if (this.section() === this.pickedSection) this.section.set("");
    this.pickedSection = "";
    this.picks.set({});
    this.pick({});
    this.line.set("");
  }

  /** reset ends all choices. */
  reset(): void {
    this.clear();
    this.chooseList("");
  }
}

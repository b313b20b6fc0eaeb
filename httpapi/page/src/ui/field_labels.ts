// The names that the user reads for the fields of a to-do.

import { t } from "../base/messages.ts";
import { peopleTexts } from "./assignee.ts";
import { sectionTexts } from "./sections.ts";

/** fieldLabels has a label for each field that the history and the questions about conflicts show, by its name in the API. */
export const fieldLabels: Record<string, string> = {
  title: t.title,
  notes: t.notes,
  date: t.date,
  time: t.time,
  repeat: t.repeat,
  remind: t.remind,
  priority: t.priority,
  tags: t.tags,
  done: t.Done,
  parent: t.parent,
  section: sectionTexts.Section,
  assignee: peopleTexts.assignee,
  rotation: peopleTexts.rotation,
};

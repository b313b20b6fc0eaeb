// Saves a filter under a name, and removes it again.

import { t } from "../base/messages.ts";
import type { Preferences } from "../base/types.ts";
import { rememberForUndo } from "../data/changes.ts";
import { outage } from "../data/client.ts";
import { editPreferences, preferences } from "../data/preferences.ts";
import { promptText } from "../ui/prompt.ts";
import { toast } from "../ui/toast.ts";

const words = TEXTS("savedFilters");

type Saved = Preferences["filters"][number];

/** store gives a filter a name and a position, or removes it without a name. It returns an error message, or "". */
function store({ name, filter }: Saved, at = Infinity): Promise<string> {
  return editPreferences(({ filters }) => {
    const others = filters.filter((other) => other.filter !== filter);
    return { filters: name ? others.toSpliced(at, 0, { name, filter }) : others };
  });
}

function save(filter: string): void {
  promptText(t.name, filter, async (name) => {
    toast((await store({ name: name.trim() || filter, filter })) || words.saved);
  });
}

async function remove(at: number): Promise<void> {
  const saved = preferences().filters[at];
  const says = words.removed(saved.name);
  const revert = async (): Promise<void> => toast((await store(saved, at)) || t.undid(says));

  const problem = await store({ ...saved, name: "" });
  if (problem) toast(problem);
  else toast(says, rememberForUndo(says, { revert }));
}

/** toggleSavedFilter removes a saved filter, or asks for a name and saves it. */
export function toggleSavedFilter(filter: string): void {
  const at = preferences().filters.findIndex((f) => f.filter === filter);
  if (outage() || !navigator.onLine) toast(TEXTS("sharing").offline);
  else if (at < 0) save(filter);
  else void remove(at);
}

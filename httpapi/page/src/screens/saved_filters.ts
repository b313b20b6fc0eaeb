// Saves a filter under a name, and removes it again.

import { t } from "../base/messages.ts";
import type { Preferences } from "../base/types.ts";
import { rememberForUndo } from "../data/changes.ts";
import { preferences, updatePreferences } from "../data/preferences.ts";
import { promptText } from "../ui/prompt.ts";
import { toast } from "../ui/toast.ts";

const words = TEXTS("savedFilters");

const allBut = (filter: string): Preferences["filters"] => preferences().filters.filter((f) => f.filter !== filter);

function save(filter: string): void {
  promptText(t.name, filter, async (name) => {
    const filters = [...allBut(filter), { name: name.trim() || filter, filter }];
    toast((await updatePreferences({ filters })) || words.saved);
  });
}

async function remove(at: number): Promise<void> {
  const saved = preferences().filters[at];
  const says = words.removed(saved.name);
  const revert = async (): Promise<void> => {
    const filters = allBut(saved.filter).toSpliced(at, 0, saved);
    toast((await updatePreferences({ filters })) || t.undid(says));
  };

  const problem = await updatePreferences({ filters: allBut(saved.filter) });
  if (problem) toast(problem);
  else toast(says, rememberForUndo(says, { revert }));
}

/** toggleSavedFilter removes a saved filter, or asks for a name and saves it. */
export function toggleSavedFilter(filter: string): void {
  const at = preferences().filters.findIndex((f) => f.filter === filter);
  if (at < 0) save(filter);
  else void remove(at);
}

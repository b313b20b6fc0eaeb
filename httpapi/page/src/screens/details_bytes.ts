// A binary or large value in the details of a to-do. It can be downloaded, but not edited.

import type { Entry } from "../base/types.ts";
import { h, signal } from "../base/view.ts";
import { download } from "../data/file_requests.ts";
import { problemText } from "../data/problems.ts";
import { bytesText } from "../ui/sizes.ts";
import { toast } from "../ui/toast.ts";
import { save } from "./comment_files.ts";
import { lifetimeNote } from "./details_notes.ts";
import { type Fact, fact } from "./fact.ts";
import "./details_bytes.css";

const words = TEXTS("details");

/** saveValue saves the present value of a key as a file, which is named after the key's last part. */
function saveValue(list: string, key: string): Promise<void> {
  const name = key.split("/").findLast(Boolean) ?? words.value;
  const path = `/v1/lists/${encodeURIComponent(list)}/values/${encodeURIComponent(key)}`;
  return save({ name, read: () => download(path) });
}

function downloadButton(e: () => Entry): HTMLElement {
  const isBusy = signal(false);
  const onclick = async (): Promise<void> => {
    const { list, uid } = e();
    if (!uid || isBusy()) return;
    isBusy.set(true);
    await saveValue(list, uid).catch((error) => toast(problemText(error)));
    isBusy.set(false);
  };
  const lacksKey = (): boolean => !e().uid; // as a copy does. Only a key leads to the bytes
  const props = { class: "link", hidden: lacksKey, "aria-disabled": () => String(isBusy()), onclick };
  return h("button", props, words.download);
}

/** bytesFact returns the row that stands in place of the notes, which only describe such a value. */
export function bytesFact(e: () => Entry): HTMLElement {
  const row: Fact = { name: "bytes", icon: "note", chip: words.value, isSet: () => true, isLocked: () => true };
  const size = h("span", { class: "value" }, () => words.valueOfSize(bytesText(e().bytes?.size ?? 0)));
  const reason = h("p", { class: "skips" }, words.notEditable);
  return fact(row, () => row.chip, size, downloadButton(e), reason, lifetimeNote(e));
}

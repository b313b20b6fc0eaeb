// Links in the text of users. Only addresses of the web, of mail and of telephones become links.

import { h } from "../base/view.ts";
import "./links.css";

// An address may have pairs of parentheses. Punctuation at its end belongs to the sentence.
const address = String.raw`(?:https?://|mailto:|tel:)(?:[^\s<>"()]|\([^\s<>"()]*\))+`;
const link = new RegExp(String.raw`\[([^[\]]+)\]\((${address})\)|\b(${address})(?<![.,;:!?'“”\]])`, "gi");

/** withLinks splits a text into plain pieces and links. [text](address) shows only its text, unless that matches suspect. */
export function withLinks(text: string, suspect: RegExp = /:\/\/|^\S+\.\S+$/): (string | HTMLAnchorElement)[] {
  const out: (string | HTMLAnchorElement)[] = [];
  let end = 0;
  for (const { 0: all, 1: label, 2: labelled, 3: bare, index } of text.matchAll(link)) {
    const href = labelled ?? bare;
    if (!URL.canParse(href)) continue;
    const props = { href, title: href, class: "out", target: "_blank", rel: "noreferrer" };
    const kept = label && suspect.test(label.trim()) ? `[${label}](` : ""; // it could pass for another address
    out.push(text.slice(end, index) + kept, h("a", props, (!kept && label) || href.replace(/^\w+:(\/\/)?/, "")));
    end = index + all.length - (kept ? 1 : 0);
  }
  return [...out, text.slice(end)];
}

// Amounts before or after the name of an item, as in "2 coffee", "500 g flour" and "coffee x2".

const number = String.raw`(?:\d+(?:[.,/]\d+)?|[½¼¾])`;
const amount = `(?:[x×] ?${number}|${number}(?: ?(?:[x×]|k?g|[mcd]?l|lbs?|oz))?)`;
const line = new RegExp(`^(${amount} )?(.*?)( ${amount})?$`, "is");

/** splitAmount returns the amount before a name, the name, and the amount after it. An amount includes its space. */
export function splitAmount(text: string): [before: string, name: string, after: string] {
  const [, before = "", name = "", after = ""] = line.exec(text.trim().replace(/\s+/g, " ")) ?? [];
  return [before, name, after];
}

/** withAmount gives a title the amount of a typed text. That replaces the title's own count, but not a size on its other side. */
export function withAmount(title: string, typed: string): string {
  const [before, , after] = splitAmount(typed);
  if (!before && !after) return title;
  const [ownBefore, name, ownAfter] = splitAmount(title);
  const keptBefore = /[glbz]/i.test(ownBefore) ? ownBefore : "";
  const keptAfter = /[x×]/i.test(ownAfter) ? "" : ownAfter; // a plain number there may be a part of the name
  return (before || keptBefore) + name + (after || keptAfter);
}

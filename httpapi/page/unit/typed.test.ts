import assert from "node:assert/strict";
import { test } from "node:test";
import "./american_browser.ts";
import { filterOf } from "../src/data/filter_words.ts";
import { pastedLines } from "../src/data/pasted_lines.ts";
import { repeatText, ruleStarting, simpleRepeat } from "../src/base/repeat.ts";

test("pastedLines", () => {
  const brief = (text: string) => pastedLines(text, 2).map((l) => `${l.parent ?? "-"}${l.done ? "x" : " "}${l.text}`).join("|");
  for (const [text, want] of [
    ["a\r\n\r\nb\rc", "- a|- b|- c"],
    ["- a\n* b\n•c\n-5 degrees\n*bold*\n-", "- a|- b|- c|- -5 degrees|- *bold*"],
    ["- [ ] a\n- [X] b\n☑ c\n☐ d\n[x](http://a.example)\n- [ ]", "- a|-xb|-xc|- d|- [x](http://a.example)"],
    ["1. a\n2. b\n3) c", "- a|- b|- c"],
    ["3. März\n1. Mai", "- 3. März|- 1. Mai"],
    ["  a\n  b\n\tc\n   d\ne", "- a|- b|1 c|1 d|- e"],
    ["a\n b\n  c\n   d\n  e", "- a|0 b|1 c|1 d|1 e"], // d would be too deep
  ]) assert.equal(brief(text), want);
});

test("pastedLines with headings", () => {
  const text = "Salt\n# Cake\n## Bakery ##\n- Flour\n  - Fine\n## Dairy:\n  Milk\n#tag stays";
  const brief = (sectionOf?: (heading: string) => string) => pastedLines(text, 2, sectionOf).map((l) => `${l.section ?? ""}/${l.parent ?? ""}/${l.text}`).join("|");
  assert.equal(brief((heading) => heading), "//Salt|Bakery//Flour|Bakery/1/Fine|Dairy//Milk|Dairy//#tag stays");
  assert.equal(brief(), "//Salt|//Cake|//Bakery|//Flour|/3/Fine|//Dairy|/5/Milk|//#tag stays");
});

test("filterOf", () => {
  for (const [typed, want] of [
    ["No date & !@errand", "no:date & !#errand"],
    ["(next 7 days)|overdue", "((due>=today & due<today+7))|overdue"],
    ['"no date" 1 day', '"no date" (due>=today & due<today+1)'],
    ["ann@example.org #recurring due<today + 7 days", "ann@example.org #recurring due<today + 7 days"],
  ]) assert.equal(filterOf(typed), want);
});

test("repeatText", () => {
  for (const [repeat, want = repeat] of [
    ["FREQ=MONTHLY;BYMONTHDAY=1,2,3,11,12,13,21", "every month on the 1st and 2nd and 3rd and 11th and 12th and 13th and 21st"],
    ["FREQ=MONTHLY;BYDAY=1MO,-1FR", "every month on the 1st Monday and last Friday"],
    ["FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=28,29;BYSETPOS=-1", "every year on February 29"],
    ["FREQ=DAILY;UNTIL=20310401T080000Z", "every day until Apr 1, 2031"],
    // Words would say something else than these rules.
    ["FREQ=MONTHLY;BYMONTHDAY=-2"],
    ["FREQ=MONTHLY;BYDAY=FR;BYMONTHDAY=13"],
    ["FREQ=MONTHLY;BYDAY=SA,SU;BYSETPOS=1"],
    ["FREQ=WEEKLY;BYMONTH=6;BYDAY=MO"],
    ["FREQ=YEARLY;BYWEEKNO=20"],
  ]) assert.equal(repeatText({ repeat }), want);
});

test("a repeat that the page makes skips no month", () => {
  for (const [text, date, want] of [
    ["every month", "2031-01-28", "FREQ=MONTHLY"],
    ["every month", "2031-01-29", "FREQ=MONTHLY;BYMONTHDAY=28,29;BYSETPOS=-1"],
    ["every 3 months", "2031-01-30", "FREQ=MONTHLY;INTERVAL=3;BYMONTHDAY=28,29,30;BYSETPOS=-1"],
    ["every month", "2031-01-31", "FREQ=MONTHLY;BYMONTHDAY=-1"],
    ["every year", "2032-02-29", "FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=28,29;BYSETPOS=-1"],
    ["every year", "2031-01-31", "FREQ=YEARLY"],
    ["every month after completion", "2031-01-31", "FREQ=MONTHLY"],
  ]) assert.equal(ruleStarting(simpleRepeat(text) ?? {}, date), want);
  assert.equal(repeatText({ repeat: "FREQ=MONTHLY;INTERVAL=2;BYMONTHDAY=-1", repeat_from: "done" }), "every 2 months after completion");
});

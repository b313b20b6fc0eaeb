import assert from "node:assert/strict";
import { test } from "node:test";
import { firstSkipped, regularDate } from "../src/base/occurrences.ts";

const rent = { list: "home", id: 1, title: "Rent", done: false, rev: 1 };

test("firstSkipped", () => {
  for (const [date, repeat, want, repeat_from] of [
    ["2030-01-31", "FREQ=MONTHLY", "2030-02-01"],
    ["2030-03-30", "FREQ=MONTHLY", "2031-02-01"],
    ["2031-12-29", "FREQ=MONTHLY", "2033-02-01"],
    ["2030-01-31", "FREQ=MONTHLY;INTERVAL=3", "2030-04-01"],
    ["2030-01-15", "FREQ=MONTHLY;BYMONTHDAY=30,31", "2030-02-01"],
    ["2030-01-30", "FREQ=MONTHLY;BYDAY=5WE", "2030-02-01"],
    ["2032-02-29", "FREQ=YEARLY", "2033-02-01"],
    ["2032-02-29", "FREQ=YEARLY;INTERVAL=4;COUNT=5", ""],
    ["2030-01-31", "FREQ=MONTHLY", "", "done"],
    ["2030-01-31", "FREQ=MONTHLY;INTERVAL=6", ""],
    ["2030-01-31", "FREQ=MONTHLY;BYMONTH=1,3", ""],
    ["2030-01-31", "FREQ=MONTHLY;BYMONTHDAY=-1", ""],
    ["2030-01-30", "FREQ=MONTHLY;BYMONTHDAY=28,29,30;BYSETPOS=-1", ""],
    ["2030-07-31", "FREQ=MONTHLY;COUNT=2", ""],
    ["2030-07-31", "FREQ=MONTHLY;UNTIL=20300831", ""],
    ["2030-01-31", "FREQ=WEEKLY", ""],
    ["2030-01-31", "", ""],
  ]) assert.equal(firstSkipped({ ...rent, date, repeat, repeat_from }), want, `${date} ${repeat}`);
});

test("regularDate", () => {
  const x = { ical_series: { regular: { date: "2030-01-31" }, moved: { "2030-01-31": { date: "2030-02-02" } } } };
  assert.equal(regularDate({ ...rent, date: "2030-02-02", x }), "2030-01-31");
  assert.equal(regularDate({ ...rent, date: "2030-02-05", x }), "2030-02-05");
  assert.equal(regularDate({ ...rent, date: "2030-02-05", instead_of: "ann" }), "2030-02-05");
});

import assert from "node:assert/strict";
import { test } from "node:test";
import "./american_browser.ts";
import * as dates from "../src/base/dates.ts";

// The browser is in New York, where summer time began on 9 March 2031 and ended on 2 November.
dates.today.set("2031-03-05"); // a Wednesday

function table<In extends unknown[]>(f: (...args: In) => unknown, rows: [...In, unknown][]): void {
  test(f.name, () => {
    for (const row of rows) assert.deepEqual(f(...(row.slice(0, -1) as In)), row.at(-1), JSON.stringify(row));
  });
}

table(dates.addDays, [
  ["2031-03-08", 1, "2031-03-09"],
  ["2031-03-09", 1, "2031-03-10"],
  ["2031-11-03", -2, "2031-11-01"],
  ["2032-02-28", 1, "2032-02-29"],
  ["2100-02-28", 1, "2100-03-01"],
  ["2031-12-31", 1, "2032-01-01"],
]);

table(dates.daysBetween, [
  ["2031-03-08", "2031-03-10", 2],
  ["2031-11-03", "2031-11-01", -2],
  ["2032-01-01", "2033-01-01", 366],
]);

table(dates.weekStart, [
  ["2031-03-02", "2031-03-02"],
  ["2031-03-08", "2031-03-02"],
  ["2031-03-09", "2031-03-09"],
]);

table(dates.mondayOf, [
  ["2031-03-09", "2031-03-03"],
  ["2031-03-10", "2031-03-10"],
]);

table(dates.due, [
  [{}, { day: "", time: "" }],
  [{ date: "2031-03-05", time: "08:00", due: "2031-03-05T07:00:00Z" }, { day: "2031-03-05", time: "08:00" }], // it has no zone
  [{ date: "2031-03-05", time: "01:00", tz: "Europe/Berlin", due: "2031-03-05T00:00:00Z" }, { day: "2031-03-04", time: "19:00" }],
  [{ date: "2031-03-12", time: "12:00", tz: "Europe/Berlin", due: "2031-03-12T11:00:00Z" }, { day: "2031-03-12", time: "07:00" }],
]);

table(dates.timeText, [
  ["", ""],
  ["00:05", "12:05 AM"],
  ["09:00", "9:00 AM"],
  ["12:00", "12:00 PM"],
  ["23:59", "11:59 PM"],
]);

table(dates.readClock, [
  ["12:05 AM", "00:05"],
  ["12pm", "12:00"],
  ["5 PM", "17:00"],
  ["17:30", "17:30"],
  ["05:30", "05:30"],
  ["5:30", ""], // morning or afternoon
  ["13pm", ""],
  ["24:00", ""],
  ["9:60am", ""],
  ["5", ""],
]);

table(dates.shortDay, [
  ["2031-03-05", "today"],
  ["2031-03-06", "tomorrow"],
  ["2031-03-07", "Friday"],
  ["2031-03-11", "Tuesday"],
  ["2031-03-12", "Mar 12"], // "Wednesday" would be today
  ["2031-03-04", "yesterday"],
  ["2031-03-03", "Mar 3"],
  ["2031-02-26", "Feb 26"],
  ["2032-01-15", "Jan 15, 2032"],
]);

table(dates.dueText, [
  [{}, ""],
  [{ date: "2031-03-06", time: "15:30" }, "tomorrow, 3:30 PM"],
  [{ date: "2031-03-08", time: "09:00" }, "Saturday, 9:00 AM"],
  [{ date: "2031-03-04" }, "yesterday"],
  [{ date: "2031-03-01" }, "Sat, Mar 1"],
  [{ date: "2031-03-20" }, "Thu, Mar 20"],
]);

table(dates.instantText, [
  ["2031-03-06T01:00:00Z", "8:00 PM"],
  ["2031-03-05T01:00:00Z", "yesterday"],
]);

table(dates.reminderText, [
  ["PT0S", "when it is due"],
  ["-PT90M", "90 minutes before"],
  ["-P1DT2H", "1 day 2 hours before"],
  ["P1W", "1 week after"],
  ["2031-03-10T13:00:00Z", "Mon, Mar 10, 9:00 AM"],
]);

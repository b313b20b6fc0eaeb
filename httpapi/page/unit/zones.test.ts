import assert from "node:assert/strict";
import { test } from "node:test";
import "./american_browser.ts";
import { due, listZones, onDay } from "../src/base/dates.ts";
import { instantOf } from "../src/base/instant.ts";

// The browser is in New York. In 2031 its summer time is from 9 March to 2 November, and that of Berlin from 30 March to 26 October.
listZones.set(new Map([["berlin", "Europe/Berlin"], ["home", "America/New_York"]]));

test("instantOf follows RFC 5545", () => {
  for (const [date, time, zone, want] of [
    ["2007-11-04", "01:30", "America/New_York", "2007-11-04T05:30Z"], // the two examples of section 3.3.5
    ["2007-03-11", "02:30", "America/New_York", "2007-03-11T07:30Z"],
    ["2007-11-04", "02:00", "America/New_York", "2007-11-04T07:00Z"],
    ["2031-10-26", "02:30", "Europe/Berlin", "2031-10-26T00:30Z"],
    ["2031-03-30", "03:00", "Europe/Berlin", "2031-03-30T01:00Z"],
    ["2031-01-01", "00:00", "Asia/Kathmandu", "2030-12-31T18:15Z"],
    ["2031-01-01", "00:00", "America/St_Johns", "2031-01-01T03:30Z"],
    ["2031-01-01", "00:00", "UTC", "2031-01-01T00:00Z"],
    ["2031-01-01", "00:00", "Mars/Base", "never"],
  ]) assert.equal(instantOf(date, time, zone), Date.parse(want), `${date} ${time} ${zone}`);
});

test("a time without a zone is in the zone of its list", () => {
  const date = "2031-01-02";
  assert.deepEqual(due({ list: "berlin", date, time: "05:45" }), { day: "2031-01-01", time: "23:45" });
  assert.deepEqual(due({ list: "berlin", date }), { day: date, time: "" });
  assert.deepEqual(due({ list: "berlin", date, time: "05:45", tz: "America/New_York" }), { day: date, time: "05:45" });
  assert.deepEqual(due({ list: "home", date, time: "05:45" }), { day: date, time: "05:45" });
  assert.deepEqual(due({ list: "home", date: "2031-03-09", time: "02:30" }), { day: "2031-03-09", time: "03:30" });
  assert.deepEqual(due({ date, time: "05:45", tz: "Mars/Base", due: "2031-01-02T05:45:00-06:00" }), { day: date, time: "06:45" });
});

test("onDay reaches the user's day when only one zone has changed its clocks", () => {
  const e = { list: "berlin", id: 1, rev: 1, title: "", done: false, date: "2031-03-05", time: "05:30" }; // 23:30 on 4 March
  assert.deepEqual(onDay(e, "2031-03-06"), { date: "2031-03-07" });
  assert.deepEqual(onDay(e, "2031-03-12"), { date: "2031-03-12" }); // 0:30 then
});

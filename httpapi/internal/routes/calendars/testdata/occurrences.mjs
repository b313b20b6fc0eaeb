// Reads a JSON array of calendar objects. Prints the first occurrences of each, as ical.js computes them.
import { readFileSync } from "node:fs";
import ICAL from "ical.js";

const minute = (unix) => new Date(unix * 1000).toISOString().slice(0, 16);

// Days are calendar days, and the rest is exact (RFC 5545, section 3.3.6).
function after(time, d) {
  const sign = d.isNegative ? -1 : 1;
  const day = time.clone().adjust(sign * (7 * d.weeks + d.days), 0, 0, 0);
  return day.toUnixTime() + sign * (3600 * d.hours + 60 * d.minutes + d.seconds);
}

function dueOf(todo, start) {
  const first = todo.getFirstPropertyValue("dtstart");
  const length = todo.getFirstPropertyValue("duration") ?? todo.getFirstPropertyValue("due")?.subtractDate(first);
  const due = start.clone();
  if (length) due.addDuration(length);
  return due;
}

function occurrences(text) {
  const todos = new ICAL.Component(ICAL.parse(text)).getAllSubcomponents("vtodo");
  const [master, ...overrides] = todos;
  const all = [];
  const dtstart = master.getFirstPropertyValue("dtstart");
  const excluded = master.getAllProperties("exdate").flatMap((p) => p.getValues());
  const starts = master.getFirstPropertyValue("rrule").iterator(dtstart);
  // DTSTART is always the first occurrence (section 3.8.5.3).
  for (let id = dtstart; id && all.length < 8; id = starts.next()) {
    if ((id !== dtstart && id.compare(dtstart) <= 0) || excluded.some((x) => x.compare(id) === 0)) continue;
    const own = overrides.find((o) => o.getFirstPropertyValue("recurrence-id").compare(id) === 0);
    if (own?.getFirstPropertyValue("status") === "COMPLETED") continue;
    const start = own?.getFirstPropertyValue("dtstart") ?? id;
    const due = dueOf(own ?? master, start);
    const rings = master.getAllSubcomponents("valarm").map((alarm) => {
      const trigger = alarm.getFirstProperty("trigger");
      return minute(after(trigger.getParameter("related") === "END" ? due : start, trigger.getFirstValue()));
    });
    all.push({ due: due.toString().slice(0, 16), rings });
  }
  return all;
}

console.log(JSON.stringify(JSON.parse(readFileSync(0, "utf8")).map(occurrences)));

// Reads a calendar from standard input with ical.js, and prints its events as JSON.
import { readFileSync } from "node:fs";
import ICAL from "ical.js";

const calendar = new ICAL.Component(ICAL.parse(readFileSync(0, "utf8")));
const events = calendar.getAllSubcomponents().map((component) => {
  const { summary, uid, sequence, startDate, endDate } = new ICAL.Event(component);
  const names = component.getAllProperties().map((p) => p.name);
  const when = `${startDate} ${endDate} ${component.getFirstPropertyValue("transp")}`;
  return { summary, uid, sequence, when, has: [component.name, ...names.sort(), ...component.getAllSubcomponents().map((c) => c.name)].join(" ") };
});
console.log(JSON.stringify(events));

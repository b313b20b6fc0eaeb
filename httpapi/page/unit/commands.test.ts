import assert from "node:assert/strict";
import { test } from "node:test";
import { matching } from "../src/data/commands.ts";

test("matching", () => {
  const commands = ["Homework", "Réglages", "À venir", "Côte d’Azur", "Cotes", "home"].map((text) => ({ text }));
  for (const [typed, want] of [
    ["", "Homework|Réglages|À venir|Côte d’Azur|Cotes|home"],
    ["reglages", "Réglages"],
    ["a venir", "À venir"],
    ["cote", "Cotes|Côte d’Azur"],
    ["CÔTE", "Côte d’Azur|Cotes"],
    ["Home", "home|Homework"],
    ["garden", ""],
  ]) {
    assert.equal(matching(commands, typed).map(({ text }) => text).join("|"), want, typed);
  }
});

test("a command that begins with the text comes first", () => {
  for (const mute of ["No reminders for Work", "Reminders for Work"]) {
    const [first] = matching([{ text: mute }, { text: "Reminders" }], "rem");
    assert.equal(first.text, "Reminders");
  }
});

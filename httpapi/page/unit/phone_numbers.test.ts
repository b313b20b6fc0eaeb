import assert from "node:assert/strict";
import { test } from "node:test";
import { phoneNumbers } from "../src/base/phone_numbers.ts";

const cases: [text: string, dialled: string][] = [
  ["Call +43 1 555 0142.", "+4315550142"],
  ["+49 (0)30 555-0142, or 0171 / 5550142", "+49305550142 01715550142"],
  ["Tel:(020) 7946 0142", "02079460142"],
  ["01.99.00.01.42\n06 39 98 01 42", "0199000142 0639980142"],
  ["(212) 555-0142 or 212-555-0143", "2125550142 2125550143"],
  ["móvil 612 345 678", "612345678"],
  ["01.02.2027, 2027-01-02, 01/02/2027 10 people, 01.02.27 14:30", ""],
  ["open 0800-1200, or 08:00 - 12:00", ""],
  ["DE89 3704 0044 0532 0130 00", ""],
  ["1 250 000 euros, +1 250,00, order #0123456789, A0123456789", ""],
];

for (const [text, dialled] of cases) {
  test(text, () => assert.equal(phoneNumbers(text).map((found) => found[1]).join(" "), dialled));
}

import assert from "node:assert/strict";
import { test } from "node:test";
import { pictureSize } from "../src/base/picture_size.ts";

const bytes = (hex: string): ArrayBuffer => new Uint8Array(Buffer.from(hex.replaceAll(" ", ""), "hex")).buffer;

// The headers follow the specifications. 16,000 is 0x3e80, and 9,000 is 0x2328.
const riff = "52494646 00000000 57454250";
const jpegFrame = "0011 08 2328 3e80 03";
const headers: Record<string, string> = {
  PNG: "89504e470d0a1a0a 0000000d 49484452 00003e80 00002328",
  "a baseline JPEG": `ffd8 ffe0 0004 0000 ffc0 ${jpegFrame}`,
  "a progressive JPEG with a table and fill bytes": `ffd8 ffc4 0004 0000 ffff ffc2 ${jpegFrame}`,
  "a JPEG with a thumbnail": `ffd8 ffe1 000e ffd8 ffc0 0011 08 0010 0010 03 ffc0 ${jpegFrame}`,
  GIF: "474946383961 803e 2823 00 00 00 2c 0000 0000 0100 0100",
  "a GIF whose image is larger than its screen": "474946383961 0100 0100 80 00 00 000000ffffff 21f9 04 2c2c2c2c 00 2c 8000 2800 003e 0023",
  "a lossy WebP with scaling bits": `${riff} 56503820 00000000 000000 9d012a 807e 28a3`,
  "a lossless WebP": `${riff} 5650384c 00000000 2f 7ffec918`,
  "an extended WebP": `${riff} 56503858 0a000000 02000000 7f3e00 272300`,
};

for (const [name, hex] of Object.entries(headers)) {
  test(`the size of ${name}`, () => {
    assert.deepEqual(pictureSize(bytes(hex)), [16_000, 9000]);
    assert.equal(pictureSize(bytes(hex).slice(0, -2)), undefined);
  });
}

test("other files have no size", () => {
  const others = [
    "",
    "255044462d312e340a0000000000000000000000000000000000", // a PDF
    "ffd8 ffe0 0004 0000 ffc0 0011 08 0000 3e80 03", // the height follows the first scan
    `ffd8 ffe0 0004 0000 ff00 0002 ffc0 ${jpegFrame}`, // decoders differ in how they skip junk
    "89504e470d0a1a0a 00000004 43674249 00000001 00000001", // Apple's variant
  ];
  for (const hex of others) assert.equal(pictureSize(bytes(hex)), undefined, hex);
});

test("a header with any byte changed has a size in whole pixels or none, and its beginning has no other", () => {
  for (const hex of Object.values(headers)) {
    for (let at = 0; at < bytes(hex).byteLength; at++) {
      for (const value of [0x00, 0x01, 0x21, 0x2c, 0x80, 0xc0, 0xff]) {
        const file = new Uint8Array(bytes(hex)).fill(value, at, at + 1);
        const size = pictureSize(file.buffer);
        assert.ok(size?.every((side) => Number.isInteger(side) && side > 0) ?? true, `${hex}: ${value} at ${at}`);
        assert.deepEqual(pictureSize(file.buffer.slice(0, at + 1)) ?? size, size);
      }
    }
  }
});

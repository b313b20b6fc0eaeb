import assert from "node:assert/strict";
import { test } from "node:test";
import { isPNGOrWebP, withoutMetadata } from "../src/base/picture_metadata.ts";

const hexOf = (text: string): string => Buffer.from(text).toString("hex");
const blob = (hex: string): Blob => new Blob([Buffer.from(hex.replaceAll(" ", ""), "hex")]);

async function cleaned(hex: string): Promise<string | undefined> {
  const copy = await withoutMetadata(blob(hex));
  return copy && Buffer.from(await copy.arrayBuffer()).toString("hex");
}

// The files follow the specifications, except for their pixels and checksums, which are only copied.
const pngChunk = (type: string, data: string): string =>
  `${(data.length / 2).toString(16).padStart(8, "0")}${hexOf(type)}${data}c0c1c2c3`;
const png = (...chunks: string[]): string =>
  `89504e470d0a1a0a${pngChunk("IHDR", "01")}${chunks.join("")}${pngChunk("IEND", "")}`;
const littleEndian = (n: number): string => `${n.toString(16).padStart(2, "0")}000000`;
const webpChunk = (type: string, data: string): string =>
  `${hexOf(type)}${littleEndian(data.length / 2)}${data}${data.length % 4 ? "00" : ""}`;
const webp = (...chunks: string[]): string => webpChunk("RIFF", hexOf("WEBP") + chunks.join(""));

/** exif returns a big-endian directory with an orientation, and a place after it. */
const exif = (orientation: number): string => `4d4d002a0000000800010112000300000001000${orientation}0000${place}`;
const place = hexOf("52.52 N");
const pixels = pngChunk("IDAT", "aabbcc");

test("a PNG keeps only its pixels, colours and transparency", async () => {
  const transparency = pngChunk("tRNS", "00");
  const texts = ["tEXt", "zTXt", "iTXt", "caBX"].map((type) => pngChunk(type, place));
  const original = png(pngChunk("eXIf", exif(1)), transparency, pixels, ...texts) + place;
  assert.equal(await cleaned(original), png(transparency, pixels));
});

test("a WebP loses Exif and XMP, and its header says so", async () => {
  const image = webpChunk("VP8L", "2faabb");
  const metadata = [webpChunk("EXIF", hexOf("Exif\0\0") + exif(1)), webpChunk("XMP ", place)];
  assert.equal(await cleaned(webp(webpChunk("VP8X", "1c00"), image, ...metadata)), webp(webpChunk("VP8X", "1000"), image));
});

test("a picture that needs its orientation, or that is cut off, gets no copy", async () => {
  assert.equal(await cleaned(png(pngChunk("eXIf", exif(6)), pixels)), undefined);
  assert.equal(await cleaned(webp(webpChunk("EXIF", exif(6)))), undefined);
  assert.equal(await cleaned(png(pixels).slice(0, -30)), undefined);
  assert.equal(await cleaned(webp(webpChunk("VP8L", "2faabb"), webpChunk("XMP ", place)).slice(0, -24)), undefined);
});

test("the bytes tell the format", async () => {
  const files = [png(), webp(), webpChunk("RIFF", hexOf("WAVE")), "ffd8ff", ""];
  assert.deepEqual(await Promise.all(files.map((hex) => isPNGOrWebP(blob(hex)))), [true, true, false, false, false]);
});

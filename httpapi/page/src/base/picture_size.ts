// Reads the size of a picture from its header. A small file can have so many pixels that decoding it takes gigabytes.

/** A Size is a width and a height in pixels. */
export type Size = [number, number];

const text = (file: DataView, at: number, length: number): string =>
  String.fromCharCode(...Array.from({ length }, (_, i) => file.getUint8(at + i)));

const uint16 = (file: DataView, at: number): number => file.getUint16(at, true);
const uint24 = (file: DataView, at: number): number => uint16(file, at) + (file.getUint8(at + 2) << 16);

/** jpegSize skips segments up to the frame header (ITU T.81, B.1.1). So it misses the thumbnail in the metadata. */
function jpegSize(file: DataView): Size | undefined {
  for (let at = 2; file.getUint8(at) === 0xff;) {
    const marker = file.getUint8(at + 1);
    const isFrame = marker >> 4 === 0xc && ![0xc4, 0xc8, 0xcc].includes(marker);
    if (isFrame) return [file.getUint16(at + 7), file.getUint16(at + 5)];
    if (marker < 0xc0 || (marker >= 0xd0 && marker <= 0xda)) break; // these do not come before a frame
    at += marker === 0xff ? 1 : 2 + file.getUint16(at + 2);
  }
  return undefined;
}

/** gifSize returns the screen of a GIF. Browsers enlarge it if the first image does not fit. */
function gifSize(file: DataView): Size | undefined {
  const flags = file.getUint8(10);
  let at = 13 + (flags & 0x80 ? 6 << (flags & 7) : 0); // after the colour table
  for (; file.getUint8(at) === 0x21; at++) {
    for (at += 2; file.getUint8(at);) at += 1 + file.getUint8(at); // the blocks of an extension
  }
  const side = (i: number): number =>
    Math.max(uint16(file, 6 + i), uint16(file, at + 1 + i) + uint16(file, at + 5 + i));
  return file.getUint8(at) === 0x2c ? [side(0), side(2)] : undefined;
}

/** webpSize reads the first chunk, which is lossy, lossless or extended (RFC 9649). */
function webpSize(file: DataView): Size | undefined {
  const chunk = text(file, 12, 4);
  if (chunk === "VP8 ") return [uint16(file, 26) & 0x3fff, uint16(file, 28) & 0x3fff];
  if (chunk === "VP8X") return [uint24(file, 24) + 1, uint24(file, 27) + 1];
  const bits = file.getUint32(21, true);
  return chunk === "VP8L" ? [(bits & 0x3fff) + 1, ((bits >> 14) & 0x3fff) + 1] : undefined;
}

function sizeIn(file: DataView): Size | undefined {
  const head = text(file, 0, 16);
  if (head.startsWith("\xff\xd8")) return jpegSize(file);
  if (head.startsWith("\x89PNG") && head.endsWith("IHDR")) return [file.getUint32(16), file.getUint32(20)];
  if (head.startsWith("GIF8")) return gifSize(file);
  return head.startsWith("RIFF") && head.startsWith("WEBP", 8) ? webpSize(file) : undefined;
}

/** pictureSize returns the size of a JPEG, PNG, GIF or WebP, or undefined if it cannot tell. The bytes decide the type, as in a browser. */
export function pictureSize(bytes: ArrayBuffer): Size | undefined {
  try {
    const size = sizeIn(new DataView(bytes));
    return size?.includes(0) ? undefined : size;
  } catch {
    return undefined; // the file ends too early
  }
}

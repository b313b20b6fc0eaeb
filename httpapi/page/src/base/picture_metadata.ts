// Removes the metadata of a PNG or WebP, which may hold a location. The pixels stay as they are, so a screenshot stays sharp.

/** The chunks that hold pixels, colours and animation. A list of what stays also drops the chunks that vendors invent. */
const pngChunks = "CgBI IHDR PLTE IDAT IEND tRNS gAMA cHRM sRGB iCCP cICP sBIT pHYs acTL fcTL fdAT".split(" ");
const webpChunks = ["VP8 ", "VP8L", "VP8X", "ALPH", "ANIM", "ANMF", "ICCP"];

type Bytes = Uint8Array<ArrayBuffer>;

const text = (bytes: Bytes, at: number, length: number): string =>
  String.fromCharCode(...bytes.subarray(at, at + length));

const viewOf = (bytes: Bytes): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

const isPNG = (bytes: Bytes): boolean => text(bytes, 0, 4) === "\x89PNG";
const isWebP = (bytes: Bytes): boolean => text(bytes, 0, 4) === "RIFF" && text(bytes, 8, 4) === "WEBP";

/** isPNGOrWebP goes by the first bytes of a file, because its name may be wrong. */
export async function isPNGOrWebP(file: Blob): Promise<boolean> {
  const head = new Uint8Array(await file.slice(0, 12).arrayBuffer());
  return isPNG(head) || isWebP(head);
}

/**
 * otherFormats matches the first bytes of the other formats of cameras, in hexadecimal digits: HEIC, AVIF, MP4 and QuickTime,
 * JPEG XL and JPEG 2000, TIFF and raw files, Matroska, AVI, ASF, and MPEG streams such as AVCHD.
 * The package photo of todo has the same pattern.
 */
const otherFormats =
  /^(00.{6}(66747970|6d6f6f76|6d646174|77696465|4a584c20|6a502020)|4949(2a|2b|55)00|4d4d00(2a|2b)|494952(4f|53)|46554a4946494c4d|1a45dfa3|52494646.{8}41564920|3026b2758e66cf11|000001ba|(.{8})?47[46]0(00|10|11|1f)[13])/;

/** isOtherRecording reports whether a file is a photo or video in a format whose metadata the page cannot remove. */
export async function isOtherRecording(file: Blob): Promise<boolean> {
  const head = new Uint8Array(await file.slice(0, 12).arrayBuffer());
  if (text(head, 0, 4) === "GIF8") return (await file.text()).includes("XMP DataXMP"); // only XMP can give a GIF a location
  return otherFormats.test([...head].map((byte) => byte.toString(16).padStart(2, "0")).join(""));
}

/** isTurned reports whether Exif data says to turn or mirror the picture: tag 274 in its first directory (TIFF 6.0). */
function isTurned(exif: Bytes): boolean {
  const tiff = viewOf(exif.subarray(text(exif, 0, 4) === "Exif" ? 6 : 0));
  const littleEndian = tiff.getUint8(0) === 0x49;
  const directory = tiff.getUint32(4, littleEndian);
  for (let i = 0; i < tiff.getUint16(directory, littleEndian); i++) {
    const entry = directory + 2 + 12 * i;
    if (tiff.getUint16(entry, littleEndian) === 274) return tiff.getUint16(entry + 8, littleEndian) > 1;
  }
  return false;
}

/** cleanPNG copies the chunks up to IEND. Each has a length, a type, its data and a checksum (PNG, section 5.3). */
function cleanPNG(file: Bytes): Blob | undefined {
  const kept = [file.subarray(0, 8)];
  for (let at = 8; ;) {
    const type = text(file, at + 4, 4);
    const chunk = file.subarray(at, at + 12 + viewOf(file).getUint32(at));
    if (type === "eXIf" && isTurned(chunk.subarray(8))) return undefined;
    if (pngChunks.includes(type)) kept.push(chunk);
    if (type === "IEND") return new Blob(kept, { type: "image/png" });
    at += chunk.length;
  }
}

/** cleanWebP copies the chunks, and corrects the headers. Each has a type, a length and padded data (RFC 9649, section 2). */
function cleanWebP(file: Bytes): Blob | undefined {
  const view = viewOf(file);
  const end = 8 + view.getUint32(4, true);
  const kept = [file.subarray(0, 12)];
  for (let at = 12; at < end;) {
    const type = text(file, at, 4);
    const length = view.getUint32(at + 4, true);
    const chunk = file.subarray(at, at + 8 + length + (length % 2));
    if (type === "EXIF" && isTurned(chunk.subarray(8))) return undefined;
    if (type === "VP8X") chunk[8] &= ~0x0c; // the flags that announce Exif and XMP
    if (webpChunks.includes(type)) kept.push(chunk);
    at += chunk.length;
  }
  view.setUint32(4, kept.reduce((sum, chunk) => sum + chunk.length, 0) - 8, true);
  return new Blob(kept, { type: "image/webp" });
}

/** withoutMetadata returns a copy of a PNG or WebP. It returns undefined if the file is damaged, or upright only with its metadata. */
export async function withoutMetadata(file: Blob): Promise<Blob | undefined> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  try {
    return isPNG(bytes) ? cleanPNG(bytes) : cleanWebP(bytes);
  } catch {
    return undefined; // a length points beyond the end
  }
}

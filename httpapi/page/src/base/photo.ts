// Shrinks photos before they are sent. The copy is upright, and has no location or other metadata.

const maxSide = 2048; // px; an iPhone refuses a canvas of a photo's full size
const qualities = [0.8, 0.6, 0.4, 0.2]; // the first one counts with which the photo is small

/** The bytes of a picture that is fetched ahead, and loads without a tap. */
export const maxSmallBytes: number = 1 << 20;

/** isPhoto reports whether a file has a format of cameras. The name of a JPEG may be wrong, so its first bytes count too. */
export async function isPhoto(file: File): Promise<boolean> {
  const head = new Uint8Array(await file.slice(0, 3).arrayBuffer());
  return (
    head.join() === "255,216,255" || /\.(hei[cf]|avif)$/i.test(file.name) || /^image\/(hei[cf]|avif)/.test(file.type)
  );
}

/** shrink returns a photo as a small JPEG. It returns null if the browser cannot decode it, or falsifies what a canvas holds. */
export async function shrink(file: File): Promise<Blob | null> {
  const photo = await createImageBitmap(file).catch(() => undefined);
  if (!photo) return null;
  const canvas = document.createElement("canvas");
  const scale = Math.min(1, maxSide / Math.max(photo.width, photo.height));
  [canvas.width, canvas.height] = [photo.width, photo.height].map((side) => Math.max(1, Math.round(side * scale)));
  try {
    const pen = canvas.getContext("2d");
    if (!pen) return null;
    pen.fillStyle = "#fefefe"; // JPEG has no transparency
    pen.fillRect(0, 0, canvas.width, canvas.height);
    // Protection against fingerprinting gives pure white, random stripes, or slight noise. Only the last does no harm.
    const known = pen.getImageData(0, 0, 1, 1).data.slice(0, 3);
    if (known.some((value) => value < 250) || known.every((value) => value === 255)) return null;
    pen.imageSmoothingQuality = "high";
    pen.drawImage(photo, 0, 0, canvas.width, canvas.height);
    let copy: Blob | null = null;
    for (const quality of qualities) {
      copy = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, "image/jpeg", quality));
      if (!copy || copy.size <= maxSmallBytes) break;
    }
    return copy;
  } finally {
    photo.close();
    canvas.width = 0; // Safari frees its memory late otherwise
  }
}

import { language } from "../base/locale.ts";

/** sizeText is "84 KiB" or "1.5 MiB". */
export const sizeText = (bytes: number): string =>
  bytes < 2 ** 20
    ? `${Math.ceil(bytes / 1024)} KiB`
    : `${(bytes / 2 ** 20).toLocaleString(language, { maximumFractionDigits: 1 })} MiB`;

/** bytesText is "200,000 bytes". */
export const bytesText = (bytes: number): string =>
  bytes.toLocaleString(language, { style: "unit", unit: "byte", unitDisplay: "long" });

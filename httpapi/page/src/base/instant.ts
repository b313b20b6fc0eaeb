// Converts a date and a time of day in a time zone to an instant, as package due does on the nodes.

const dayMs = 86_400_000;
const maxCached = 10_000; // instants; asking Intl takes about 10 µs, and sorting asks often

const clocks = new Map<string, Intl.DateTimeFormat>();
const instants = new Map<string, number>();

/** offsetAt returns by how many ms a zone is ahead of UTC at an instant. It throws if the browser lacks the zone. */
function offsetAt(zone: string, instant: number): number {
  const clock = clocks.get(zone) ?? new Intl.DateTimeFormat("en-US", { timeZone: zone, timeZoneName: "longOffset" });
  clocks.set(zone, clock);
  const [, sign, hours = 0, minutes = 0, seconds = 0] =
    /GMT(\D)(\d+):(\d+)(?::(\d+))?/.exec(clock.format(instant)) ?? [];
  return (sign === "+" ? 1000 : -1000) * (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds));
}

/** A time that occurs twice means its first occurrence, and a skipped one has the offset before the gap (RFC 5545). */
function resolve(wall: number, zone: string): number {
  const offsets = [offsetAt(zone, wall - dayMs), offsetAt(zone, wall + dayMs)];
  return wall - (offsets.find((offset) => offsetAt(zone, wall - offset) === offset) ?? offsets[0]);
}

/** instantOf returns the Unix ms of a date and a time in a zone, or NaN if the browser does not know the zone. */
export function instantOf(date: string, time: string, zone: string): number {
  const key = `${date}T${time}Z${zone}`;
  let instant = instants.get(key);
  if (instant === undefined) {
    try {
      instant = resolve(Date.parse(`${date}T${time}Z`), zone);
    } catch {
      instant = Number.NaN;
    }
    if (instants.size === maxCached) instants.clear();
    instants.set(key, instant);
  }
  return instant;
}

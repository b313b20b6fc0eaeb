// Keeps rows still while the user aims at one.

const quiet = 700; // ms without a movement over the rows
const longest = 4000; // ms that a change waits at most

let movedAt = -quiet;

for (const type of ["pointermove", "pointerdown", "touchmove", "wheel"]) {
  const note = (event: Event): void => {
    if ((event.target as Element).closest?.("li.row")) movedAt = performance.now();
  };
  addEventListener(type, note, { capture: true, passive: true });
}

/** steady waits until no finger or mouse has moved over the rows for a moment. Call it before moving rows unasked. */
export async function steady(): Promise<void> {
  const end = performance.now() + longest;
  while (performance.now() < Math.min(movedAt + quiet, end)) await new Promise((resolve) => setTimeout(resolve, 50));
}

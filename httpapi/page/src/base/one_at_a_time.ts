// Combines calls of a slow function, so that a burst of events causes few requests.

/**
 * oneAtATime returns a function that starts run, unless a run is under way. All calls during a run share the one that follows it,
 * so each gets the result of a run that began after the call.
 */
export function oneAtATime(run: () => Promise<void>): () => Promise<void> {
  let running: Promise<void> | undefined;
  let next: Promise<void> | undefined;
  const start = (): Promise<void> => {
    next = undefined;
    running = run().finally(() => (running = undefined));
    return running;
  };
  return () => {
    if (running) next ??= running.then(start, start);
    return next ?? start();
  };
}

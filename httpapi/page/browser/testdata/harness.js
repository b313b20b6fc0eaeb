// The tests run this script in each document, before the page. It counts unfinished work, and owns the page's clock.
// harness_idle_test.go and harness_clock_test.go are its callers.
(() => {
  const real = {
    setTimeout: setTimeout.bind(window),
    clearTimeout: clearTimeout.bind(window),
    now: performance.now.bind(performance),
    Date,
  };

  // Unfinished work

  const unfinished = new Set();
  let finishedCount = 0;
  let onFinish = () => {};

  /** begin counts a piece of work until the function that it returns is called. */
  function begin(kind, name = "") {
    const work = { kind, name };
    unfinished.add(work);
    return () => {
      unfinished.delete(work);
      if (kind === "request" || kind === "storage") finishedCount++;
      onFinish();
    };
  }

  /** wrap replaces a method, if this document has it. around gets a function that calls the original. */
  function wrap(owner, method, around) {
    const original = owner?.[method];
    if (!original) return;
    owner[method] = function (...args) {
      return around.call(this, () => original.apply(this, args), ...args);
    };
  }

  /** countPromises counts each call of some methods until its promise is settled. */
  function countPromises(kind, owner, methods) {
    for (const method of methods) {
      wrap(owner, method, function (call, first) {
        return call().finally(begin(kind, `${method} ${this?.url ?? first?.url ?? first ?? ""}`));
      });
    }
  }

  /** countUntil counts work until its target gets one of some events. */
  function countUntil(kind, name, target, types) {
    const finish = begin(kind, name);
    for (const type of types) target.addEventListener(type, finish, { once: true });
    return target;
  }

  // The event stream counts until it is open, because the page reads its body with a reader.
  countPromises("request", window, ["fetch"]);
  countPromises("request", Response.prototype, ["text", "json", "blob", "arrayBuffer"]);
  wrap(XMLHttpRequest.prototype, "send", function (send) {
    send();
    countUntil("request", "upload", this, ["loadend"]);
  });

  countPromises("storage", window.CacheStorage?.prototype, ["open", "match", "delete"]);
  countPromises("storage", window.Cache?.prototype, ["match", "put", "keys", "delete"]);
  wrap(IDBFactory.prototype, "open", (open, name) => countUntil("storage", name, open(), ["success", "error"]));
  wrap(IDBDatabase.prototype, "transaction", (start, name) => countUntil("storage", name, start(), ["complete", "abort"]));

  // A closed sheet leaves the history with a step back, which would cancel the loading of another address.
  wrap(History.prototype, "go", (go, steps) => {
    const index = window.navigation?.currentEntry?.index;
    if (steps < 0 && index + steps >= 0) countUntil("step back", steps, window, ["popstate"]);
    go();
  });
  History.prototype.back = function () {
    this.go(-1);
  };

  // A frame that another frame has asked for does not count, because a drag asks for frames until it ends.
  const frames = new Map();
  const requestFrame = requestAnimationFrame.bind(window);
  let isInFrame = false;
  window.requestAnimationFrame = (draw) => {
    const id = requestFrame((time) => {
      frames.get(id)?.();
      frames.delete(id);
      isInFrame = true;
      try {
        draw(time);
      } finally {
        isInFrame = false;
      }
    });
    if (!isInFrame) frames.set(id, begin("frame"));
    return id;
  };
  wrap(window, "cancelAnimationFrame", (cancel, id) => {
    frames.get(id)?.();
    frames.delete(id);
    cancel();
  });

  // The page learns of a scroll only in the next frame.
  const countNextFrame = () => window.requestAnimationFrame(() => {});
  wrap(Element.prototype, "scrollIntoView", function (scroll) {
    const before = this.getBoundingClientRect().top;
    scroll();
    if (this.getBoundingClientRect().top !== before) countNextFrame();
  });
  const scrollTop = Object.getOwnPropertyDescriptor(Element.prototype, "scrollTop");
  wrap(scrollTop, "set", (scroll) => {
    scroll();
    countNextFrame();
  });
  Object.defineProperty(Element.prototype, "scrollTop", scrollTop);

  addEventListener("pagehide", () => unfinished.clear());

  /** endAnimations lets all animations jump to their end, and reports whether there were any. */
  function endAnimations() {
    const running = document.getAnimations().filter((a) => a.playState === "running");
    const finite = running.filter((a) => a.effect.getComputedTiming().endTime < Infinity);
    for (const animation of finite) animation.finish();
    return finite.length > 0;
  }

  /** busyWith names the unfinished work. A hidden page gets no frames, and so no close event of a dialog. */
  function busyWith(withRequests) {
    const counts = ({ kind }) => (kind === "request" ? withRequests : kind !== "frame" || !document.hidden);
    const names = [...unfinished].filter(counts).map(({ kind, name }) => `${kind} ${name}`);
    if (document.readyState === "loading") names.push("document");
    if (!document.hidden && document.querySelector("dialog.drawer:not([open])")) names.push("closing sheet");
    if (names.length === 0 && endAnimations()) names.push("animation");
    return [...new Set(names)].join(", ");
  }

  /** progress changes whenever a document has loaded, or a request or a transaction has ended. */
  const progress = () => `${performance.timeOrigin} ${finishedCount}`;

  /** idle returns "" once the page is idle. After a second it returns what the page is busy with. */
  async function idle(withRequests) {
    const end = real.now() + 1000;
    for (;;) {
      const work = busyWith(withRequests);
      if (!work || real.now() > end) return work;
      await new Promise((resolve) => {
        onFinish = () => real.setTimeout(resolve); // in a new task, so that the page has begun what follows
        real.setTimeout(resolve, 16);
      });
      onFinish = () => {};
    }
  }

  // The clock of timers, of performance.now and of input events. It runs by itself unless it is stopped.

  const soon = 10; // ms; a shorter timer only yields, so it is unfinished work
  const brief = 100; // ms; a shorter timer also fires while the clock is stopped, so a broken stream opens again
  const timers = new Map();
  const stoppedBy = new Set();
  let lastId = 0;
  let ahead = 0; // ms
  let stoppedAt = 0;

  const now = () => (stoppedBy.size > 0 ? stoppedAt : real.now()) + ahead;

  function disarm(timer) {
    real.clearTimeout(timer.realId);
    timer.finish?.();
    timer.finish = undefined;
  }

  function arm(timer) {
    disarm(timer);
    const left = timer.due - now();
    if (left < soon - 1) timer.finish = begin("timer", timer.delay);
    const runs = timer.finish || timer.delay < brief || stoppedBy.size === 0;
    if (runs) timer.realId = real.setTimeout(fire, Math.ceil(left), timer);
  }

  function fire(timer) {
    disarm(timer);
    if (timer.repeats) {
      timer.due = now() + Math.max(timer.delay, soon);
      arm(timer);
    } else {
      timers.delete(timer.id);
    }
    timer.run(...timer.args);
  }

  function addTimer(repeats, run, ms, ...args) {
    const delay = Math.max(0, ms | 0);
    const timer = { id: ++lastId, repeats, run, args, delay, due: now() + delay };
    timers.set(timer.id, timer);
    arm(timer);
    return timer.id;
  }

  function removeTimer(id) {
    if (timers.has(id)) disarm(timers.get(id));
    timers.delete(id);
  }

  function armAll() {
    for (const timer of [...timers.values()].sort((a, b) => a.due - b.due)) arm(timer);
  }

  function advance(ms) {
    ahead += ms;
    armAll();
  }

  function stop(by) {
    if (stoppedBy.size === 0) stoppedAt = real.now();
    stoppedBy.add(by);
    armAll();
  }

  function resume(by) {
    if (!stoppedBy.delete(by) || stoppedBy.size > 0) return;
    advance(stoppedAt - real.now());
  }

  window.setTimeout = addTimer.bind(null, false);
  window.setInterval = addTimer.bind(null, true);
  window.clearTimeout = removeTimer;
  window.clearInterval = removeTimer;
  Performance.prototype.now = now;

  const eventTimes = new WeakMap();
  function timeOf(event) {
    if (!eventTimes.has(event)) eventTimes.set(event, now());
    return eventTimes.get(event);
  }
  Object.defineProperty(UIEvent.prototype, "timeStamp", {
    get() {
      return timeOf(this);
    },
  });
  addEventListener("pointerdown", timeOf, true);
  for (const type of ["pointerup", "pointercancel"]) addEventListener(type, () => resume("finger"), true);

  /** browserTimeOf returns the time by which the browser recognises gestures. */
  const browserTimeOf = (event) => Reflect.get(Event.prototype, "timeStamp", event);

  /** shiftDate sets how many ms Date is ahead of the machine. */
  function shiftDate(ms) {
    const shifted = () => real.Date.now() + ms;
    window.Date = new Proxy(real.Date, {
      construct: (target, args, kind) => Reflect.construct(target, args.length > 0 ? args : [shifted()], kind),
      get: (target, name) => (name === "now" ? shifted : target[name]),
    });
  }

  // Tests go to the API's long description to be away from the page. Its layout would only cost CPU.
  if (location.pathname === "/docs") {
    const style = new CSSStyleSheet();
    style.replaceSync("body { display: none }");
    document.adoptedStyleSheets = [style];
  }

  window.harness = { idle, progress, endAnimations, advance, stop, resume, browserTimeOf, shiftDate };
})();

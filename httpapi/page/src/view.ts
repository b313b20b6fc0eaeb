// Signals, elements and keyed lists: how the screens draw themselves. Nothing here knows of to-dos.

interface Reader {
  stale(): void;
  sources: Set<Set<Reader>>;
}

let reader: Reader | undefined; // what runs now: it depends on every signal that it reads
let ends: (() => void)[] | undefined; // collects the effects of the screen that is being made

export interface Signal<T> {
  (): T;
  set(value: T): void;
}

function track(readers: Set<Reader>): void {
  if (!reader) return;
  readers.add(reader);
  reader.sources.add(readers);
}

function tell(readers: Set<Reader>): void {
  for (const r of [...readers]) r.stale();
}

function forget(r: Reader): void {
  for (const readers of r.sources) readers.delete(r);
  r.sources.clear();
}

function run<T>(r: Reader | undefined, f: () => T): T {
  if (r) forget(r);
  const outer = reader;
  reader = r;
  try {
    return f();
  } finally {
    reader = outer;
  }
}

/** signal returns a value that tells its readers when it changes. */
export function signal<T>(value: T): Signal<T> {
  const readers = new Set<Reader>();
  const read = () => (track(readers), value);
  return Object.assign(read, {
    set(next: T) {
      if (Object.is(next, value)) return;
      value = next;
      tell(readers);
    },
  });
}

/** computed returns a value that is worked out from signals, when it is read and only after one of them changed. */
export function computed<T>(f: () => T): () => T {
  const readers = new Set<Reader>();
  let value: T;
  let fresh = false;
  const self: Reader = {
    sources: new Set(),
    stale() {
      if (!fresh) return;
      fresh = false;
      forget(self); // or its sources would keep it in memory after its screen has ended
      tell(readers);
    },
  };
  return () => {
    track(readers);
    if (!fresh) {
      value = run(self, f);
      fresh = true;
    }
    return value;
  };
}

const waiting = new Set<() => void>();

/** effect runs f now, and again after each change of a signal that f read. It ends with its screen. */
export function effect(f: () => void): void {
  const self: Reader = {
    sources: new Set(),
    stale() {
      if (waiting.size === 0) queueMicrotask(flush);
      waiting.add(go);
    },
  };
  const go = () => run(self, f);
  ends?.push(() => {
    waiting.delete(go);
    forget(self);
  });
  go();
}

/** flush runs the effects that wait, so that the document shows the newest values. */
export function flush(): void {
  for (const go of waiting) {
    waiting.delete(go);
    try {
      go();
    } catch (error) {
      reportError(error); // the others run all the same
    }
  }
}

/** once reads signals without depending on them. */
export function once<T>(f: () => T): T {
  return run(undefined, f);
}

/** screen makes something and returns it with a function that ends its effects. */
export function screen<T>(make: () => T): [T, () => void] {
  const outer = ends;
  const mine: (() => void)[] = [];
  ends = mine;
  try {
    return [run(undefined, make), () => mine.forEach((end) => end())];
  } finally {
    ends = outer;
  }
}

/** until waits for a condition. */
export function until(test: () => boolean): Promise<void> {
  return new Promise((resolve) => {
    const done = () => (end(), resolve());
    const [, end] = screen(() => effect(() => void (test() && queueMicrotask(done))));
  });
}

/** atEnd runs f when the screen that is being made ends. */
export function atEnd(f: () => void): void {
  ends?.push(f);
}

type Value = string | number | boolean | undefined;
type Live = Value | (() => Value);
type Handlers = { [K in keyof HTMLElementEventMap as `on${K}`]?: (event: HTMLElementEventMap[K]) => void };
type Attribute =
  | "class" | "id" | "href" | "type" | "role" | "title" | "name" | "for" | "placeholder" | "tabindex" | "rows" | "maxlength" | "autocomplete" | "enterkeyhint" | "lang" | "dir"
  | "value" | "checked" | "hidden" | "disabled" | "selected" | "open" | "draggable" | "spellcheck" | "datetime" | "target" | "rel" | "autocapitalize" | "inputmode" | "src" | "alt" | "list";
type Props = Handlers & { [K in Attribute | `aria-${string}` | `data-${string}`]?: Live };
export type Child = Node | string | number | false | undefined | (() => string | number);

const properties = new Set(["value", "checked", "hidden", "disabled", "selected"]);

/** put sets an attribute or a property. */
export function put(node: Element, name: string, value: Value): void {
  if (properties.has(name)) {
    const target = node as unknown as Record<string, Value>;
    // The value of an option is its text until it is set.
    if (target[name] !== (value ?? "") || node instanceof HTMLOptionElement) target[name] = value ?? "";
  } else if (value === undefined || value === false) node.removeAttribute(name);
  else if (node.getAttribute(name) !== String(value)) node.setAttribute(name, value === true ? "" : String(value));
}

/** h makes an element. Functions among its attributes and children are worked out again when a signal changes. */
export function h<K extends keyof HTMLElementTagNameMap>(tag: K, props?: Props, ...children: Child[]): HTMLElementTagNameMap[K] {
  const node = document.createElement(tag);
  for (const [name, value] of Object.entries(props ?? {})) {
    if (name.startsWith("on")) node.addEventListener(name.slice(2), value as EventListener);
    else if (typeof value === "function") effect(() => put(node, name, (value as () => Value)()));
    else put(node, name, value as Value);
  }
  for (const child of children) {
    if (typeof child === "function") {
      const text = document.createTextNode("");
      effect(() => void (text.data = String(child())));
      node.append(text);
    } else if (child !== false && child !== undefined) node.append(child instanceof Node ? child : String(child));
  }
  return node;
}

/** icon draws a symbol of the document's sprite. */
export function icon(name: string): SVGSVGElement {
  const svg = document.createElementNS("http://www.w3.org/2000/svg", "svg");
  const use = document.createElementNS("http://www.w3.org/2000/svg", "use");
  use.setAttribute("href", "#" + name);
  svg.setAttribute("aria-hidden", "true");
  svg.append(use);
  return svg;
}

/** Row is an element of a list. Its update is called with its first item and with each new one. */
export interface Row<T> {
  node: HTMLElement;
  update(item: T): void;
}

/** each keeps the children of a parent equal to a list. An item keeps its element, and with it focus and selection. */
export function each<T>(parent: HTMLElement, items: () => T[], key: (item: T) => string, make: (item: T) => Row<T>): void {
  const rows = new Map<string, Known<T>>();
  atEnd(() => rows.forEach((known) => known.end()));
  effect(() => {
    const list = items();
    run(undefined, () => arrange(parent, rows, list, key, make));
  });
}

interface Known<T> {
  row: Row<T>;
  end: () => void;
  item?: T;
}

function arrange<T>(parent: HTMLElement, rows: Map<string, Known<T>>, list: T[], key: (item: T) => string, make: (item: T) => Row<T>): void {
  const focused = document.activeElement;
  const place = focused && parent.contains(focused) ? [...parent.children].findIndex((child) => child.contains(focused)) : -1;
  const keep = new Set(list.map(key));
  for (const [k, { row, end }] of rows) {
    if (keep.has(k)) continue;
    end();
    row.node.remove();
    rows.delete(k);
  }
  let at = parent.firstElementChild;
  for (const item of list) {
    const k = key(item);
    let known = rows.get(k);
    if (!known) {
      const [row, end] = screen(() => make(item));
      rows.set(k, (known = { row, end }));
    }
    if (known.item !== item) known.row.update(item);
    known.item = item;
    if (known.row.node === at) at = at.nextElementSibling;
    else parent.insertBefore(known.row.node, at);
  }
  if (place < 0 || document.activeElement === focused) return;
  const next = focused?.isConnected ? focused : parent.children[Math.min(place, parent.children.length - 1)]?.querySelector("input, button, a");
  (next as HTMLElement | undefined)?.focus({ preventScroll: next !== focused });
}

const real = 500; // up to so many rows are all in the document: for the browser's own search, for printing and for screen readers

/** part returns the rows of a long list that can be seen, and pads the list so that it scrolls as if all were there. */
export function part<T>(list: HTMLElement, scroller: HTMLElement, items: () => T[], height: () => number): () => { rows: T[]; first: number; all: number } {
  const step = 8;
  const top = signal(0);
  const seen = () => Math.floor(Math.max(0, scroller.scrollTop - list.offsetTop) / height() / step) * step;
  scroller.addEventListener("scroll", () => top.set(seen()), { passive: true });
  return computed(() => {
    const all = items();
    const count = Math.ceil((scroller.clientHeight || 800) / height()) + 3 * step;
    const first = all.length <= real ? 0 : Math.max(0, Math.min(top() - step, all.length - count));
    const rows = all.length <= real ? all : all.slice(first, first + count);
    list.style.paddingTop = `${first * height()}px`;
    list.style.paddingBottom = `${(all.length - first - rows.length) * height()}px`;
    return { rows, first, all: all.length };
  });
}

// A small reactive UI library: signals, elements and keyed lists. It knows nothing about to-dos.

interface Observer {
  invalidate(): void;
  sources: Set<Set<Observer>>;
}

let activeObserver: Observer | undefined; // the running effect or computed; it depends on every signal that it reads
let cleanups: (() => void)[] | undefined; // of the current scope

export interface Signal<T> {
  (): T;
  set(value: T): void;
}

function track(observers: Set<Observer>): void {
  if (!activeObserver) return;
  observers.add(activeObserver);
  activeObserver.sources.add(observers);
}

function notify(observers: Set<Observer>): void {
  for (const observer of [...observers]) observer.invalidate();
}

function unsubscribe(observer: Observer): void {
  for (const observers of observer.sources) observers.delete(observer);
  observer.sources.clear();
}

function run<T>(observer: Observer | undefined, f: () => T): T {
  if (observer) unsubscribe(observer);
  const outer = activeObserver;
  activeObserver = observer;
  try {
    return f();
  } finally {
    activeObserver = outer;
  }
}

/** signal returns a value that notifies its observers when it changes. */
export function signal<T>(value: T): Signal<T> {
  const observers = new Set<Observer>();
  const read = () => (track(observers), value);
  return Object.assign(read, {
    set(next: T) {
      if (Object.is(next, value)) return;
      value = next;
      notify(observers);
    },
  });
}

/** computed returns a value derived from signals. It is evaluated lazily and cached until one of them changes. */
export function computed<T>(f: () => T): () => T {
  const observers = new Set<Observer>();
  let value: T;
  let fresh = false;
  const self: Observer = {
    sources: new Set(),
    invalidate() {
      if (!fresh) return;
      fresh = false;
      unsubscribe(self); // otherwise its sources keep it in memory after its scope is disposed
      notify(observers);
    },
  };
  return () => {
    track(observers);
    if (!fresh) {
      value = run(self, f);
      fresh = true;
    }
    return value;
  };
}

const pendingEffects = new Set<() => void>();

/** effect runs f now, and again after a signal that f read changes. It stops when its scope is disposed. */
export function effect(f: () => void): void {
  const self: Observer = {
    sources: new Set(),
    invalidate() {
      if (pendingEffects.size === 0) queueMicrotask(flush);
      pendingEffects.add(execute);
    },
  };
  const execute = () => run(self, f);
  cleanups?.push(() => {
    pendingEffects.delete(execute);
    unsubscribe(self);
  });
  execute();
}

/** stable is like computed, but notifies its observers only when the value differs. It is up to date after a flush. */
export function stable<T>(f: () => T): () => T {
  const value = signal<T>(undefined as T);
  effect(() => value.set(f()));
  return value;
}

/** flush runs the pending effects, which brings the DOM up to date. */
export function flush(): void {
  for (const execute of pendingEffects) {
    pendingEffects.delete(execute);
    try {
      execute();
    } catch (error) {
      reportError(error); // the other effects still run
    }
  }
}

/** untrack reads signals without depending on them. */
export function untrack<T>(f: () => T): T {
  return run(undefined, f);
}

/** scope returns the result of make and a function that disposes the effects that make created. */
export function scope<T>(make: () => T): [T, () => void] {
  const outer = cleanups;
  const own: (() => void)[] = [];
  cleanups = own;
  try {
    return [run(undefined, make), () => own.forEach((dispose) => dispose())];
  } finally {
    cleanups = outer;
  }
}

/** until resolves when a condition on signals becomes true. */
export function until(test: () => boolean): Promise<void> {
  return new Promise((resolve) => {
    const done = () => (dispose(), resolve());
    const [, dispose] = scope(() => effect(() => void (test() && queueMicrotask(done))));
  });
}

/** onCleanup runs f when the current scope is disposed. */
export function onCleanup(f: () => void): void {
  cleanups?.push(f);
}

type Value = string | number | boolean | undefined;
type Reactive = Value | (() => Value);
type Handlers = { [K in keyof HTMLElementEventMap as `on${K}`]?: (event: HTMLElementEventMap[K]) => void };
type Attribute =
  | "class" | "id" | "href" | "type" | "role" | "title" | "name" | "for" | "placeholder" | "tabindex" | "rows" | "maxlength" | "autocomplete" | "enterkeyhint" | "lang" | "dir"
  | "value" | "checked" | "hidden" | "disabled" | "selected" | "open" | "draggable" | "spellcheck" | "datetime" | "target" | "rel" | "autocapitalize" | "inputmode" | "src" | "alt" | "list";
type Props = Handlers & { [K in Attribute | `aria-${string}` | `data-${string}`]?: Reactive };
export type Child = Node | string | number | false | undefined | (() => string | number);

const properties = new Set(["value", "checked", "hidden", "disabled", "selected"]);

/** setProp sets an attribute or a property. */
export function setProp(node: Element, name: string, value: Value): void {
  if (properties.has(name)) {
    const target = node as unknown as Record<string, Value>;
    // The value of an option is its text until it is set.
    if (target[name] !== (value ?? "") || node instanceof HTMLOptionElement) target[name] = value ?? "";
  } else if (value === undefined || value === false) node.removeAttribute(name);
  else if (node.getAttribute(name) !== String(value)) node.setAttribute(name, value === true ? "" : String(value));
}

/** h creates an element. Attributes and children that are functions are evaluated again when their signals change. */
export function h<K extends keyof HTMLElementTagNameMap>(tag: K, props?: Props, ...children: Child[]): HTMLElementTagNameMap[K] {
  const node = document.createElement(tag);
  for (const [name, value] of Object.entries(props ?? {})) {
    if (name.startsWith("on")) node.addEventListener(name.slice(2), value as EventListener);
    else if (typeof value === "function") effect(() => setProp(node, name, (value as () => Value)()));
    else setProp(node, name, value as Value);
  }
  for (const child of children) {
    if (typeof child === "function") {
      const text = document.createTextNode("");
      effect(() => {
        const now = String(child());
        if (text.data !== now) text.data = now; // an equal text would cost a layout too
      });
      node.append(text);
    } else if (child !== false && child !== undefined) node.append(child instanceof Node ? child : String(child));
  }
  return node;
}

/** icon returns an icon from the SVG sprite in page.html. */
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

/** each renders a keyed list into parent. An item keeps its element, and so its focus and selection. */
export function each<T>(parent: HTMLElement, items: () => T[], key: (item: T) => string, make: (item: T) => Row<T>): void {
  const rows = new Map<string, MountedRow<T>>();
  onCleanup(() => rows.forEach((mounted) => mounted.dispose()));
  effect(() => {
    const list = items();
    run(undefined, () => reconcile(parent, rows, list, key, make));
  });
}

interface MountedRow<T> {
  row: Row<T>;
  dispose: () => void;
  item?: T;
}

function reconcile<T>(parent: HTMLElement, rows: Map<string, MountedRow<T>>, list: T[], key: (item: T) => string, make: (item: T) => Row<T>): void {
  const focused = document.activeElement;
  const focusIndex = focused && parent.contains(focused) ? [...parent.children].findIndex((child) => child.contains(focused)) : -1;
  // A clicked control passes its focus to no neighbour, which a typed space would press.
  const wasClicked = focusIndex >= 0 && focused!.matches("main :not(:focus-visible)");
  const keep = new Set(list.map(key));
  for (const [k, { row, dispose }] of rows) {
    if (keep.has(k)) continue;
    dispose();
    row.node.remove();
    rows.delete(k);
  }
  let at = parent.firstElementChild;
  for (const item of list) {
    const k = key(item);
    let mounted = rows.get(k);
    if (!mounted) {
      const [row, dispose] = scope(() => make(item));
      rows.set(k, (mounted = { row, dispose }));
    }
    if (mounted.item !== item) mounted.row.update(item);
    mounted.item = item;
    if (mounted.row.node === at) at = at.nextElementSibling;
    else parent.insertBefore(mounted.row.node, at);
  }
  if (focusIndex < 0 || document.activeElement === focused) return;
  const successor = parent.children[Math.min(focusIndex, parent.children.length - 1)];
  const neighbour = wasClicked ? null : successor?.querySelector("input, button, a");
  const next = focused?.isConnected ? focused : (neighbour ?? parent.closest('[tabindex="-1"]'));
  (next as HTMLElement | undefined)?.focus({ preventScroll: next !== focused });
}

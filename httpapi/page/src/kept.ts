// What this browser keeps in IndexedDB: changes that wait to be sent, and the lists as they were seen last.
// A browser that refuses to store anything has all of it in memory only, and "full" says so.

import { type Signal, signal } from "./view.ts";

type Store = "changes" | "picture";

/** Why nothing can be kept, or "". */
export const full = signal("");

let opened: Promise<IDBDatabase> | undefined;
let name = "todod";

/** keepFor chooses whose things these are. Nobody sees or sends what another person left in this browser. */
export const keepFor = (person: string) => void (name = person ? `todod-${person}` : "todod");

/** forgetAll deletes everything that was kept for this person. */
export async function forgetAll(): Promise<void> {
  (await opened)?.close();
  indexedDB.deleteDatabase(name);
}

function database(): Promise<IDBDatabase> {
  return (opened ??= new Promise((resolve, reject) => {
    const request = indexedDB.open(name, 1);
    request.onupgradeneeded = () => {
      request.result.createObjectStore("changes");
      request.result.createObjectStore("picture");
    };
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  }));
}

async function use<T>(store: Store, mode: IDBTransactionMode, does: (s: IDBObjectStore) => IDBRequest<T>): Promise<T | undefined> {
  try {
    const tx = (await database()).transaction(store, mode);
    const request = does(tx.objectStore(store));
    await new Promise<void>((resolve, reject) => {
      tx.oncomplete = () => resolve();
      tx.onabort = () => reject(tx.error);
    });
    if (mode === "readwrite") full.set("");
    return request.result;
  } catch (error) {
    if (mode === "readwrite") full.set(error instanceof DOMException ? error.name : String(error));
    return undefined;
  }
}

export const keep = (store: Store, key: string, value: unknown) => use(store, "readwrite", (s) => s.put(value, key));
export const forget = (store: Store, key: string) => use(store, "readwrite", (s) => s.delete(key));
export const kept = <T>(store: Store, key: string) => use<T>(store, "readonly", (s) => s.get(key));
export const allKept = async <T>(store: Store) => (await use<T[]>(store, "readonly", (s) => s.getAll())) ?? [];

/** setting returns a value that this browser remembers. If its storage is full or blocked, the value lasts until the page closes. */
export function setting(key: string): Signal<string> {
  const value = signal("");
  try {
    value.set(localStorage.getItem(key) ?? "");
  } catch { /* blocked */ }
  const set = (text: string) => {
    value.set(text);
    try {
      localStorage.setItem(key, text);
    } catch { /* full or blocked */ }
  };
  return Object.assign(() => value(), { set });
}

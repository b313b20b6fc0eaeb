// Browser storage. IndexedDB holds the queued changes ("changes") and a snapshot of the store ("picture"). localStorage holds settings.
// If IndexedDB refuses a write, the page continues from memory and sets storageError.

import { type Signal, signal } from "./view.ts";

type Store = "changes" | "picture";

/** The error of the last write, or "". */
export const storageError = signal("");

let opened: Promise<IDBDatabase> | undefined;
let name = "todod";

/** selectDatabase selects the user's database. Users who share a browser must not see or send each other's data. */
export const selectDatabase = (person: string) => void (name = person ? `todod-${person}` : "todod");

/** leave hides the user's data at once, and opens another address. */
export function leave(url: string): void {
  document.body.hidden = true;
  try {
    sessionStorage.clear();
  } catch { /* blocked */ }
  location.replace(url);
}

/** deleteDatabase deletes the user's database. That also makes the user's other tabs leave. */
export async function deleteDatabase(): Promise<void> {
  (await opened?.catch(() => undefined))?.close();
  globalThis.indexedDB?.deleteDatabase(name);
}

function database(): Promise<IDBDatabase> {
  return (opened ??= new Promise((resolve, reject) => {
    const request = indexedDB.open(name, 1);
    request.onupgradeneeded = () => {
      request.result.createObjectStore("changes");
      request.result.createObjectStore("picture");
    };
    request.onsuccess = () => {
      request.result.onversionchange = () => { // the user has signed out in another tab
        request.result.close();
        leave("/");
      };
      resolve(request.result);
    };
    request.onerror = () => reject(request.error);
  }));
}

async function transact<T>(store: Store, mode: IDBTransactionMode, operation: (s: IDBObjectStore) => IDBRequest<T>): Promise<T | undefined> {
  try {
    const tx = (await database()).transaction(store, mode);
    const request = operation(tx.objectStore(store));
    await new Promise<void>((resolve, reject) => {
      tx.oncomplete = () => resolve();
      tx.onabort = () => reject(tx.error);
    });
    if (mode === "readwrite") storageError.set("");
    return request.result;
  } catch (error) {
    if (mode === "readwrite") storageError.set(error instanceof DOMException ? error.name : String(error));
    return undefined;
  }
}

export const dbPut = (store: Store, key: string, value: unknown) => transact(store, "readwrite", (s) => s.put(value, key));
export const dbDelete = (store: Store, key: string) => transact(store, "readwrite", (s) => s.delete(key));
export const dbGet = <T>(store: Store, key: string) => transact<T>(store, "readonly", (s) => s.get(key));
export const dbGetAll = async <T>(store: Store) => (await transact<T[]>(store, "readonly", (s) => s.getAll())) ?? [];

/** setting returns a signal backed by localStorage. If that is full or blocked, the value lasts until the page closes. */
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

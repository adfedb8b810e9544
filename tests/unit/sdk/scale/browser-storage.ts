/** An in-memory version of the parts of IndexedDB that the pages use. */
import { connectDatabase } from '../../../../dashboard/app/worker/browser-store/database.ts';
import { answerStoreQuestion } from '../../../../dashboard/app/worker/browser-store/page-database.ts';
import { openStoreChannel } from '../../../../dashboard/app/worker/browser-store/store-channel.ts';

type Row = Record<string, unknown>;

type Range = { lower: string; upper: string };

const matches = (value: string, wanted: string | Range): boolean =>
  typeof wanted === 'string' ? value === wanted : value >= wanted.lower && value <= wanted.upper;

/** The data that one browser keeps between sign-ins: rows by store and key. */
export type BrowserStorage = Map<string, Map<string, Row>>;

/** An event target that fires these events once for each listener. */
const firing = (events: readonly string[], fields: object): object => ({
  ...fields,
  addEventListener: (event: string, listener: () => void) =>
    events.includes(event) && queueMicrotask(listener),
});

/** Makes `storage` the worker's database until it is disposed of. */
export function useBrowserStorage(storage: BrowserStorage): Disposable {
  const keyPaths = new Map<string, string>();
  const objectStore = (name: string): object => {
    const rows = storage.get(name) ?? new Map<string, Row>();
    storage.set(name, rows);
    const where = (isWanted: (key: string, row: Row) => boolean) => ({
      result: [...rows].flatMap(([key, row]) => (isWanted(key, row) ? [row] : [])),
    });
    return {
      get: (key: string) => ({ result: rows.get(key) }),
      put: (row: Row) => ({ result: rows.set(String(row[keyPaths.get(name)!]), structuredClone(row)) }),
      delete: (key: string) => ({ result: rows.delete(key) }),
      getAll: (range?: Range) => where((key) => range === undefined || matches(key, range)),
      getAllKeys: () => ({ result: [...rows.keys()] }),
      index: (field: string) => ({
        getAll: (wanted: string | Range) => where((_, row) => matches(String(row[field]), wanted)),
      }),
    };
  };
  const database = Object.assign(new EventTarget(), {
    objectStoreNames: { contains: (name: string) => keyPaths.has(name) },
    createObjectStore(name: string, { keyPath }: { keyPath: string }) {
      keyPaths.set(name, keyPath);
      return { createIndex() {} };
    },
    transaction: () => firing(['complete'], { objectStore, commit() {} }),
    close() {},
  });
  const globals = {
    indexedDB: { open: () => firing(['upgradeneeded', 'success'], { result: database }) },
    IDBKeyRange: { bound: (lower: string, upper: string) => ({ lower, upper }) },
  };
  Object.assign(globalThis, globals);
  const receive = openStoreChannel((question) => void answerStoreQuestion(question).then(receive));
  return {
    [Symbol.dispose]() {
      connectDatabase(undefined);
      // The page then forgets this database.
      database.dispatchEvent(new Event('versionchange'));
      for (const name of Object.keys(globals)) Reflect.deleteProperty(globalThis, name);
    },
  };
}

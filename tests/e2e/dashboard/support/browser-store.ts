import type { Page } from 'playwright-core';
import type { StoreName } from '../../../../dashboard/app/worker/browser-store/database.ts';

/** Counts the rows of one of the app's stores whose key begins with `prefix`; -1 if the store does not exist. */
export function countRows(page: Page, store: StoreName, prefix = ''): Promise<number> {
  return page.evaluate(
    ({ name, first }) =>
      new Promise<number>((resolve) => {
        const request = indexedDB.open('phr-mesh');
        request.addEventListener('success', () => {
          const database = request.result;
          if (database.objectStoreNames.contains(name)) {
            const keys = IDBKeyRange.bound(first, `${first}\uffff`);
            const asked = database.transaction(name).objectStore(name).count(keys);
            asked.addEventListener('success', () => resolve(asked.result));
          } else resolve(-1);
          database.close();
        });
      }),
    { name: store, first: prefix },
  );
}

import { expect, test } from 'vitest';
import { PageCache } from '../../../consensus/ledger/map/page-cache.ts';
import { HAS_PAGES } from '../../../consensus/ledger/map/page.ts';

const PAGE_BYTES = 4_000;
const [OF_PAGES, OF_ROWS] = [0, 1];

/** A cache whose store returns each page as a view of a larger buffer, as the page file does. */
function cacheOf(): PageCache {
  const room = new Uint8Array(16 * PAGE_BYTES);
  new DataView(room.buffer).setUint32(0, HAS_PAGES);
  const read = (number: number): Uint8Array =>
    room.subarray(number === OF_PAGES ? 0 : PAGE_BYTES).subarray(0, PAGE_BYTES);
  return new PageCache({ read, add: () => 0 });
}

test('a long-lived page is copied out of its shared buffer, and a page that is read once is not', () => {
  const cache = cacheOf();
  const heldBy = (number: number): number => cache.page(number, 0).bytes.buffer.byteLength;
  expect([heldBy(OF_PAGES), heldBy(OF_ROWS)]).toEqual([PAGE_BYTES, 16 * PAGE_BYTES]);
  // Keep reading the page while a whole generation of other pages passes through the cache.
  for (let number = 2; number < 4_000; number += 1) for (const one of [number, OF_ROWS]) cache.page(one, 0);
  expect(heldBy(OF_ROWS)).toBe(PAGE_BYTES);
});

import { expect, test } from 'vitest';
import { linkOf, toHex, uint32 } from '#crypto';
import type { PrivateRow } from '#storage';
import { LocalInventory } from '../../../../node/replication/local-inventory.ts';

/** A disk with `count` records, and rows that survive a restart. */
function diskOf(count: number) {
  const headers = Array.from({ length: count + 10 }, (_, i) => linkOf('raw', uint32(i)));
  const rows = new Map<string, Uint8Array | null>();
  const disk = { count, lost: new Set<number>(), looks: 0, writes: 0 };
  const start = async (): Promise<LocalInventory> => {
    const own = new LocalInventory({
      rows: {
        get: (room, key) => rows.get(room + toHex(key)) ?? undefined,
        write: (written: Iterable<PrivateRow>) => {
          disk.writes += 1;
          for (const [room, key, value] of written) rows.set(room + toHex(key), value);
        },
      },
      numbering: {
        get count() {
          return disk.count;
        },
        advance: () => false,
        record: (number) => ({ patient: new Uint8Array(32), header: headers[number]! }),
        numberOf: () => undefined,
      },
      has: () => Promise.resolve(true),
      blocksOf: (header) => {
        disk.looks += 1;
        return Promise.resolve(disk.lost.has(headers.indexOf(header)) ? undefined : [header]);
      },
    });
    await own.recall();
    return own;
  };
  return Object.assign(disk, { start });
}

const never = (): boolean => false;

test('after a crash, a node first reports its saved inventory plus its new records, and then rechecks every record', async () => {
  const disk = diskOf(1_000);
  const first = await disk.start();
  await first.examine(never);
  first.keep(false);
  disk.count += 10;
  const own = await disk.start();
  disk.lost.add(500);
  disk.looks = 0;
  expect(await own.examine(() => disk.looks >= 20)).toBe(true);
  expect([own.through, own.held.has(500), own.held.has(1_009)]).toEqual([1_010, true, true]);
  expect(await own.examine(never)).toBe(false);
  expect([disk.looks, own.held.has(500)]).toEqual([1_010, false]);
});

test('a node that stops in the middle of a recheck starts the recheck again', async () => {
  const disk = diskOf(100);
  const first = await disk.start();
  await first.examine(never);
  first.keep(true);
  const second = await disk.start();
  expect(await second.examine(() => true)).toBe(false);
  second.markSuspect();
  second.keep(true);
  expect(await (await disk.start()).examine(() => true)).toBe(true);
});

test('the saved inventory of an emptied disk is discarded, and an unchanged inventory is not written again', async () => {
  const disk = diskOf(100);
  const first = await disk.start();
  await first.examine(never);
  for (let i = 0; i < 3; i += 1) first.keep(false);
  expect(disk.writes).toBe(1);
  disk.lost = new Set(Array(100).keys());
  expect((await disk.start()).through).toBe(0);
});

test('a recheck reaches the last record although further losses keep being reported', async () => {
  const disk = diskOf(100);
  const own = await disk.start();
  await own.examine(never);
  disk.lost.add(99);
  for (let i = 0; i < 10; i += 1) {
    if (i === 9) disk.lost.add(0);
    own.markSuspect();
    disk.looks = 0;
    await own.examine(() => disk.looks >= 10);
  }
  expect(own.held.has(99)).toBe(false);
  expect([await own.examine(never), own.held.has(0)]).toEqual([false, false]);
});

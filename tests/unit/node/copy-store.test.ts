import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { DAY_MS } from '#base';
import { utf8 } from '#crypto';
import { openLedgerStore } from '#storage';
import { findProblems } from '../../../node/monitoring/problems.ts';
import { SECURE_DELETE_PENDING } from '../../../node/retention/block-retention.ts';
import { COPY_OVERHEAD_BYTES, CopyStore } from '../../../node/services/copy-store.ts';
import { filesBelow } from '../../support/file-damage.ts';
import { FakeServices } from '../dashboard/fake-services.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

const [office, practice, alice, bob] = [1, 2, 3, 4].map((byte) => new Uint8Array(32).fill(byte));
const copyOf = (sender, timeMs, text = 'x'.repeat(99)) => ({
  sender,
  height: 1,
  timeMs,
  keyNumber: 1,
  box: Uint8Array.of(timeMs),
  blocks: [utf8(text)],
});
const full = expect.objectContaining({ code: 'quota-reached' });

function openRows(directory = scratchDirectory()) {
  const rows = openLedgerStore(directory);
  onTestFinished(() => rows.close());
  return rows;
}

it('pages an archive’s own copies, oldest first, and keeps a repeated one once', () => {
  const store = new CopyStore(openRows());
  for (const timeMs of [3, 1, 2, 1]) store.add(office, copyOf(alice, timeMs));
  store.add(practice, copyOf(bob, 4));
  const page = store.page(office, undefined);
  expect(page).toMatchObject([1, 2, 3].map((timeMs) => copyOf(alice, timeMs)));
  expect(store.page(office, page[0].id)).toEqual(page.slice(1));
  store.delete(practice, [page[1].id]);
  store.delete(office, [page[0].id, page[0].id]);
  expect(store.status).toEqual({ archiveCopies: { count: 3, bytes: 300, sinceMs: 2 } });
});

it('limits each sender and each archive, also after a restart, until copies are deleted', () => {
  const rows = openRows();
  const quota = {
    archiveBytes: 3 * (100 + COPY_OVERHEAD_BYTES),
    senderBytes: 2 * (100 + COPY_OVERHEAD_BYTES),
  };
  for (const timeMs of [1, 2]) new CopyStore(rows, quota).add(office, copyOf(alice, timeMs));
  const store = new CopyStore(rows, quota);
  expect(() => store.add(office, copyOf(alice, 3))).toThrow(full);
  store.add(office, copyOf(bob, 4));
  expect(() => store.add(office, copyOf(bob, 5))).toThrow(full);
  store.add(practice, copyOf(bob, 6));
  store.delete(office, [store.page(office, undefined)[0].id]);
  expect(() => store.add(office, copyOf(alice, 7))).not.toThrow();
});

it('bounds the number of tiny copies', () => {
  const store = new CopyStore(openRows(), { archiveBytes: 3_000, senderBytes: 3_000 });
  for (const timeMs of [1, 2]) store.add(office, copyOf(alice, timeMs, ''));
  expect(() => store.add(office, copyOf(alice, 3, ''))).toThrow(full);
});

it('asks for a scrub after a deletion, which leaves no byte of the copy on the disk', () => {
  const directory = scratchDirectory();
  const rows = openRows(directory);
  const store = new CopyStore(rows);
  const isOnDisk = () =>
    filesBelow(directory).some((file) => readFileSync(join(directory, file)).includes('ciphertext'));
  store.add(office, copyOf(alice, 1, 'ciphertext'));
  expect(isOnDisk()).toBe(true);
  store.delete(office, [store.page(office, undefined)[0].id]);
  expect(rows.get(SECURE_DELETE_PENDING[0], SECURE_DELETE_PENDING[1])).toBeDefined();
  for (let attempt = 0; attempt < 10 && !rows.scrub(); attempt += 1);
  expect([isOnDisk(), store.status]).toEqual([false, {}]);
});

it.each([
  [2 * DAY_MS, 1, []],
  [3 * DAY_MS, 1, [expect.stringContaining('The oldest has waited for 3 days')]],
  [0, 2 ** 31, [expect.stringContaining('They fill 2.0 GiB')]],
])('warns of copies that have waited %i ms and fill %i bytes', (waitedMs, bytes, texts) => {
  const status = new FakeServices().status();
  const archiveCopies = { count: 1, bytes, sinceMs: status.timeMs - waitedMs };
  const problems = findProblems({ ...status, archiveCopies }).filter(({ part }) => part === 'archive');
  expect(problems.map(({ text }) => text)).toEqual(texts);
});

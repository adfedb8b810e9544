import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { SubmissionLog } from '#storage';
import { fc } from '../../seeded.ts';
import { scratchDirectory } from './scratch-directory.ts';

const fresh = (): string => join(scratchDirectory(), 'submissions.log');
const wire = (n: number, length = 20): Uint8Array => new Uint8Array(length).fill(n);

function found(file: string): Uint8Array[] {
  const log = new SubmissionLog(file);
  log.close();
  return log.takeFound();
}

test('a log truncated at any point returns the complete entries before the cut, and accepts new entries after them', () => {
  const file = fresh();
  const log = new SubmissionLog(file);
  for (const n of [1, 2]) log.add(wire(n));
  log.close();
  const bytes = readFileSync(file);
  for (let length = 0; length <= bytes.length; length++) {
    writeFileSync(file, bytes.subarray(0, length));
    const again = new SubmissionLog(file);
    again.add(wire(3));
    again.close();
    expect(found(file)).toEqual([...[wire(1), wire(2)].slice(0, Math.floor(length / 24)), wire(3)]);
  }
});

test('keeps an entry that was withdrawn and submitted again', () => {
  const file = fresh();
  const log = new SubmissionLog(file);
  log.add(wire(1));
  log.withdraw(wire(1));
  expect(found(file)).toEqual([]);
  log.add(wire(1));
  expect(found(file)).toEqual([wire(1)]);
  log.close();
});

test('does not grow over time, and loses nothing if it cannot be rewritten', () => {
  const file = fresh();
  const log = new SubmissionLog(file);
  for (let n = 0; n < 2_000; n++) {
    log.add(wire(n, 1_000));
    if (log.isLong) log.replace([wire(n, 1_000)]);
  }
  expect(statSync(file).size).toBeLessThan(300_000);
  log.replace([wire(1)]);
  mkdirSync(`${file}.new`);
  log.replace([]);
  log.add(wire(2));
  expect(found(file)).toEqual([wire(1), wire(2)]);
  log.close();
});

test('opens a file with arbitrary contents, and returns no more data than the file contains', async () => {
  const file = fresh();
  const bytes = fc.array(fc.oneof(fc.constantFrom(0, 0, 0, 1, 3, 0x80), fc.nat(255)), { maxLength: 60 });
  await fc.assert(
    fc.property(bytes, (some) => {
      writeFileSync(file, Uint8Array.from(some));
      expect(found(file).reduce((sum, { length }) => sum + 4 + length, 0)).toBeLessThanOrEqual(some.length);
    }),
  );
});

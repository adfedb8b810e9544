import { afterEach, expect, it, vi } from 'vitest';
import { InlineSyncBudget } from '../../../storage/files/inline-sync.ts';

afterEach(() => void vi.restoreAllMocks());

/** How many of 1,000 syncs the process waits for, on a disk that takes so long. */
function waitedFor(syncMs: (count: number) => number): number {
  let nowMs = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  const wait = new InlineSyncBudget();
  return Array.from({ length: 1_000 }, (_, i) => wait.tryInline(() => (nowMs += syncMs(i)))).filter(Boolean)
    .length;
}

it('waits for a quick disk, also when it is slow now and then', () => {
  expect(waitedFor(() => 0.3)).toBe(1_000);
  expect(waitedFor((count) => (count % 100 === 99 ? 15 : 0.3))).toBe(1_000);
});

it.each([2, 10, 200])('waits a millisecond a sync on average for a disk that takes %i', (ms) => {
  expect(waitedFor(() => ms)).toBe(1_000 / ms);
});

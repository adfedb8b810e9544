import { afterEach, expect, it, vi } from 'vitest';
import { InlineSyncBudget } from '../../../storage/files/inline-sync.ts';

afterEach(() => void vi.restoreAllMocks());

/** Returns how many of 1,000 fsyncs block the process, on a disk with the given fsync times. */
function waitedFor(syncMs: (count: number) => number): number {
  let nowMs = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  const wait = new InlineSyncBudget();
  return Array.from({ length: 1_000 }, (_, i) => wait.tryInline(() => (nowMs += syncMs(i)))).filter(Boolean)
    .length;
}

it('syncs inline on a fast disk, even if the disk is occasionally slow', () => {
  expect(waitedFor(() => 0.3)).toBe(1_000);
  expect(waitedFor((count) => (count % 100 === 99 ? 15 : 0.3))).toBe(1_000);
});

it.each([2, 10, 200])(
  'blocks the event loop for one millisecond per fsync on average if the disk takes %i ms',
  (ms) => {
    expect(waitedFor(() => ms)).toBe(1_000 / ms);
  },
);

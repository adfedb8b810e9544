import { expect, test } from 'vitest';
import { toHex } from '#crypto';
import {
  BatchLinger,
  LINGER_BACKOFF_BLOCKS,
  LINGER_MS_MAX,
  REPEAT_SENDERS_MIN,
  WASTED_LINGERS_MAX,
} from '../../../../node/mempool/batch-linger.ts';

const senders = (count: number, from = 0) =>
  Array.from({ length: count }, (_, i) => ({ sender: Uint8Array.of((from + i) >> 8, from + i) }));

function proposer() {
  const node = { waiting: senders(0), works: 0, timers: new Set<{ run: () => void; ms: number }>() };
  const linger = new BatchLinger({
    clock: {
      now: () => 0,
      setTimeout: (run, ms) => {
        const timer = { run, ms };
        node.timers.add(timer);
        return () => void node.timers.delete(timer);
      },
    },
    hasSender: (name) => node.waiting.some(({ sender }) => toHex(sender) === name),
    notifyWork: () => void (node.works += 1),
  });
  /** Commits each block, and returns for each whether the next block is delayed. */
  const waitsAfter = (...blocks: ReturnType<typeof senders>[]): boolean[] =>
    blocks.map((block) => {
      linger.committed(block);
      return linger.isOn();
    });
  return { node, linger, waitsAfter };
}

test('the proposer delays a block until 90% of the senders who appear in alternate blocks have submitted again', () => {
  const { node, linger, waitsAfter } = proposer();
  expect(waitsAfter(senders(20), senders(20, 20), senders(20))).toEqual([false, false, true]);
  node.waiting = [...senders(17), ...senders(20, 20)];
  expect(linger.isOn()).toBe(true);
  node.waiting = senders(18);
  expect(linger.isOn()).toBe(false);
});

test('the proposer stops delaying a block at the time limit, and no timer outlives a commit or a stop', () => {
  const { node, linger, waitsAfter } = proposer();
  waitsAfter(senders(20), senders(20), senders(20));
  expect([...node.timers].map(({ ms }) => ms)).toEqual([LINGER_MS_MAX]);
  for (const timer of node.timers) if (node.timers.delete(timer)) timer.run();
  expect([linger.isOn(), node.works]).toEqual([false, 1]);
  expect(waitsAfter(senders(20))).toEqual([true]);
  linger.stop();
  expect([linger.isOn(), node.timers.size]).toEqual([false, 0]);
});

test('the proposer does not delay a block for many one-time senders or for only a few frequent ones', () => {
  const crowds = Array.from({ length: 6 }, (_, i) => senders(100, 100 * i));
  expect(proposer().waitsAfter(...crowds)).not.toContain(true);
  const few = [...senders(REPEAT_SENDERS_MIN - 1), ...senders(REPEAT_SENDERS_MIN - 1)];
  expect(proposer().waitsAfter(few, few, few)).not.toContain(true);
});

test('the proposer rarely waits for senders who are always late, but waits for them again once they are on time', () => {
  const { waitsAfter } = proposer();
  const turns = Array.from({ length: 2 + WASTED_LINGERS_MAX + 3 * (LINGER_BACKOFF_BLOCKS + 1) }, (_, i) =>
    senders(20, 20 * (i % 2)),
  );
  expect(waitsAfter(...turns).filter(Boolean)).toHaveLength(WASTED_LINGERS_MAX + 3);
  const last = turns.at(-1)!;
  expect(waitsAfter(last, last, last)).toEqual([true, true, true]);
});

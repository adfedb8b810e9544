import { CatchUp, SYNC_RETRY_MS, SYNC_REQUEST_TIMEOUT_MS, SYNC_BAN_MS } from '#consensus/pbft';
import { expect, test } from 'vitest';

const FOUR = [0, 1, 2, 3];

test('a single peer that claims a greater height makes a node request blocks, but not stop voting', () => {
  const catchUp = new CatchUp(0, FOUR);
  catchUp.claim(2, 1_000);
  expect(catchUp.isBehind()).toBe(false);
  expect(catchUp.next(0)).toEqual({ validator: 2, from: 1 });
});

test('a node stops voting while f+1 peers report a greater height', () => {
  const catchUp = new CatchUp(0, FOUR);
  catchUp.claim(1, 2);
  catchUp.claim(2, 2);
  expect(catchUp.isBehind()).toBe(true);
  catchUp.reached(1, 10);
  expect(catchUp.isBehind()).toBe(false);
});

test('only one request is in flight, and a timeout or a bad answer moves it to the next peer', () => {
  const catchUp = new CatchUp(0, FOUR);
  catchUp.claim(1, 5);
  catchUp.claim(3, 5);
  expect(catchUp.next(0)).toEqual({ validator: 1, from: 1 });
  expect(catchUp.next(1)).toBeUndefined();
  expect(catchUp.next(SYNC_REQUEST_TIMEOUT_MS)).toEqual({ validator: 3, from: 1 });
  catchUp.failed(3, SYNC_REQUEST_TIMEOUT_MS);
  expect(catchUp.next(SYNC_REQUEST_TIMEOUT_MS + 1)).toEqual({ validator: 1, from: 1 });
});

test('a slow peer that sends few blocks is not asked more often than the other peers', () => {
  const catchUp = new CatchUp(0, FOUR);
  const slow = 2;
  let nowMs = 0;
  let head = 0;
  for (const peer of [1, 2, 3]) catchUp.claim(peer, 1_000_000);
  while (head < 64 * 20) {
    const { validator } = catchUp.next(nowMs)!;
    // The slow peer answers just before the timeout, so it never counts as failed.
    nowMs += validator === slow ? SYNC_REQUEST_TIMEOUT_MS - 1 : 100;
    head += validator === slow ? 1 : 64;
    catchUp.reached(head, nowMs);
  }
  expect(nowMs).toBeLessThan(11 * SYNC_REQUEST_TIMEOUT_MS);
});

test('a peer that failed is skipped for a while, unless nobody else is ahead', () => {
  const catchUp = new CatchUp(0, FOUR);
  for (const peer of [1, 2, 3]) catchUp.claim(peer, 1_000);
  expect(catchUp.next(0)?.validator).toBe(1);
  catchUp.failed(1, 0);
  const asked = Array.from({ length: 4 }, (_, i) => {
    const request = catchUp.next(i);
    catchUp.reached(i + 1, i);
    return request?.validator;
  });
  expect(asked).toEqual([2, 3, 2, 3]);
  catchUp.claim(2, 0);
  catchUp.claim(3, 0);
  expect(catchUp.next(10)?.validator).toBe(1);
  for (const peer of [2, 3]) catchUp.claim(peer, 1_000);
  catchUp.reached(5, SYNC_BAN_MS);
  expect(catchUp.next(SYNC_BAN_MS)?.validator).toBe(2);
  catchUp.reached(6, SYNC_BAN_MS + 1);
  expect(catchUp.next(SYNC_BAN_MS + 1)?.validator).toBe(3);
  catchUp.reached(7, SYNC_BAN_MS + 2);
  expect(catchUp.next(SYNC_BAN_MS + 2)?.validator).toBe(1);
});

test('a clock that was set back does not keep a node waiting for a peer that is gone', () => {
  const catchUp = new CatchUp(0, FOUR);
  const hourMs = 3_600_000;
  catchUp.reached(1, hourMs);
  catchUp.claim(1, 5);
  catchUp.claim(2, 2);
  expect(catchUp.next(hourMs)?.validator).toBe(1);
  expect(catchUp.next(0)).toEqual({ validator: 2, from: 2 });
});

test('a node that is one block behind waits briefly before requesting the missing block', () => {
  const catchUp = new CatchUp(0, FOUR);
  catchUp.reached(7, 100);
  catchUp.claim(1, 8);
  expect(catchUp.next(101)).toBeUndefined();
  expect(catchUp.next(100 + SYNC_RETRY_MS)).toEqual({ validator: 1, from: 8 });
});

test('peers that are not current voters cannot make a node abstain, but can be asked for blocks', () => {
  const catchUp = new CatchUp(0, FOUR);
  catchUp.claim(4, 9);
  catchUp.claim(5, 9);
  expect(catchUp.isBehind()).toBe(false);
  expect(catchUp.next(0)).toEqual({ validator: 4, from: 1 });
  catchUp.setVoters([0, 3, 4, 5]);
  expect(catchUp.isBehind()).toBe(true);
  catchUp.setVoters(FOUR);
  expect(catchUp.isBehind()).toBe(false);
});

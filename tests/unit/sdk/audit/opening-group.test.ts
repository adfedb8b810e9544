import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { sleep } from '#base';
import { OpeningGroup } from '../../../../client/sdk/records/audit/opening-group.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it.each([
  ['until its headers arrive', () => sleep(120), 130],
  ['until it fails', () => sleep(120).then(() => Promise.reject(new Error('unreachable'))), 130],
  ['only briefly if it hangs', () => Promise.withResolvers().promise, 260],
])('an audit line waits for another opening of its screen %s', async (_, headers, sentByMs) => {
  const [group, send] = [new OpeningGroup(), vi.fn<() => void>()];
  group.add(headers());
  void group.gathered().then(send);
  await vi.advanceTimersByTimeAsync(110);
  expect(send).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(sentByMs - 110);
  expect(send).toHaveBeenCalledOnce();
});

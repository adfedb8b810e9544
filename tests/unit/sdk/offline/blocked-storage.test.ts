import { afterEach, expect, it, vi } from 'vitest';
import { indexedDbRequests } from '#client/sdk';

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

it('fails the requests to a blocked store instead of waiting forever, until it answers again', async () => {
  vi.useFakeTimers();
  const waiting: EventTarget[] = [];
  const transaction = (store) => {
    const one = Object.assign(new EventTarget(), { objectStore: () => ({}), commit() {} });
    if (store === 'blocked' && waiting.length === 0) waiting.push(one);
    else queueMicrotask(() => one.dispatchEvent(new Event('complete')));
    return one;
  };
  vi.stubGlobal('indexedDB', {
    open() {
      const result = Object.assign(new EventTarget(), { transaction });
      const opening = Object.assign(new EventTarget(), { result });
      queueMicrotask(() => opening.dispatchEvent(new Event('success')));
      return opening;
    },
  });
  const request = indexedDbRequests('test', 1, () => undefined);
  const read = (store) =>
    request(store, 'readonly', () => ({ result: 'row' })).catch(({ message }) => message);

  const first = read('blocked');
  await vi.advanceTimersByTimeAsync(15_000);
  expect([await first, await read('blocked'), await read('other')]).toEqual([
    'storage does not answer',
    'storage does not answer',
    'row',
  ]);
  waiting[0].dispatchEvent(new Event('complete'));
  await vi.advanceTimersByTimeAsync(0);
  expect([await read('blocked'), vi.getTimerCount()]).toEqual(['row', 0]);
});

import { afterEach, expect, it, vi } from 'vitest';
import { indexedDbRequests } from '#client/sdk';

const GET = [{ kind: 'get', key: 'a' }] as const;
const objectStore = () => ({ get: () => ({ result: 'row' }) });

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

it('fails the requests to a blocked store instead of waiting forever, until it answers again', async () => {
  vi.useFakeTimers();
  const waiting: EventTarget[] = [];
  const transaction = (store) => {
    const one = Object.assign(new EventTarget(), { objectStore, commit() {} });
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
  const read = (store) => request(store, GET).catch(({ message }) => message);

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

it.each([
  ['InvalidStateError', 1, 'row', 2],
  ['UnknownError', 1, 'row', 2],
  ['UnknownError', Infinity, 'UnknownError', 2],
  ['QuotaExceededError', 1, 'QuotaExceededError', 1],
])(
  'after %s on %d connections, answers “%s” from connection %d',
  async (name, broken, answer, connections) => {
    let opened = 0;
    const firing = (event, fields) => {
      const target = Object.assign(new EventTarget(), fields);
      queueMicrotask(() => target.dispatchEvent(new Event(event)));
      return target;
    };
    vi.stubGlobal('indexedDB', {
      open() {
        const error = ++opened <= broken ? new DOMException('', name) : null;
        const transaction = () => {
          if (error?.name === 'InvalidStateError') throw error;
          return firing(error ? 'abort' : 'complete', { objectStore, commit() {}, error });
        };
        return firing('success', { result: Object.assign(new EventTarget(), { transaction, close() {} }) });
      },
    });
    const request = indexedDbRequests('test', 1, () => undefined);
    const read = () => request('rows', GET).catch((error) => error.name);
    expect([await Promise.all([read(), read()]), opened]).toEqual([[answer, answer], connections]);
  },
);

import { getEventListeners } from 'node:events';
import { afterEach, describe, expect, it, vi } from 'vitest';
import {
  BoundedMap,
  BoundedSet,
  CodedError,
  KeyedQueue,
  localDateTime,
  parseJsonFile,
  SerialQueue,
  sleep,
} from '#base';

describe('BoundedMap and BoundedSet', () => {
  it('evicts the oldest entry, even if it was read or replaced after insertion', () => {
    const map = new BoundedMap<string, number>(2).set('a', 1).set('b', 2).set('a', 3);
    expect([map.get('a'), map.size]).toEqual([3, 2]);
    expect([...map.set('c', 4).keys()]).toEqual(['b', 'c']);
    expect([...new BoundedSet(2).add('a').add('b').add('a').add('c')]).toEqual(['b', 'c']);
  });

  it('stays bounded when the oldest key is undefined', () => {
    expect([...new BoundedSet(1).add(undefined).add(0)]).toEqual([0]);
  });
});

describe('SerialQueue', () => {
  it('starts a task only after the previous one has settled, even if it failed', async () => {
    const [queue, first] = [new SerialQueue(), Promise.withResolvers<void>()];
    const started: number[] = [];
    const failed = queue.run(() => (started.push(1), first.promise));
    void queue.run(() => started.push(2));
    expect(started).toEqual([]);
    await sleep(0);
    expect(started).toEqual([1]);
    first.reject(new Error('first'));
    await expect(failed).rejects.toThrow('first');
    await queue.drained();
    expect(started).toEqual([1, 2]);
  });
});

describe('KeyedQueue', () => {
  it('serialises only tasks with the same key, and continues after a failure', async () => {
    const [queue, first] = [new KeyedQueue(), Promise.withResolvers<void>()];
    const ended: string[] = [];
    const failed = queue.run('a', () => first.promise);
    void queue.run('a', async () => ended.push('a'));
    await queue.run('b', async () => ended.push('b'));
    expect(ended).toEqual(['b']);
    first.reject(new Error('first'));
    await expect(failed).rejects.toThrow('first');
    await queue.drained();
    expect(ended).toEqual(['b', 'a']);
  });
});

describe('sleep', () => {
  afterEach(() => void vi.useRealTimers());

  it('waits for the full duration and then removes its abort listener', async () => {
    vi.useFakeTimers();
    const [{ signal }, woken] = [new AbortController(), vi.fn()];
    void sleep(100, signal).then(woken);
    await vi.advanceTimersByTimeAsync(99);
    expect(woken).not.toHaveBeenCalled();
    await vi.advanceTimersByTimeAsync(1);
    expect(woken).toHaveBeenCalled();
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });

  it('rejects when aborted before or during the wait, and leaves no timer', async () => {
    vi.useFakeTimers();
    const controller = new AbortController();
    const waiting = sleep(100, controller.signal);
    controller.abort(new Error('stopped'));
    await expect(waiting).rejects.toThrow('stopped');
    await expect(sleep(100, controller.signal)).rejects.toThrow('stopped');
    expect(vi.getTimerCount()).toBe(0);
  });
});

describe('localDateTime', () => {
  afterEach(() => void vi.unstubAllEnvs());

  it.each([
    ['Europe/Berlin', '2026-12-31T23:59:59Z', '2027-01-01T00:59'],
    ['Europe/Berlin', '9999-12-31T23:59:59Z', '9999-12-31T23:59'],
    ['America/New_York', '0001-01-01T00:00:00Z', '0001-01-01T00:00'],
  ])('stays within the years 1 to 9999: %s, %s', (zone, written, local) => {
    vi.stubEnv('TZ', zone);
    expect(localDateTime(written)).toBe(local);
  });
});

describe('parseJsonFile', () => {
  it('names no position in an engine whose messages it cannot read', () => {
    const parse = vi.spyOn(JSON, 'parse').mockImplementation(() => {
      throw new SyntaxError('JSON Parse error: Unexpected EOF');
    });
    try {
      expect(() => parseJsonFile('{"a": ')).toThrow(/^not JSON$/);
    } finally {
      parse.mockRestore();
    }
  });
});

describe('CodedError', () => {
  it('has facts and a cause only if they are given', () => {
    const bare = new CodedError('full', { cause: undefined });
    expect([bare.message, 'facts' in bare, 'cause' in bare]).toEqual(['full', false, false]);
    const init = { message: 'The disk is full.', facts: { bytes: 0 }, cause: bare };
    expect(new CodedError('full', init)).toMatchObject({ code: 'full', ...init });
  });
});

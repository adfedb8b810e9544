import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import {
  ProvenView,
  ProvenViews,
  VIEW_AGE_MS_MAX,
  type Answer,
} from '../../../../client/sdk/network/ledger/proven-view.ts';

describe('a proven view', () => {
  let ledger: Record<string, number | undefined>;
  let asked: string[];
  let views: ProvenViews;
  let view: ProvenView;
  beforeEach(() => {
    vi.useFakeTimers({ toFake: ['performance'] });
    [ledger, asked, views, view] = [{ a: 1, b: 1 }, [], new ProvenViews(), new ProvenView()];
  });
  afterEach(() => void vi.useRealTimers());

  async function prove(names: readonly string[], arrival?: Promise<void>): Promise<Answer> {
    asked.push(names.join(''));
    const values = new Map(
      names.map((name) => [name, ledger[name] ? Uint8Array.of(ledger[name]) : undefined]),
    );
    await arrival;
    views.compare(values);
    return { height: 1, header: null, values };
  }
  async function read(names: string, arrival?: Promise<void>, through = view) {
    const { values } = await views.read(through, names.split(''), (missing) => prove(missing, arrival));
    return [...values.values()].map((value) => value?.[0]);
  }

  it('proves each entry once, even for concurrent reads, until it expires', async () => {
    await Promise.all([read('a'), read('ab')]);
    expect(await read('abc')).toEqual([1, 1, undefined]);
    vi.advanceTimersByTime(VIEW_AGE_MS_MAX + 1);
    await read('ab');
    expect(asked).toEqual(['a', 'b', 'c', 'ab']);
  });

  it.each([
    ['a', 2],
    ['a', undefined],
    ['c', 1],
  ])('is emptied when another proof shows that %s is %s', async (name, value) => {
    await read('abc');
    Object.assign(ledger, { b: 2, [name]: value });
    expect(await read('b')).toEqual([1]);
    await prove([name]);
    expect(await read('b')).toEqual([2]);
  });

  it.each([
    ['a newer proof', () => prove(['a'])],
    ['the client’s own commit', async () => views.invalidate()],
  ])('discards an answer that %s has overtaken', async (_, overtake) => {
    const arrival = Promise.withResolvers<void>();
    const slow = read('a', arrival.promise);
    ledger['a'] = 2;
    await overtake();
    arrival.resolve();
    expect([await slow, await read('a')]).toEqual([[2], [2]]);
  });

  it('still answers a read when the call that was proving its entries aborts', async () => {
    const [aborted, other] = await Promise.allSettled([
      read('a', Promise.reject(new Error('aborted'))),
      read('a'),
    ]);
    expect([aborted.status, other]).toEqual(['rejected', { status: 'fulfilled', value: [1] }]);
  });

  it('survives a write only if it belongs to a write for another patient', async () => {
    const all = [view, new ProvenView(Uint8Array.of(1)), new ProvenView(Uint8Array.of(2))];
    for (const one of all) await read('a', undefined, one);
    views.invalidate(Uint8Array.of(1));
    expect(all.map(({ size }) => size)).toEqual([0, 0, 1]);
  });

  it('keeps nothing from before a restart of the network', async () => {
    await read('a');
    [views, ledger] = [new ProvenViews(), {}];
    expect(await read('a')).toEqual([undefined]);
  });
});

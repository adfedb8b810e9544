import { beforeEach, describe, expect, test } from 'vitest';
import { toHex } from '#crypto';
import { STATE } from '#consensus/ledger';
import { ServiceError } from '#node/services';
import type { ReleaseRequest } from '#node/api';
import {
  collectConversions,
  collectReleases,
  type ConversionCollectorInit,
} from '../../../../node/services/conversion-collector.ts';
import { INSTITUTIONS, node, person } from '../../ledger/consortium.ts';
import { ProxyFixture } from './proxy-fixture.ts';

describe('a node that collects conversions', () => {
  let world: ProxyFixture;
  let access: Uint8Array;
  const asked: string[] = [];
  const timers: (() => void)[] = [];
  /** Proxies that never answer. */
  const silent = new Set<string>();

  beforeEach(async () => {
    world = await ProxyFixture.create();
    access = world.access(['vital']);
    asked.length = 0;
    timers.length = 0;
    silent.clear();
  });

  const nameOf = (id: Uint8Array): string =>
    INSTITUTIONS.find((name) => toHex(node(name).id) === toHex(id)) ?? '';
  const parts = (): ConversionCollectorInit => ({
    nodeId: node('north').id,
    proxy: world.proxy('north'),
    state: () => world.chain.state,
    request: (id, _, bytes, { signal }) => {
      const name = INSTITUTIONS.find((one) => one === nameOf(id)) ?? 'north';
      asked.push(name);
      if (silent.has(name)) return new Promise<Uint8Array>(() => undefined);
      return world.proxy(name).answer(bytes, signal);
    },
    setTimeout: (fn) => {
      timers.push(fn);
      return () => undefined;
    },
  });
  const collect = (without: string[] = [], requester = person('bob').id) =>
    collectConversions(
      parts(),
      {
        access,
        requester,
        without: without.map((name) => node(INSTITUTIONS.find((one) => one === name) ?? 'north').id),
      },
      new AbortController().signal,
    );

  test('asks all of the grant’s proxies in parallel, including itself', async () => {
    const { answers, refusals } = await collect();
    expect(answers).toHaveLength(INSTITUTIONS.length);
    expect(refusals).toEqual([]);
    expect(asked.toSorted()).toEqual(INSTITUTIONS.filter((name) => name !== 'north').toSorted());
  });

  test('does not wait for a silent proxy once a threshold has answered', async () => {
    silent.add('west');
    const collecting = collect();
    await expect.poll(() => timers.length).toBe(1);
    timers[0]!();
    expect((await collecting).answers).toHaveLength(3);
  });

  test('skips proxies that have already answered, and counts them towards the threshold', async () => {
    silent.add('west');
    const collecting = collect(['north', 'east']);
    await expect.poll(() => timers.length).toBe(1);
    timers[0]!();
    expect((await collecting).answers).toHaveLength(1);
    expect(asked.toSorted()).toEqual(['south', 'west']);
  });

  test('collects conversions only for the delegate of a committed access request', async () => {
    await expect(collect([], person('alice').id)).rejects.toThrow(ServiceError);
    world.chain.patch(STATE.access, [access], { grant: new Uint8Array(32) });
    await expect(collect()).rejects.toMatchObject({ code: 'not-found' });
    access = new Uint8Array(32);
    await expect(collect()).rejects.toThrow(ServiceError);
  });

  test('requests a release only for the person whose emergency or recovery it is', async () => {
    const { chain } = world;
    chain.must('maria', 'emergency.share', chain.deposit('maria'));
    chain.must('maria', 'recovery.share', chain.recoveryDeposit('maria', 2));
    const emergency = chain.must('carol', 'emergency.request', chain.emergency('maria'));
    const release = (ground: ReleaseRequest['ground'], id: Uint8Array, requester: string) =>
      collectReleases(
        parts(),
        { request: { ground, id, items: [] }, requester: person(requester).id, without: [] },
        new AbortController().signal,
      );
    for (const requester of ['bob', 'alice', 'maria'])
      await expect(release('emergency', emergency, requester)).rejects.toThrow(ServiceError);
    await expect(release('recovery', person('maria').id, 'alice')).rejects.toThrow(ServiceError);
    expect(asked).toEqual([]);
    // An authorized requester receives each node's own reason for refusing.
    for (const [ground, id, requester, code] of [
      ['emergency', emergency, 'carol', 'not-countersigned'],
      ['recovery', person('maria').id, 'maria', 'not-recoverable'],
    ] as const) {
      const { refusals } = await release(ground, id, requester);
      expect(refusals.map((refusal) => refusal.code)).toEqual(INSTITUTIONS.map(() => code));
    }
  });
});

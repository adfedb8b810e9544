import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { encode, toHex } from '#crypto';
import { connect, createClient, unlockAccount } from '#client/sdk';
import { pilotWarning } from '#node/monitoring/pilot.ts';
import { collectHardenings } from '#node/services/passphrase-hardening.ts';
import { linkFormerKeys } from '../../../../client/sdk/lifecycle/key-rotation/former-roots.ts';
import { countPendingPassphrases } from '../../../../dashboard/accounts/pilot-passphrases.ts';
import { WrapStore } from '../../../../dashboard/accounts/wrap-store.ts';
import { FakeNetwork } from '../../sdk/support/fake-network.ts';
import { admitNextNode } from '../../sdk/support/membership-changes.ts';
import { memoryReportStore } from '../../sdk/support/memory-report-store.ts';
import { backend, idOf, personOf } from '../fake-services.ts';
import { HardeningServices } from '../hardening-services.ts';
import { startTestDashboard, type TestDashboard } from '../harness.ts';

const network = new FakeNetwork(backend, 2);
const services = new HardeningServices(network);
const { nodeId, chainId, fetch } = services;
const shared = { genesis: network.genesisBytes, backend, fetch, members: 'trust-node' };
const FOUNDER = 1;
const device = memoryReportStore();
let served: TestDashboard;

const unlockOf = (name: string) =>
  ({ kind: 'passphrase', name, passphrase: 'seven storks over the mill' }) as const;
const signIn = (name: string, more = {}) =>
  connect({ ...shared, node: served.origin, unlock: unlockOf(name), ...more });
const waiting = () => served.dashboard.status().pilot?.passphrases;

function switchOff(...away: number[]): void {
  services.away = away;
  const status = services.statusWith(4, { node: toHex(nodeId), pilot: { pending: [] } });
  const validators = status.validators.map((one, i) => ({ ...one, connected: !away.includes(i) }));
  services.current = { ...status, validators };
}

beforeAll(async () => {
  network.commit([]);
  switchOff(2, 3);
  served = await startTestDashboard({ services });
  for (const name of ['maria', 'nils', 'olga']) {
    const keys = network.person(name);
    services.addAccount({ id: keys.id, ...keys.sign });
    const client = await connect({ ...shared, node: served.origin, keys, offlineStore: device });
    await client.account.addPassphrase(unlockOf(name));
  }
  await admitNextNode({ network });
  await admitNextNode({ network });
  switchOff();
});
afterEach(() => switchOff());
afterAll(() => served.dashboard.stop());

it('a sign-in after the growth waits for the founder, and frees the passphrase from it', async () => {
  expect(pilotWarning(served.dashboard.status())).toContain('passphrases (3)');
  const hardenings = vi.spyOn(services, 'hardenings');
  const client = await signIn('Maria');
  expect(hardenings.mock.calls[0]?.[0]).toMatchObject({ waitsForAll: true });
  expect(await client.account.wraps()).toHaveLength(1);
  expect(waiting()).toBe(2);
  switchOff(FOUNDER);
  hardenings.mockClear();
  expect((await signIn('maria')).keys.id).toEqual(client.keys.id);
  expect(hardenings).toHaveBeenCalledTimes(1);
});

it('an unused passphrase is not called incorrect without the founder, and a known device renews it', async () => {
  switchOff(FOUNDER);
  await expect(signIn('nils')).rejects.toMatchObject({ code: 'unreachable', reason: 'passphrase-upgrade' });
  await signIn('nils', { offlineStore: device });
  expect(waiting()).toBe(1);
  expect((await signIn('nils')).keys.id).toEqual(network.person('nils').id);
});

it('the passphrase of somebody with former keys is renewed too, and the last renewal ends the warnings', async () => {
  const place = { ...shared, baseUrl: served.origin, chainId, nodeId };
  const keys = linkFormerKeys(await unlockAccount(place, unlockOf('olga')), [network.person('former olga')]);
  await createClient({ ...place, nodeId: toHex(nodeId), keys }).account.strengthenPassphrase();
  expect(pilotWarning(served.dashboard.status())).toBeUndefined();
  switchOff(FOUNDER);
  await expect(signIn('nobody')).rejects.toMatchObject({ code: 'open-failed' });
});

it.each([
  [false, [FOUNDER], 2],
  [false, [FOUNDER, 2], 3],
  [true, [FOUNDER], 3],
])(
  'with waitsForAll %s and slow members %j, a node collects %i answers',
  async (waitsForAll, late, count) => {
    const { clock } = served;
    const [point, proof] = [new Uint8Array(32), new Uint8Array(64)];
    const slow = Promise.withResolvers<void>();
    const init = {
      nodeId,
      institutions: () => network.nodes.map(({ id }) => id),
      setTimeout: (run: () => void, ms: number) => clock.setTimeout(run, ms),
      request: async (node: Uint8Array) => {
        if (late.some((i) => node === network.nodes[i]!.id)) await slow.promise;
        return encode({ evaluated: point, proof, publicKey: point, signature: proof });
      },
    };
    const answers = collectHardenings(
      init,
      { blinded: point, isNew: false, waitsForAll },
      new AbortController().signal,
    );
    await new Promise(setImmediate);
    clock.advance(1_000);
    setImmediate(slow.resolve);
    expect(await answers).toHaveLength(count);
  },
);

it('does not wait for the passphrases of staff who can no longer sign in with them', () => {
  const wraps = new WrapStore(':memory:', backend.random(32));
  const accounts = {
    patient: {},
    unlinked: { role: 'doctor', login: null },
    linked: { role: 'doctor', login: 'hers' },
  };
  for (const [name, account] of Object.entries(accounts)) {
    const wrap = { lookup: idOf(name), box: new Uint8Array(1), label: new Uint8Array(1) };
    services.addAccount(personOf(name), 'active', account);
    wraps.put(idOf(name), { ...wrap, kind: 'passphrase' }, 0, [wrap]);
  }
  const count = (secondFactor: boolean) =>
    countPendingPassphrases({ services, staff: { secondFactor, logSignIns: false } }, wraps);
  expect([count(false), count(true)]).toEqual([3, 2]);
  wraps.close();
});

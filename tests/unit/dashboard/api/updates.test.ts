import { afterEach, beforeEach, expect, it } from 'vitest';
import { deriveNodeKeys, sha256, utf8 } from '#crypto';
import { UPDATES_TOKEN_LIFETIME_MS } from '../../../../dashboard/api/update-handlers.ts';
import { createSelfSealer } from '../../../../node/backup/self-sealed-box.ts';
import { backend, FakeServices, personOf } from '../fake-services.ts';
import { startTestDashboard, type TestDashboard } from '../harness.ts';

const nurse = personOf('nurse');
const keysOf = (name: string) => deriveNodeKeys(backend, sha256(utf8(name)));
const services = new FakeServices();
const useKeys = (name: string, ...former: string[]) =>
  Object.assign(
    services.selfSealer,
    createSelfSealer({ backend, keys: keysOf(name), formerKeys: former.map(keysOf) }),
  );
let served: TestDashboard;
let token: string;

beforeEach(async () => {
  useKeys('node');
  services.addAccount(nurse, 'active', { role: 'staff' });
  served = await startTestDashboard({ services });
  const session = await served.signIn(nurse);
  const issued = await served.ask({ method: 'GET', path: '/api/v1/updates/token', token: session });
  ({ token } = issued.json() as { token: string });
  await served.ask({ method: 'DELETE', path: '/api/v1/session', token: session });
});
afterEach(() => served.dashboard.stop());

const ask = async (): Promise<unknown> =>
  (await served.ask({ method: 'POST', path: '/api/v1/updates', json: { token, sinceMs: 0 } })).json();

it('a locked page’s token returns an update count without a session, excluding events from before the sign-in', async () => {
  expect(await ask()).toEqual({ updates: { patients: 2, hasUrgent: false } });
  expect(services.updatesSinceMs).toBe(served.clock.now() - 60_000);
});

it.each<[string, () => void]>([
  ['a day', () => served.clock.advance(UPDATES_TOKEN_LIFETIME_MS)],
  ['a suspension', () => services.addAccount(nurse, 'suspended')],
  ['a change of keys', () => services.addAccount(nurse, 'active', { signPublicKey: new Uint8Array(32) })],
  ['a change of the node’s key', () => useKeys('next', 'node')],
  ['being cut short', () => (token = token.slice(0, 40))],
])('the token stops working after %s', async (_, change) => {
  change();
  expect(await ask()).toEqual({ updates: null });
});

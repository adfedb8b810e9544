import { expect, it, onTestFinished, vi } from 'vitest';
import { MEMBERS_TRUST_MS } from '../../../../client/sdk/network/ledger/member-history.ts';
import { openEnrolments } from '#servers/gateway';
import { until } from '../../../until.ts';
import { admitFifthNode, fifthNode } from '../../sdk/support/membership-changes.ts';
import { GATEWAY_FIXTURE_PASSPHRASE, GatewayFixture, pulseReadings } from './gateway-fixture.ts';

it('a gateway asks for the fingerprint only once after a membership change, and remembers the members across a restart', async () => {
  const fixture = await GatewayFixture.open();
  onTestFinished(async () => {
    vi.useRealTimers();
    await fixture.close();
  });
  const { network, directory } = fixture;
  await admitFifthNode(fixture, fifthNode(fixture));
  const { fingerprint } = await fixture.maria.consortium.view();
  fixture.pass(MEMBERS_TRUST_MS + 3_600_000);
  network.commit([]);
  vi.useFakeTimers({ toFake: ['Date'], now: network.timeMs, shouldAdvanceTime: true });

  /** Starts the gateway from its files, gives it a reading, and waits for the expected status. */
  const run = async (source: string, members: string | undefined, status: object): Promise<void> => {
    const place = { backend: network.backend, directory, passphrase: GATEWAY_FIXTURE_PASSPHRASE };
    const { enrolments } = await openEnrolments({ ...place, members });
    const { gateway, url } = await fixture.gateway({ enrolments });
    expect((await fixture.post(url, source, pulseReadings(1, 1, network.timeMs - 60_000))).status).toBe(200);
    gateway.segment();
    await until(() => expect(gateway.status()).toMatchObject(status));
    await fixture.stop(gateway);
  };
  const allSent = { waiting: 0, messages: 0, failure: null };
  await run('watch-1', undefined, { failure: 'members-unconfirmed' });
  await run('watch-2', fingerprint, allSent);
  await run('watch-3', undefined, allSent);
});

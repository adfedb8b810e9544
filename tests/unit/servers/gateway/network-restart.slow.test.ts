import { describe, expect, it, onTestFinished } from 'vitest';
import { until } from '../../../until.ts';
import { expectedPulseLines, GatewayFixture, pulseReadings, readBack } from './gateway-fixture.ts';

describe('a gateway after an agreed network restart', () => {
  it('resends lost segments and daily records, whether or not it was running', async () => {
    const fixture = await GatewayFixture.open();
    onTestFinished(() => fixture.close());
    const { network, maria } = fixture;
    const patient = maria.keys.id;
    let { gateway, url } = await fixture.gateway();
    const lines: string[] = [];
    const resent = () =>
      fixture.events.flatMap((event) => (event.kind === 'network-restarted' ? event.readings : []));
    const settled = () =>
      until(() => {
        gateway.compact();
        expect(resent()).toHaveLength(network.term);
        expect(gateway.status()).toMatchObject({ waiting: 0, messages: 0, failure: null });
      });
    const measure = async (): Promise<void> => {
      const readings = pulseReadings(5, lines.length + 1, fixture.time.wallMs - 60_000);
      lines.push(...expectedPulseLines('watch', readings));
      await fixture.post(url, 'watch', readings);
      gateway.segment();
      await settled();
      fixture.pass(120_000);
    };
    const expectEachOnce = async () =>
      expect((await readBack(maria, patient)).readings).toEqual(lines.toSorted());

    await measure();
    let restore = network.backUp();
    await maria.care.startGeneration(patient);
    await measure();
    restore();
    await measure();
    await expectEachOnce();

    // The daily record replaces the segments, and restoring the network from the backup brings the segments
    // back.
    restore = network.backUp();
    await measure();
    fixture.pass(86_400_000);
    await settled();
    await fixture.stop(gateway);
    restore();
    ({ gateway, url } = await fixture.gateway());
    await settled();
    await expectEachOnce();

    // The daily record is on the ledger, but not in any backup.
    const search = async () =>
      (await maria.records.search({ patient, categories: ['vital-signs'], keywords: '*' })).hits;
    const [day] = await search();
    network.blocks.delete(day!.header.toString());
    network.backUp()();
    await measure();
    await maria.erasure.erase(patient, [day!.recordId]);
    await expectEachOnce();
    expect(resent()).toEqual([5, 20, 20]);
  });
});

import { MINUTE_MS } from '#base';
import { assertEqual, assertSameItems, assertThat, digestsOf, type DemoStep } from './step.ts';
import type { CallOptions } from '../actor/actor-process.ts';
import { waitForAgreement } from './network-state.ts';
import { digestsOfBundle } from './expected-digests.ts';
import { MARIA_BUNDLE, TOM_BUNDLE, type DemoContext } from './context.ts';

/** One day across the end of a month: half the readings are in October and half in November. */
export const WEARABLE_START_MS = Date.UTC(2026, 9, 31, 12);
export const WEARABLE_END_MS = Date.UTC(2026, 10, 1, 12);
const WEARABLE_INTERVAL_MS = 20 * MINUTE_MS;
export const WEARABLE_MONTHS = ['2026-10', '2026-11'];

/**
 * Records are encrypted by the gateway and the clients, stored through different nodes, acknowledged by
 * holders and anchored.
 */
export const uploadStep: DemoStep = {
  number: 3,
  title: 'Maria, her heart monitor and Tom encrypt their records and upload them.',
  needs: [1, 2],
  async run(demo) {
    const [maria, tom] = [demo.actor('maria'), demo.actor('tom')];
    const gateway = demo.actor('gateway');
    const answer = await gateway.call('answerPatient', maria.person);
    const nextMonth = new Date(demo.nextMonthMs).toISOString().slice(0, 7);
    const months = [...new Set([...WEARABLE_MONTHS, '2026-12', nextMonth])];
    const device = await maria.call('enrolDevice', { ...answer, categories: ['vital-signs'], months });
    assertEqual(device, gateway.person, 'the enrolled device');

    const wearable = {
      patient: maria.person,
      subject: 'urn:uuid:maria',
      seed: 7,
      startMs: WEARABLE_START_MS,
      endMs: WEARABLE_END_MS,
      intervalMs: WEARABLE_INTERVAL_MS,
      via: 'south',
    };
    // Upload two bundles and a wearable's readings concurrently, through three nodes.
    const [fromMaria, fromTom, fromGateway] = await Promise.all([
      maria.call(
        'uploadBundle',
        { patient: maria.person, file: MARIA_BUNDLE, via: 'north' },
        progressReporter(demo, 'Maria'),
      ),
      tom.call(
        'uploadBundle',
        { patient: tom.person, file: TOM_BUNDLE, via: 'east' },
        progressReporter(demo, 'Tom'),
      ),
      gateway.call('uploadWearable', wearable, progressReporter(demo, 'the gateway')),
    ]);
    const planted = await gateway.call('uploadNote', {
      patient: maria.person,
      category: 'vital-signs',
      month: '2026-11',
      text: `seen ${demo.canaries.word('record')} at night`,
      keywords: ['*', demo.canaries.word('keyword')],
      via: 'south',
    });
    demo.results.marias.push(...fromMaria.records, ...fromGateway.records, ...planted.records);
    demo.results.toms.push(...fromTom.records);
    demo.results.noteRecord = planted.records[0]?.record ?? '';

    assertSameItems(digestsOf(fromMaria.records), digestsOfBundle(MARIA_BUNDLE), "Maria's entries");
    assertSameItems(digestsOf(fromTom.records), digestsOfBundle(TOM_BUNDLE), "Tom's entries");
    assertEqual(
      fromGateway.records.length,
      (WEARABLE_END_MS - WEARABLE_START_MS) / WEARABLE_INTERVAL_MS,
      'wearable readings',
    );
    const uploads = [fromMaria, fromTom, fromGateway, planted];
    const holders = Math.min(...uploads.map(({ holdersMin }) => holdersMin));
    assertThat(holders >= 2, 'at least f+1 = 2 institutions that signed for every record', holders);
    const { height } = await waitForAgreement(demo);
    const records = uploads.reduce((sum, upload) => sum + upload.records.length, 0);
    const anchors = uploads.reduce((sum, upload) => sum + upload.heights.length, 0);
    const seconds = Math.max(fromMaria.ms, fromTom.ms, fromGateway.ms) / 1000;
    return {
      evidence: [
        `They uploaded ${records} records through three nodes in ${seconds.toFixed(1)} s.`,
        `Maria sent ${fromMaria.records.length}, Tom ${fromTom.records.length}, and the monitor ${fromGateway.records.length} readings and a note.`,
        `The ledger lists them in ${anchors} transactions, up to block ${height}.`,
        `At least ${holders} hospitals store each record.`,
      ],
    };
  },
};

export function progressReporter(demo: DemoContext, who: string): Required<CallOptions> {
  return {
    timeoutMs: 120_000,
    onProgress: ({ what, done, total }) => demo.progress(`${who}: ${what} ${done} of ${total}`),
  };
}

import { HOUR_MS } from '#base';
import { assertEqual, assertSameItems, assertSameRecords, assertThat, type DemoStep } from './step.ts';
import { GRANT_THRESHOLD, GRANTED_CATEGORY, GRANTED_MONTH } from './step-05-grant.ts';
import { requireResult, type DemoContext } from './context.ts';

/** Alice's share survives a key change and reaches a later month, although her process has ended. */
export const newRecordsStep: DemoStep = {
  number: 7,
  title: "Maria's keys change, and Bob still gets her next reading without Alice.",
  needs: [6],
  async run(demo) {
    const [maria, bob] = [demo.actor('maria'), demo.actor('bob')];
    const grant = requireResult(demo.results.grant, 'the grant');
    const ended = await endAnotherShare(demo);

    const { records } = await demo.actor('gateway').call('uploadWearable', {
      patient: maria.person,
      subject: 'urn:uuid:maria',
      seed: 13,
      startMs: demo.nextMonthMs,
      endMs: demo.nextMonthMs + HOUR_MS,
      intervalMs: HOUR_MS,
    });
    demo.results.marias.push(...records);
    const reading = requireResult(records[0], 'a new reading');
    assertEqual(reading.month, new Date(demo.nextMonthMs).toISOString().slice(0, 7), 'month of the reading');

    const found = await bob.call('searchShared', grant);
    assertThat(found.complete, 'a complete answer', 'an answer that may be missing records');
    assertSameRecords(found.hits, [...demo.results.granted, reading], 'records in the grant');
    const generation = found.hits.find(({ record }) => record === reading.record)?.generation ?? 0;
    assertThat(generation >= 1, 'a reading under new keys', `generation ${generation}`);
    const { opened, accesses } = await bob.call('openShared', { grant, records: [reading.record] });
    demo.results.accesses.push(...accesses);
    assertEqual(opened[0]?.digest ?? 'none', reading.digest, 'content of the new reading');
    demo.results.opened.push(reading.record);
    demo.results.newReading = reading.record;

    const { lines } = await maria.call('whoHasSeen', maria.person);
    assertSameItems(
      lines.filter(({ kind }) => kind === 'grant.extend').map(({ actor }) => actor),
      [maria.person],
      'people who extended the share',
    );
    assertThat(!demo.actor('alice').running, 'no running process for Alice', 'a running one');
    return {
      evidence: [
        `Maria stopped a share with Carl in block ${ended}, which changed her keys.`,
        "Her software extended Bob's share to the new keys.",
        `Her monitor sent a reading that the demo dated next month (${reading.month}).`,
        `Bob opened it in key generation ${generation}, and it matches the uploaded bytes.`,
      ],
    };
  },
};

/** Ending any share starts a new key generation. @returns the block of the revocation */
async function endAnotherShare(demo: DemoContext): Promise<number> {
  const maria = demo.actor('maria');
  const { grant } = await maria.call('grant', {
    patient: maria.person,
    delegate: demo.actor('carl').person,
    categories: [GRANTED_CATEGORY],
    months: [GRANTED_MONTH],
    purpose: 'TREAT',
    expiresAtMs: Date.now() + HOUR_MS,
    includeNew: false,
    threshold: GRANT_THRESHOLD,
  });
  return (await maria.call('revoke', grant)).height;
}

import { monthAt } from '#client/clinical';
import { waitForAgreement } from './network-state.ts';
import { heartRate, VITAL_SIGNS } from './records.ts';
import { assertEqual, assertSameItems, assertSameRecords, assertThat, type DemoStep } from './step.ts';
import { heartRatesIn, PROTOCOL } from './step-08-study.ts';
import { requireResult } from './context.ts';

/** Alice's share survives a key change and reaches a later month, although her process has ended. */
export const newKeysStep: DemoStep = {
  number: 10,
  title: 'Ove leaves the study, which changes his keys. Bob still gets the next reading without Alice.',
  needs: [6, 8],
  async run(demo) {
    const [ove, bob] = [demo.actor('ove'), demo.actor('bob')];
    const patient = ove.person;
    const grant = requireResult(demo.results.grant, 'the grant');
    const left = await ove.call('revoke', requireResult(demo.results.studyGrant, "the study's grant"));
    await waitForAgreement(demo);
    const { withdrawn, csv } = await demo.actor('rita').call('exportStudy', PROTOCOL);
    assertEqual(withdrawn, 1, 'people who have left the study');
    assertEqual(heartRatesIn(csv).length, 0, 'heart rates in the next export');

    const resources = [heartRate(patient, 72, demo.nextMonthMs)];
    const { records } = await demo.actor('monitor').call('uploadResources', { patient, resources });
    demo.results.oves.push(...records);
    const reading = requireResult(records[0], 'a new reading');
    assertEqual(reading.month, monthAt(demo.nextMonthMs), 'month of the reading');
    await waitForAgreement(demo);

    const found = await bob.call('searchShared', { grant, categories: [VITAL_SIGNS] });
    assertThat(found.complete, 'a complete answer', 'an answer that may be missing records');
    const vitalSigns = demo.results.oves.filter(({ category }) => category === VITAL_SIGNS);
    assertSameRecords(found.hits, vitalSigns, 'vital signs in the share');
    const generation = found.hits.find(({ record }) => record === reading.record)?.generation ?? 0;
    assertThat(generation >= 1, 'a reading under new keys', `generation ${generation}`);
    const { opened } = await bob.call('openShared', { grant, records: [reading.record] });
    assertEqual(opened[0]?.digest ?? 'none', reading.digest, 'content of the new reading');
    demo.results.newReading = reading.record;

    await waitForAgreement(demo);
    const { lines } = await ove.call('whoHasSeen', patient);
    const extensions = lines.filter(({ kind, height }) => kind === 'grant.extend' && height >= left.height);
    assertSameItems(
      [...new Set(extensions.map(({ actor }) => actor))],
      [patient],
      'people who extended the share',
    );
    assertThat(!demo.actor('alice').process.running, 'no running process for Alice', 'a running one');
    return {
      evidence: [
        `Ove left the study in block ${left.height}. Rita's next export has none of his readings.`,
        "Ove's software changed his keys, and extended Bob's share to the new ones.",
        `His monitor sent a reading that the demo dated next month (${reading.month}).`,
        `Bob opened it in key generation ${generation}, and it matches the uploaded bytes.`,
      ],
    };
  },
};

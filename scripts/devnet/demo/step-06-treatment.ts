import { waitForAgreement } from './network-state.ts';
import { heartRate, MEDICINE } from './records.ts';
import {
  assertAsUploaded,
  assertEqual,
  assertSameRecords,
  assertThat,
  idsOf,
  type DemoStep,
} from './step.ts';
import { GRANT_THRESHOLD, SHARED_CATEGORIES } from './step-05-share.ts';
import { requireResult, type DemoContext } from './context.ts';

export const URGENT_RATE = 192;
export const NEW_DOSE = '50 mg twice daily';

/** Bob is alerted, reads and writes through other institutions' proxies, while Alice has no process. */
export const treatmentStep: DemoStep = {
  number: 6,
  title: "An urgent reading reaches Bob. He looks up Ove's medicine and changes the dose.",
  needs: [5],
  async run(demo) {
    const bob = demo.actor('bob');
    const grant = requireResult(demo.results.grant, 'the grant');
    const alert = await assertAlertReachesBob(demo);
    const reading = await assertBobReadsShare(demo, grant);

    const medicines = demo.results.oves.filter(({ category }) => category === 'medication');
    const found = await bob.call('findEntries', { grant, text: MEDICINE });
    assertSameRecords(found, medicines, `entries that Bob finds with "${MEDICINE}"`);
    const { record } = requireResult(found[0], 'the medicine');
    await bob.call('changeDose', { grant, record, dose: NEW_DOSE, reason: 'Fast pulse' });
    await bob.call('acknowledge', alert.id);
    assertEqual((await bob.call('urgentValues')).urgent.length, 0, 'urgent values after his acknowledgement');
    assertThat(!demo.actor('alice').process.running, 'no running process for Alice', 'a running one');
    return {
      evidence: [
        `The monitor sent a heart rate of ${URGENT_RATE}, and Bob's worklist showed "${alert.text}".`,
        ...reading,
        `He searched for "${MEDICINE}", changed its dose to ${NEW_DOSE}, and acknowledged the alert.`,
      ],
    };
  },
};

async function assertAlertReachesBob(demo: DemoContext): Promise<{ id: string; text: string }> {
  const [bob, patient] = [demo.actor('bob'), demo.actor('ove').person];
  const before = await bob.call('urgentValues');
  assertThat(before.complete, 'a complete worklist', 'an unchecked patient');
  assertEqual(before.urgent.length, 0, 'urgent values among the resting readings');
  const resources = [heartRate(patient, URGENT_RATE, Date.now())];
  const { records } = await demo.actor('monitor').call('uploadResources', { patient, resources });
  demo.results.oves.push(...records);
  demo.results.heartRates.push(...records.map((record) => ({ ...record, value: URGENT_RATE })));
  await waitForAgreement(demo);
  const { urgent } = await bob.call('urgentValues');
  assertSameRecords(urgent, records, "urgent values on Bob's worklist");
  const alert = requireResult(urgent[0], 'the alert');
  assertThat(alert.text.includes(String(URGENT_RATE)), `an alert that says ${URGENT_RATE}`, alert.text);
  return alert;
}

async function assertBobReadsShare(demo: DemoContext, grant: string): Promise<string[]> {
  const bob = demo.actor('bob');
  const shared = demo.results.oves.filter(({ category }) => SHARED_CATEGORIES.includes(category));
  const found = await bob.call('searchShared', { grant, categories: SHARED_CATEGORIES });
  assertSameRecords(found.hits, shared, 'records in the share');
  const { opened, accesses, ms } = await bob.call('openShared', { grant, records: idsOf(found.hits) });
  assertSameRecords(opened, shared, 'records that Bob opened');
  assertAsUploaded(opened, shared);
  demo.results.accesses.push(...accesses);
  demo.results.opened.push(...idsOf(opened));
  const { answers } = await bob.call('convert', requireResult(accesses.at(-1), 'an access request'));
  const elsewhere = answers.filter((name) => name !== 'east');
  assertThat(
    answers.length >= GRANT_THRESHOLD && elsewhere.length >= GRANT_THRESHOLD - 1,
    `${GRANT_THRESHOLD} proxies, of which ${GRANT_THRESHOLD - 1} not Bob's`,
    answers.join(', '),
  );
  return [
    `He opened the ${opened.length} shared records in ${ms.toFixed(0)} ms, and all match the uploaded bytes.`,
    `These nodes re-encrypted for him: ${answers.toSorted().join(', ')}.`,
  ];
}

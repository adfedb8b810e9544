import { DAY_MS } from '#base';
import { monthAt, monthsBetween } from '#client/clinical';
import { assertEqual, assertSameItems, assertThat, digestsOf, idsOf, type DemoStep } from './step.ts';
import { waitForAgreement } from './network-state.ts';
import { digestsOfBundle, digestsOfLoinc } from './expected-digests.ts';
import { HEART_RATE, restingReadings, TOM_BUNDLE, VITAL_SIGNS } from './records.ts';
import { assertRefused, requireResult, type DemoContext } from './context.ts';

/** Sixteen hours of readings. */
const READINGS = 48;
/** The LOINC code of body weight, which Tom's bundle has once per visit. */
const BODY_WEIGHT = '29463-7';

/** Records are encrypted by their writers, stored through different nodes, acknowledged by holders and anchored. */
export const uploadStep: DemoStep = {
  number: 3,
  title: "Ove's heart monitor sends encrypted readings, and Tom uploads his medical history.",
  needs: [1, 2],
  async run(demo) {
    const [ove, tom, monitor] = [demo.actor('ove'), demo.actor('tom'), demo.actor('monitor')];
    const patient = ove.person;
    const answer = await monitor.call('answerPatient', patient);
    const months = monthsBetween(monthAt(demo.begunMs - DAY_MS), monthAt(demo.nextMonthMs));
    const device = await ove.call('enrolDevice', { ...answer, categories: [VITAL_SIGNS], months });
    assertEqual(device, monitor.person, 'the enrolled device');
    await waitForAgreement(demo);

    const readings = restingReadings(patient, READINGS, demo.begunMs);
    const [sent, history] = await Promise.all([
      monitor.call('uploadResources', { patient, resources: readings }),
      tom.call('uploadBundle', { patient: tom.person, file: TOM_BUNDLE, via: 'east' }),
    ]);
    const planted = await monitor.call('uploadNote', {
      patient,
      category: VITAL_SIGNS,
      month: demo.month,
      text: `seen ${demo.canaries.word('record')} at night`,
      keywords: ['*', demo.canaries.word('keyword')],
    });
    assertEqual(sent.records.length, READINGS, 'stored readings');
    demo.results.oves.push(...sent.records, ...planted.records);
    demo.results.toms.push(...history.records);
    demo.results.note = requireResult(planted.records[0], 'the note');
    for (const [i, record] of sent.records.entries()) {
      const reading = readings[i];
      if (reading?.code.coding.some(({ code }) => code === HEART_RATE) && 'valueQuantity' in reading)
        demo.results.heartRates.push({ ...record, value: reading.valueQuantity.value });
    }

    const holders = Math.min(...[sent, history, planted].map(({ holdersMin }) => holdersMin));
    assertThat(holders >= 2, 'at least f+1 = 2 institutions that signed for every record', holders);
    const { height } = await waitForAgreement(demo);
    await assertRefused(
      monitor.call('search', { patient, categories: [VITAL_SIGNS], months, keywords: '*' }),
      ['no-access'],
      'a search by the monitor',
    );
    const weights = await assertTomsHistory(demo);
    return {
      evidence: [
        `The monitor sent ${READINGS} readings and a note. It was refused when it tried to search them.`,
        `Tom uploaded ${history.records.length} records, and found his ${weights} body weights among them, byte for byte.`,
        `The ledger lists the records up to block ${height}, and at least ${holders} hospitals store each one.`,
      ],
    };
  },
};

/** @returns the number of body weights that Tom found */
async function assertTomsHistory(demo: DemoContext): Promise<number> {
  const tom = demo.actor('tom');
  assertSameItems(digestsOf(demo.results.toms), digestsOfBundle(TOM_BUNDLE), "Tom's entries");
  const query = { patient: tom.person, categories: [VITAL_SIGNS], keywords: `loinc:${BODY_WEIGHT}` };
  const opened = await tom.call('open', { records: idsOf((await tom.call('search', query)).hits) });
  assertSameItems(digestsOf(opened), digestsOfLoinc(TOM_BUNDLE, BODY_WEIGHT), "Tom's body weights");
  return opened.length;
}

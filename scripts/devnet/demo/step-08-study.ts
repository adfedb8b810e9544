import { DAY_MS } from '#base';
import { waitForAgreement } from './network-state.ts';
import { HEART_RATE, MARIA, VITAL_SIGNS } from './records.ts';
import { assertEqual, assertSameItems, assertThat, type DemoStep } from './step.ts';
import { assertUndecryptable } from './step-07-scope.ts';
import { requireResult, type DemoContext } from './context.ts';

export const PROTOCOL = 'HEART-1';

/** The export must have exactly the values that the monitor sent, and nothing that Maria or Tom did not agree to. */
export const studyStep: DemoStep = {
  number: 8,
  title: "Maria joins Rita's study, and Tom declines. Rita exports Maria's readings, without her name.",
  needs: [4],
  async run(demo) {
    const rita = demo.actor('rita');
    const grant = await enrol(demo);
    demo.results.studyGrant = grant;

    const { complete, patients, csv, ndjson } = await rita.call('exportStudy', PROTOCOL);
    assertThat(complete, 'a complete export', 'one with gaps');
    assertEqual(patients, 1, 'people in the export');
    const sent = demo.results.heartRates.map(({ value }) => value);
    const exported = heartRatesIn(csv);
    assertEqual(sorted(exported), sorted(sent), 'exported heart rates');
    const lines = ndjson.trimEnd().split('\n');
    const types = new Set(lines.map((line) => (JSON.parse(line) as { resourceType: string }).resourceType));
    assertSameItems([...types], ['Patient', 'Observation'], 'kinds of entry in the export');
    const files = (csv + ndjson).toLowerCase();
    const identifying = {
      'given name': MARIA.given,
      'family name': MARIA.family,
      'date of birth': MARIA.birthDate,
      account: demo.actor('maria').person,
      note: demo.canaries.stem,
    };
    for (const [what, text] of Object.entries(identifying))
      assertThat(!files.includes(text.toLowerCase()), `an export without her ${what}`, 'one with it');
    await assertUndecryptable(demo, rita, grant, requireResult(demo.results.oldReading, 'the old reading'));
    return {
      evidence: [
        'Rita asked both patients for their recent vital signs.',
        `Her export has ${exported.length} heart rates with a mean of ${mean(exported)}. The monitor sent ${sent.length} with a mean of ${mean(sent)}.`,
        "It has nothing of Tom's, and not Maria's name, date of birth, allergy, medicine or diagnosis.",
        'Rita had the reading from two years ago re-encrypted, but could not decrypt it.',
      ],
    };
  },
};

/** @returns the grant of Maria's share with the study */
async function enrol(demo: DemoContext): Promise<string> {
  const [rita, maria, tom] = [demo.actor('rita'), demo.actor('maria'), demo.actor('tom')];
  const study = {
    protocol: PROTOCOL,
    title: 'Heart rate at home',
    summary: 'We want to learn how the heart rate changes during the day.',
    categories: [VITAL_SIGNS],
    from: requireResult(demo.results.heartRates[0], 'a heart rate').month,
    endsAtMs: Date.now() + 30 * DAY_MS,
  };
  const hers = await rita.call('invite', { patient: maria.person, study });
  const his = await rita.call('invite', { patient: tom.person, study });
  await waitForAgreement(demo);
  await Promise.all([maria.call('joinStudy', hers), tom.call('declineStudy', his)]);
  await waitForAgreement(demo);
  const participants = await rita.call('participants');
  const [ofMaria, ofTom] = [maria, tom].map(({ person }) =>
    participants.find(({ patient }) => patient === person),
  );
  assertEqual(ofMaria?.status ?? 'absent', 'taking-part', "Maria's status");
  assertEqual(ofTom?.status ?? 'absent', 'declined', "Tom's status");
  assertEqual(ofTom?.grants.length ?? 0, 0, "grants of Tom's record");
  return requireResult(ofMaria?.grants[0], "a grant of Maria's record");
}

/** Reads the table as a researcher's script would. The columns up to `value` never contain a comma. */
export function heartRatesIn(csv: string): number[] {
  const [header = [], ...rows] = csv.split('\r\n').map((line) => line.split(','));
  const [code, value] = [header.indexOf('code'), header.indexOf('value')];
  return rows.filter((row) => row[code] === HEART_RATE).map((row) => Number(row[value]));
}

const sorted = (values: readonly number[]): string => values.toSorted((a, b) => a - b).join(' ');

const mean = (values: readonly number[]): string =>
  (values.reduce((sum, value) => sum + value, 0) / values.length).toFixed(1);

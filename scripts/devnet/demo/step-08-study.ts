import { DAY_MS } from '#base';
import { waitForAgreement } from './network-state.ts';
import { HEART_RATE, OVE, VITAL_SIGNS } from './records.ts';
import { assertEqual, assertSameItems, assertThat, type DemoStep } from './step.ts';
import { assertUndecryptable } from './step-07-scope.ts';
import { requireResult, type DemoContext } from './context.ts';

export const PROTOCOL = 'HEART-1';

/** The export must have exactly the values that the monitor sent, and nothing that Ove or Tom did not agree to. */
export const studyStep: DemoStep = {
  number: 8,
  title: "Ove joins Rita's study, and Tom declines. Rita exports Ove's readings, without his name.",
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
      'family name': OVE.family,
      'date of birth': OVE.birthDate,
      account: demo.actor('ove').person,
      note: demo.canaries.stem,
    };
    for (const [what, text] of Object.entries(identifying))
      assertThat(!files.includes(text.toLowerCase()), `an export without his ${what}`, 'one with it');
    // The given name is short enough to occur inside other words.
    assertThat(
      !files.split(/[^\w-]/).includes(OVE.given.toLowerCase()),
      'an export without his given name',
      'one with it',
    );
    await assertUndecryptable(demo, rita, grant, requireResult(demo.results.oldReading, 'the old reading'));
    return {
      evidence: [
        'Rita asked both patients for their recent vital signs.',
        `Her export has ${exported.length} heart rates with a mean of ${mean(exported)}. The monitor sent ${sent.length} with a mean of ${mean(sent)}.`,
        "It has nothing of Tom's, and not Ove's name, date of birth, allergy, medicine or diagnosis.",
        'Rita had the reading from two years ago re-encrypted, but could not decrypt it.',
      ],
    };
  },
};

/** @returns the grant of Ove's share with the study */
async function enrol(demo: DemoContext): Promise<string> {
  const [rita, ove, tom] = [demo.actor('rita'), demo.actor('ove'), demo.actor('tom')];
  const study = {
    protocol: PROTOCOL,
    title: 'Heart rate at home',
    summary: 'We want to learn how the heart rate changes during the day.',
    categories: [VITAL_SIGNS],
    from: requireResult(demo.results.heartRates[0], 'a heart rate').month,
    endsAtMs: Date.now() + 30 * DAY_MS,
  };
  const toOve = await rita.call('invite', { patient: ove.person, study });
  const toTom = await rita.call('invite', { patient: tom.person, study });
  await waitForAgreement(demo);
  await Promise.all([ove.call('joinStudy', toOve), tom.call('declineStudy', toTom)]);
  await waitForAgreement(demo);
  const participants = await rita.call('participants');
  const [ofOve, ofTom] = [ove, tom].map(({ person }) =>
    participants.find(({ patient }) => patient === person),
  );
  assertEqual(ofOve?.status ?? 'absent', 'taking-part', "Ove's status");
  assertEqual(ofTom?.status ?? 'absent', 'declined', "Tom's status");
  assertEqual(ofTom?.grants.length ?? 0, 0, "grants of Tom's record");
  return requireResult(ofOve?.grants[0], "a grant of Ove's record");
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

import { expect, it } from 'vitest';
import type { Chart } from '#client/sdk';
import {
  defaultShare,
  FIRST_RECORD,
  including,
  recentMonthOptions,
  SHAREABLE_CATEGORIES,
  toShareInput,
  withTreatment,
  type ShareValues,
} from '../../../dashboard/app/pages/sharing/share-values.ts';
import { fc } from '../../seeded.ts';
import { byTier } from '../../tier.ts';
import { ago, bundleOf, openLateScene, result, statement } from '../../unit/sdk/sharing/late-scene.ts';

const summary = (code: string) => (text: string, date: string) => ({
  resourceType: 'Composition',
  status: 'final',
  title: 'Summary',
  date,
  section: [
    {
      code: { coding: [{ system: 'http://loinc.org', code }] },
      text: { status: 'additional', div: `<div>${text}</div>` },
    },
  ],
});

/** An entry of each kind of line. The word is the only thing by which the test knows the line. */
const KINDS: Record<string, (text: string, date: string) => { resourceType: string }> = {
  allergy: (text, onsetDateTime) => ({ resourceType: 'AllergyIntolerance', code: { text }, onsetDateTime }),
  condition: (text, onsetDateTime) => ({ resourceType: 'Condition', code: { text }, onsetDateTime }),
  drug: (text, date) => statement(text, 'active', date),
  stopped: (text, date) => ({ ...statement(text, 'stopped', date, date), statusReason: [{ text: 'Rash' }] }),
  alert: (text, start) => ({ resourceType: 'Flag', status: 'active', code: { text }, period: { start } }),
  family: (text, date) => ({
    resourceType: 'FamilyMemberHistory',
    status: 'completed',
    date,
    condition: [{ code: { text } }],
  }),
  implant: (text) => ({
    resourceType: 'Device',
    status: 'active',
    type: { text },
    patient: { display: 'pat Example' },
  }),
  pregnancy: (text, date) => result(text, date, 'social-history', '82810-3'),
  surveyed: (text, date) => result(text, date, 'survey', '82810-3'),
  blood: (text, date) => result(text, date, 'laboratory', '882-1'),
  operation: (text, performedDateTime) => ({
    resourceType: 'Procedure',
    status: 'completed',
    code: { text },
    performedDateTime,
  }),
  vaccine: (text, occurrenceDateTime) => ({
    resourceType: 'Immunization',
    status: 'completed',
    vaccineCode: { text },
    occurrenceDateTime,
  }),
  contact: (text) => ({ resourceType: 'RelatedPerson', name: [{ text }] }),
  quotedallergy: summary('48765-2'),
  quoteddrug: summary('10160-0'),
  quotedproblem: summary('11450-4'),
};

const wordsIn = (texts: readonly string[]): string[] =>
  [...new Set(texts.join().match(/zq[a-z]+/g))].toSorted();

const screenOf = async (chart: Chart): Promise<string[]> =>
  wordsIn((await chart.keyInformation()).sections.flatMap(({ lines }) => lines));

const charts = fc.record({
  ages: fc.array(fc.constantFrom(1, 100, 250, 2000), { minLength: 16, maxLength: 16 }),
  waited: fc.constantFrom(0, 30, 240),
  withheld: fc.constantFrom('allergy', 'blood', 'operation'),
  forms: fc.array(
    fc.record({
      categories: fc.subarray(SHAREABLE_CATEGORIES.slice(1)),
      monthsBack: fc.constantFrom(0, 1, 6, 12),
      isUpToNow: fc.boolean(),
      withUndated: fc.boolean(),
      includeCurrent: fc.boolean(),
      purpose: fc.constantFrom('TREAT', 'TREAT', 'FAMRQT'),
    }),
    { minLength: 2, maxLength: 2 },
  ),
});

it('each line of the key information is on the colleague’s screen, or the form names it and can include it', async () => {
  const property = fc.property(charts, async ({ ages, waited, withheld, forms }) => {
    using scene = await openLateScene();
    const { world, maria } = scene;
    await maria.import(
      bundleOf(...Object.entries(KINDS).map(([kind, make], i) => make(`zq${kind}`, ago(ages[i]!)))),
    );
    await maria.withhold((await maria.search({ text: `zq${withheld}` })).entries[0]!);
    world.wait(waited);
    const [own, bob, nowMs] = [await screenOf(maria), await world.as('bob'), world.now];
    expect(own.length).toBeGreaterThan(12);

    const check = async (values: ShareValues) => {
      const { message: _, ...input } = toShareInput(values, undefined, nowMs);
      const { lines } = await maria.keyInformationLeftOut(input);
      const { grant } = await maria.share({ ...input, delegate: bob.keys.id });
      const shown = await screenOf(bob.chart({ grant }));
      expect(wordsIn(lines.map(({ text }) => text))).toEqual(own.filter((word) => !shown.includes(word)));
      return lines;
    };
    const opinion = defaultShare(nowMs);
    const chosen = forms.map(({ categories, monthsBack, isUpToNow, ...rest }) => {
      const months = recentMonthOptions(nowMs, monthsBack + 1);
      const from = monthsBack === 0 ? FIRST_RECORD : months.at(-1)!;
      const to = isUpToNow ? opinion.to : recentMonthOptions(nowMs, 2)[1]!;
      return { ...opinion, ...rest, categories: ['allergy', ...categories], from, to };
    });
    for (const values of [opinion, ...chosen]) {
      const needs = (await check(values)).flatMap((line) => line.needs);
      const { lines } = await maria.keyInformationLeftOut(
        toShareInput(including(values, needs, nowMs), undefined, nowMs),
      );
      expect(wordsIn(lines.map(({ text }) => text))).toEqual([`zq${withheld}`]);
    }
    const treating = await check({ ...opinion, ...withTreatment(opinion, nowMs) });
    expect(wordsIn(treating.map(({ text }) => text)).filter((word) => word !== 'zqsurveyed')).toEqual([
      `zq${withheld}`,
    ]);
  });
  await fc.assert(property, { numRuns: byTier(1, 40), endOnFailure: true });
});

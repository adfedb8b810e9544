/** Whatever its category, focus and reader, a test's newest value is shown, with the same marks in every view. */
import { expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { ENGLISH_DISPLAY_MESSAGES, renderPhraseInline } from '#client/clinical';
import { toHex } from '#crypto';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { benchWorkerContext as pageOf } from '../../../bench/dashboard/worker-context.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { fc } from '../../../seeded.ts';
import { IS_LONG } from '../../../tier.ts';
import { coded, range, result } from '../../clinical/results.ts';

const english = (phrase = '') => renderPhraseInline(phrase, ENGLISH_DISPLAY_MESSAGES);
const ago = (days) => ({ effectiveDateTime: new Date(Date.now() - days * DAY_MS).toISOString() });
const CANCER = 'urn:uuid:7c1f0a52-0000-4000-8000-000000000001';
const FILED = ['laboratory', 'vital-signs', 'survey', 'procedure', 'imaging', 'social-history'];
const CATEGORIES = [...FILED, 'exam', undefined];
const FOCUSES = [
  { reference: CANCER },
  { reference: 'urn:uuid:2' },
  { reference: 'Condition/1' },
  { display: 'Graft' },
];
/** A test for each category, with a unit, a range, and a value above it. */
const TESTS = [
  ['2823-3', 'mmol/L', 3.5, 5.1, 5.9],
  ['6301-6', '{INR}', 2, 3, 8.1],
  ['2857-1', 'ng/mL', 1, 4, 48],
  ['14682-9', 'umol/L', 50, 110, 240],
  ['2951-2', 'mmol/L', 135, 145, 149],
  ['3016-3', 'm[IU]/L', 1, 4, 95],
  ['1988-5', 'mg/L', 1, 5, 77],
  ['1742-6', 'U/L', 7, 40, 133],
];

const histories = fc.tuple(
  fc.shuffledSubarray(CATEGORIES, { minLength: CATEGORIES.length }),
  fc.array(
    fc.record({
      focus: fc.option(fc.constantFrom(...FOCUSES), { nil: undefined, freq: 2 }),
      hasRange: fc.boolean(),
      between: fc.constantFrom(0, 3, 9),
    }),
    { minLength: TESTS.length, maxLength: TESTS.length },
  ),
);

it('the newest value is among the latest, in both tables and on its page, with the same marks', async () => {
  const property = fc.property(histories, async ([categories, shapes]) => {
    using world = await World.open();
    await world.assign('alice');
    const resources = TESTS.flatMap(([code, unit, low, high, value], i) => {
      const { focus, hasRange, between } = shapes[i];
      const category = categories[i] && [
        coded('http://terminology.hl7.org/CodeSystem/observation-category', categories[i]),
      ];
      return [
        result(code, [low, unit], range(`${low}-${high}`), ago(900)),
        ...Array.from({ length: between }, (_, n) => result(code, [high, unit], ago(420 + 35 * n))),
        result(
          code,
          [value, unit],
          ago(2),
          { category, focus: focus && [focus] },
          hasRange ? range(`${low}-${high}`) : {},
        ),
      ];
    });
    const cancer = {
      fullUrl: CANCER,
      resource: { resourceType: 'Condition', code: { text: 'Prostate cancer' } },
    };
    const own = (await world.as('pat')).chart();
    await own.import({
      resourceType: 'Bundle',
      type: 'collection',
      entry: [cancer, ...resources.map((resource) => ({ resource }))],
    });
    const terms = {
      delegate: await world.id('bob'),
      categories: [...FILED, 'other'],
      expiresAtMs: world.now + DAY_MS,
    };
    const { grant } = await own.share(terms);

    const seen = [];
    for (const [name, ref] of [
      ['alice', {}],
      ['bob', { grant: toHex(grant) }],
    ]) {
      const call = async (what, input) =>
        await recordCalls[what](pageOf(await world.fresh(name)), {
          patient: toHex(world.patient),
          ...ref,
          ...input,
        });
      const newest = (values) =>
        TESTS.map((test) => values.find(({ value }) => english(value).startsWith(`${test.at(-1)} `)));
      const latest = newest((await call('record.getLatestMeasurements')).results);
      seen.push(latest.map((one) => one?.flags));
      for (const isWhole of [false, true]) {
        const { rows } = await call('record.getResultTable', { isWhole });
        seen.push(newest(rows.flatMap(({ results }) => results)).map((one) => one?.flags));
      }
      if (name !== 'alice') continue;
      const { rows } = await call('record.buildRecordList', { count: TESTS.length + 1 });
      const page = await call('record.recordView', { record: latest[0].record });
      seen.push(newest(rows.flatMap(({ read }) => read ?? [])).map((one) => one?.flags));
      expect(page.read.flags).toEqual(latest[0].flags);
      for (const [i, { flags, status }] of latest.entries()) {
        const { focus, hasRange, between } = shapes[i];
        if (hasRange || (!focus && between < 7)) expect(flags).toContain('high');
        if (!hasRange && !flags.includes('critical'))
          expect(english(status)).toContain(flags.includes('high') ? 'by the range of' : 'no range or flag');
      }
    }
    expect(seen[0]).not.toContain(undefined);
    for (const flags of seen) expect(flags).toEqual(seen[0]);
  });
  await fc.assert(property, { numRuns: IS_LONG ? 6 : 1, endOnFailure: true });
}, 240_000);

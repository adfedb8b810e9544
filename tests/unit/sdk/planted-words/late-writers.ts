/** A history in two parts: the current entries, and then their ends and older entries, which arrive after a share. */
import { DAY_MS } from '#base';
import type { Chart } from '#client/sdk';
import { bundleOf, clinicalStatus, result, statement } from '../sharing/late-scene.ts';
import type { Place, Words } from './words.ts';

const BEGUN = '2016-05-10';

const dayAt = (nowMs: number, daysAgo = 0): string =>
  new Date(nowMs - daysAgo * DAY_MS).toISOString().slice(0, 10);

async function current(chart: Chart, words: Words, nowMs: number): Promise<void> {
  const name = (text: string, category: string) => ({
    text: words.plant(text, { category, day: dayAt(nowMs), isCurrent: true }),
  });
  for (const resource of [
    { ...statement('', 'active', BEGUN), medicationCodeableConcept: name('warfarin', 'medication') },
    { resourceType: 'AllergyIntolerance', code: name('penicillin', 'allergy'), onsetDateTime: BEGUN },
  ])
    await chart.create(resource);
}

async function late(chart: Chart, words: Words, nowMs: number): Promise<void> {
  /** An end is where its entry is, and under its own date. It repeats the entry's name there. */
  const ending = (name: string, category: string, why: string) => {
    // Release 0.5.0 takes only one month of each record for a share from the first record.
    const own: Place = { category, day: BEGUN, isOptional: true };
    const places = [...words.places.get(`zq${name}qz`)!, own];
    words.places.set(`zq${name}qz`, places);
    return { name: `zq${name}qz`, why: [{ text: words.plant(why, ...places) }] };
  };
  const [stop, refuted] = [
    ending('warfarin', 'medication', 'bleed'),
    ending('penicillin', 'allergy', 'tested'),
  ];
  const dated = (name: string, category: string, day: string) => words.plant(name, { category, day });
  await chart.import(
    bundleOf(
      {
        ...statement(stop.name, 'stopped', BEGUN, dayAt(nowMs, 2)),
        dateAsserted: dayAt(nowMs, 1),
        statusReason: stop.why,
      },
      {
        resourceType: 'AllergyIntolerance',
        ...clinicalStatus('resolved'),
        code: { text: refuted.name },
        onsetDateTime: BEGUN,
        note: refuted.why,
      },
      {
        ...statement(dated('methadone', 'medication', '2018-02-01'), 'stopped', '2018-02-01', '2018-09-01'),
        dateAsserted: dayAt(nowMs, 1),
      },
      {
        resourceType: 'Condition',
        ...clinicalStatus('resolved'),
        code: { text: dated('depression', 'condition', '2018-03-01') },
        onsetDateTime: '2018-03-01',
        recordedDate: dayAt(nowMs, 1),
      },
      ...[43, 100, 300].map((days, i) =>
        result(dated(`result ${'abc'[i]}`, 'laboratory', dayAt(nowMs, days)), dayAt(nowMs, days)),
      ),
      result(dated('misdated', 'laboratory', '1900-01-01'), '1900-01-01'),
      result(
        dated('pregnant', 'social-history', dayAt(nowMs, 1)),
        dayAt(nowMs, 1),
        'social-history',
        '82810-3',
      ),
      result(dated('heroin', 'social-history', dayAt(nowMs, 1)), dayAt(nowMs, 1), 'social-history'),
      {
        ...result(words.plant('restricted result'), dayAt(nowMs, 300)),
        meta: {
          security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
        },
      },
    ),
  );
}

export const LATE_WRITERS = { current, late };

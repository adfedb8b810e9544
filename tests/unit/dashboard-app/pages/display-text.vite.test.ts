import { describe, expect, it } from 'vitest';
import { timePhrase } from '../../../../client/clinical/display/line.ts';
import { personOptions } from '../../../../dashboard/app/pages/common/name-text.ts';
import { resourceTitleText } from '../../../../dashboard/app/pages/record/resource-text.ts';
import {
  exactMonthsText,
  recordedPeriodLines,
  sharePeriodText,
} from '../../../../dashboard/app/pages/sharing/share-period.ts';
import type { ResourceDisplayView } from '../../../../dashboard/app/worker/record/resource-view.ts';
import { t } from '../../../../dashboard/app/i18n/translate.ts';

it('adds account numbers to a list of people only where the names are alike', () => {
  const people = [
    { id: 'aaaaaaaa01', name: 'Alice Meier' },
    { id: 'bbbbbbbb01', name: 'Alice Meier' },
    { id: 'cccccccc01', name: 'Bob Adeyemi' },
  ];
  expect(personOptions(people, ({ name }) => name).map(({ label }) => label)).toEqual([
    'Alice Meier (Account aaaaaaaa)',
    'Alice Meier (Account bbbbbbbb)',
    'Bob Adeyemi',
  ]);
});

describe("the description of a share's scope", () => {
  const share = { months: ['2026-11', '2026-12', 'all'], categories: ['allergy', 'laboratory'] };

  it('names the months, and the earlier entries that are included', () => {
    const text = sharePeriodText({ ...share, includeCurrent: true });
    expect(text).toContain(t('sharing.months', { first: 'November 2026', last: 'December 2026' }));
    expect(text).toContain(t('sharing.new.whole', { names: t('clinical.category.allergy') }));
  });

  it('shows the patient the months that were added for one category', () => {
    const scope = [
      { categories: ['allergy'], months: ['2010-05', '2026-11'] },
      { categories: ['laboratory'], months: ['2026-11'] },
    ];
    expect(recordedPeriodLines({ ...share, scope, isExact: true, purpose: 'TREAT' })).toEqual([
      'November 2026',
      t('sharing.months.further', { names: t('clinical.category.allergy'), months: 'May 2010' }),
    ]);
  });

  it('lists non-consecutive months separately, and consecutive months as a range', () => {
    const run = t('sharing.months', { first: 'December 2026', last: 'January 2027' });
    expect(exactMonthsText(['2027-01', '2021-03', '2026-12'])).toBe(`March 2021, ${run}`);
  });

  it('mentions earlier current entries only if they are included', () => {
    const [text, whole] = [false, true].map((includeCurrent) =>
      sharePeriodText({ ...share, includeCurrent }),
    );
    expect(whole).toMatch(text!);
    expect(whole!.length).toBeGreaterThan(text!.length);
  });
});

describe('the key information', () => {
  it('shows dates without a time or an offset', () => {
    const time = { start: '2009-11-12T11:18:02-05:00', end: '2009-11-12T11:40:00-05:00', text: null };
    expect(timePhrase(time, 10)).toEqual({ date: '2009-11-12', instant: time.start });
    expect(timePhrase({ ...time, end: null })).toEqual({ date: time.start });
  });
});

describe('the page of a result', () => {
  it('omits the kind of quantity from its title, because the unit already shows it', () => {
    const head = 'Potassium [Moles/volume] in Serum or Plasma';
    const read = { type: 'Observation', head } as ResourceDisplayView;
    expect(resourceTitleText(read)).toBe('Potassium in Serum or Plasma');
    expect(resourceTitleText({ ...read, type: 'Condition' })).toBe(head);
    for (const kept of ['Platelet [Entitic mean volume] in Blood', 'Rubella [IgM] in serum'])
      expect(resourceTitleText({ ...read, head: kept })).toBe(kept);
  });
});

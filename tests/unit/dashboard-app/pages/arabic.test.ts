import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { latestValuePhrase, MEASURED, unitName, type Phrase } from '#client/clinical';
import { MANUAL_MEASURES } from '../../../../dashboard/app/pages/entry/observation-fields.ts';
import { fileSizeText, timeText } from '../../../../dashboard/app/i18n/format.ts';
import { formatPhrase } from '../../../../dashboard/app/i18n/format-phrase.ts';
import { currentLocale, listText } from '../../../../dashboard/app/i18n/locale.ts';
import { chooseLanguage, language } from '../../../../dashboard/app/i18n/translate.ts';
import { quantityText, ratioText, unitText } from '../../../../client/clinical/datatypes/value.ts';
import { CLINIC_PEOPLE } from '../../../../scripts/devnet/scenario/clinic-people.ts';
import { LABORATORY_TESTS } from '../../../../scripts/devnet/scenario/clinic-profiles.ts';
import { arabicCatalogue as arabic } from '../../../../dashboard/app/i18n/catalogue-ar.ts';

beforeAll(async () => {
  vi.stubGlobal('document', { documentElement: {} });
  vi.stubGlobal('localStorage', { setItem: () => undefined });
  await chooseLanguage('ar');
  vi.unstubAllGlobals();
});
afterAll(() => {
  language.value = 'en';
});

const hasLatin = (text: string): boolean => /[a-z]/i.test(text);

/**
 * Makes direction marks visible: `«` starts a right-to-left line, `[` starts an isolated piece, and `]` ends
 * either.
 */
const marked = (text: string): string =>
  text.replaceAll('\u2067', '«').replaceAll('\u2068', '[').replaceAll('\u2069', ']');
const read = (phrase: Phrase): string => marked(formatPhrase(phrase));

function inEnglish(text: () => string): string {
  language.value = 'en';
  const english = text();
  language.value = 'ar';
  return english;
}

describe('Arabic translations', () => {
  it('vital sign names and units contain no Latin letters', () => {
    const texts = MEASURED.flatMap(({ code, unit, ucum }) => [
      formatPhrase({ word: `sign.${code}` } as Phrase),
      formatPhrase(quantityText({ value: 5, unit })),
      formatPhrase(quantityText({ value: 5, code: ucum })),
      currentLocale().unit(unitText(ucum)),
    ]);
    expect(texts.filter(hasLatin)).toEqual([]);
  });

  it('input units, import units and file sizes contain no Latin letters', () => {
    const asked = [
      'Cel',
      '[degF]',
      'K',
      'mm[Hg]',
      'kPa',
      'mg/dL',
      'g',
      '[lb_av]',
      '[stone_av]',
      'm',
      '[in_i]',
    ];
    const units = [...MANUAL_MEASURES.map(({ unit }) => unit), ...asked.map(unitName)].map(
      currentLocale().unit,
    );
    expect([...units, ...[1, 1e3, 1e6, 1e9].map(fileSizeText)].filter(hasLatin)).toEqual([]);
  });

  it("the clinic's tests and specialities contain no Latin letters", () => {
    const tests = Object.values(LABORATORY_TESTS).flatMap(([, display, unit]) => [
      formatPhrase(display),
      formatPhrase(quantityText({ value: 5, unit })),
    ]);
    const specialities = CLINIC_PEOPLE.flatMap(({ field }) => field ?? []).map(currentLocale().speciality);
    expect(specialities).toContain('أمراض القلب');
    expect([...tests, ...specialities].filter(hasLatin)).toEqual([]);
  });

  it('time zone names contain no Latin letters', () => {
    const zones = ['UTC', 'Asia/Dubai', 'Europe/Berlin', 'America/New_York'];
    expect(zones.map((zone) => timeText(0, zone)).filter(hasLatin)).toEqual([]);
    expect(timeText(0, 'UTC')).toBe('01-يناير-1970 00:00:00 غرينتش');
    expect(hasLatin(read({ date: '2026-12-24T09:00:00Z' }))).toBe(false);
  });
});

describe('an Arabic line', () => {
  it('leaves text unchanged unless all of it is recognised', () => {
    const written = [
      'Metformin 500 mg',
      '5 mg twice a day',
      '5 mg/puff',
      '5 Mg',
      '3 m',
      '7.5 K/uL',
      '4.6 m/uL',
      '72 B/min',
      'mg',
      'Creatinine in Hair',
    ];
    expect(written.map(read)).toEqual(written.map((text) => `[${text}]`));
    expect(currentLocale().speciality('Cardiology of children')).toBe('Cardiology of children');
    expect(formatPhrase('')).toBe('');
  });

  it("keeps a value's numbers together, so that a blood pressure is not reversed", () => {
    const readings = [{ value: 120 }, { value: 80 }];
    const pressure = latestValuePhrase({ ucum: 'mm[Hg]', readings } as unknown as Parameters<
      typeof latestValuePhrase
    >[0]);
    expect(read(pressure)).toBe('«[120/80] [مم زئبق]]');
    expect(inEnglish(() => formatPhrase(pressure))).toBe('120/80 mmHg');
    expect(read(ratioText({ numerator: { value: 1 }, denominator: { value: 1280 } }))).toBe('[1:1280]');
    expect(read(['3.5', '–', '5.1 mmol/L'])).toBe('«[3.5–5.1] [مليمول/لتر]]');
    expect(read(quantityText({ comparator: '<', value: 5, unit: 'ng/L' }))).toBe('«[< 5] [نانوغرام/لتر]]');
    expect(read(['5 mg', '/', '10 mL'])).toBe('«[5] [ملغ/10 مل]]');
  });

  it("keeps a blood group's sign after its letter", () => {
    expect(read(['A+', ', ', { date: '2026' }])).toBe('«[A+]، 2026]');
    expect(read(['AB', '-'])).toBe('[AB-]');
  });

  it('keeps a dash in place between a number and a translated word', () => {
    expect(read(['3', '–', { word: 'length.d', facts: { count: 5 } }])).toBe('«[3]–5 أيام]');
    expect(read([{ word: 'below-limit', facts: { limit: '2.2' } }, ' mmol/L'])).toBe(
      '«أقل من [2.2] [مليمول/لتر]]',
    );
  });

  it('orders its segments from right to left, separated by Arabic commas', () => {
    expect(read(['Dr Berg', ', ', ['Room 2', '; ', 'a, b']])).toBe('«[Dr Berg]، [Room 2]؛ [a, b]]');
    expect(marked(listText(['BERG, Alice', 'north']))).toBe('«[BERG, Alice]، [north]]');
    expect(marked(listText(['a', 'b'], '; '))).toBe('«[a]؛ [b]]');
    expect(listText([])).toBe('');
    expect(inEnglish(() => listText(['BERG, Alice', 'north']))).toBe('BERG, Alice, north');
  });

  it("describes an action with a noun after the person's name, because a verb would imply a gender", () => {
    const acts = Object.entries(arabic)
      .filter(([key]) => /^patient\.(act\.|accesses\.refused\.line)/.test(key))
      // Cover lapses by nobody's act.
      .filter(([key]) => key !== 'patient.act.cover.end.lapsed')
      .flatMap(([, message]) => (typeof message === 'string' ? [message] : Object.values(message)));
    expect(acts.length).toBeGreaterThan(40);
    expect(acts.filter((text) => !text.startsWith('{name}: '))).toEqual([]);
  });
});

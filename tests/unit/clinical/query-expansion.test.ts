import { describe, expect, it } from 'vitest';
import {
  addedSearchNames,
  isInRangesOf,
  parseLooseQuery,
  searchTermsOf,
  similarWords,
  splitQueryWords,
  wordsOf,
} from '#client/clinical';
import { EQUIVALENT_TERMS, WIDER_TERMS } from '../../../client/clinical/codes/clinical-terms.ts';

/** Whether a query finds a record that has only these words and codes, indexed as in the first release. */
function finds(query: string, record: string): boolean {
  const keywords = record.startsWith('loinc:') ? [record] : wordsOf(record);
  return searchTermsOf(query).every((term) => term.some((keyword) => keywords.includes(keyword)));
}

describe('a search for a clinical term', () => {
  it.each([
    ['BNP', 'Natriuretic peptide B [Mass/volume] in Serum or Plasma'],
    ['BNP', 'loinc:33762-6'],
    ['AF', 'Paroxysmal atrial fibrillation'],
    ['atrial fibrillation', 'AF'],
    ['echo', 'Transthoracic echocardiography'],
    ['Eliquis', 'Apixaban 5 MG Oral Tablet'],
    ['apixaban', 'Eliquis 5 mg'],
    ['kidney', 'loinc:2160-0'],
    ['kidney', 'Chronic renal failure'],
    ['heart attack', 'Acute myocardial infarction'],
    ['high blood pressure', 'Essential hypertension'],
    ['K', 'loinc:2823-3'],
    ['hb', 'Hemoglobin'],
    ['WBC', 'Leukocytes'],
    ['CXR', 'Plain chest X-ray'],
    ['paroxysmal AF', 'Paroxysmal atrial fibrillation'],
  ])('the query "%s" finds the record "%s"', (query, record) => expect(finds(query, record)).toBe(true));

  it.each([
    ['AF', 'Ventricular fibrillation'],
    ['AF', 'Atrial flutter'],
    ['paroxysmal AF', 'Permanent atrial fibrillation'],
    ['magnesium', 'Apixaban 5 mg'],
    ['vitamin K', 'Potassium'],
    ['heart attack', 'Panic attack'],
    ['Eliquis', 'Rivaroxaban'],
  ])('the query "%s" does not find the record "%s"', (query, record) =>
    expect(finds(query, record)).toBe(false),
  );

  it('finds the typed term and every synonym that it reports as added', () => {
    for (const term of [...EQUIVALENT_TERMS, ...Object.keys(WIDER_TERMS)].flatMap((names) =>
      names.split('; '),
    )) {
      expect(searchTermsOf(term).length, term).toBeLessThanOrEqual(16);
      for (const name of [term, ...addedSearchNames(term)])
        expect(finds(term, name), `${term}: ${name}`).toBe(true);
    }
    expect(addedSearchNames('AF')).toEqual(['AFib', 'atrial fibrillation']);
  });

  it('never treats an abbreviation or a known term as a typo', () => {
    expect(splitQueryWords('af echo PSVT heart attack potasium')).toEqual({
      words: ['potasium'],
      others: ['af', 'echo', 'psvt', 'heart attack'],
    });
    expect(['af', 'tavi'].flatMap((typed) => similarWords(typed, ['after', 'taking', 'taxi']))).toEqual([]);
  });
});

it.each([
  ['http://www.whocc.no/atc|B01AF02', 'atc:b01af02'],
  ['http://fhir.de/CodeSystem/bfarm/icd-10-gm|I10', 'icd-10-gm:i10'],
  ['medications', 'type:medicationdispense'],
  ['prescriptions', 'type:medicationorder'],
  ['implants', 'type:deviceusestatement'],
])('searches for %s as %s', (query, keyword) => expect(searchTermsOf(query)[0]).toContain(keyword));

it.each([
  ['furosemide 40 March 2026', '2026-03'],
  ['12th March 2026', '2026-03-12'],
  ['March 12, 2026', '2026-03-12'],
  ['INR Mar 2nd 2026', '2026-03-02'],
  ['INR 12 March 2026?', '2026-03-12'],
  ['2026-03-12, INR', '2026-03-12'],
])('reads the date in "%s"', (query, date) => expect(parseLooseQuery(query).required).toEqual([date]));

it.each([
  { resourceType: 'Communication', sent: '2020-03-12T10:00:00Z', received: '2020-03-13T10:00:00Z' },
  { resourceType: 'Consent', dateTime: '2020-03-12' },
  { resourceType: 'NutritionOrder', dateTime: '2020-03-12' },
])('finds a $resourceType by the date under which it is filed', (resource) => {
  const queries = ['March 2020', '12 March 2020', '13 March 2020'];
  expect(queries.map((query) => isInRangesOf(query, resource))).toEqual([true, true, false]);
});

it.each(['K 2026-03', 'K March 2026'])('reads potassium in "%s"', (query) => {
  expect(parseLooseQuery(query).spelledOut).toEqual(['Potassium']);
});

it.each([
  ['hepatitis A or B vaccine', ['hepatitis', 'vaccine']],
  ['type 1 or 2 diabetes', ['type', 'diabetes']],
  ['vitamin D or calcium', ['vitamin / calcium']],
])('joins only the alternatives in "%s"', (query, parts) => {
  expect(parseLooseQuery(query).parts.map(({ typed }) => typed)).toEqual(parts);
});

it('searches for either of two codes', () => {
  expect(parseLooseQuery('icd-10:I10 or icd-10:I11')).toMatchObject({
    required: [],
    parts: [{ lookups: [{ keywords: ['icd-10:I10'] }, { keywords: ['icd-10:I11'] }] }],
  });
});

it('names a comparison that it cannot search for', () => {
  expect(['potassium>6', 'COVID-19', '8867-4>100'].flatMap((one) => parseLooseQuery(one).ignored)).toEqual([
    '>6',
  ]);
});

/** Every comparer of dates of birth agrees with `compareBirthDates`, whatever the precision of either date. */
import { expect, it } from 'vitest';
import { compareBirthDates, compareStated, matchingBirthDates } from '#client/clinical';
import { matchPatient } from '../../../client/clinical/import/patient-match.ts';
import { areNamesakes, PatientNumbers } from '../../../servers/fhir/account/patient-matching.ts';
import { gradeMatch } from '../../../servers/fhir/handlers/match-grade.ts';
import { Census } from '../../../servers/hl7/census.ts';
import { careLabels, labelsOf, matchingLabels, urgentLabelsOf } from '../../../servers/hl7/identities.ts';
import { fc } from '../../seeded.ts';

const days = fc
  .date({ min: new Date('1920-01-01'), max: new Date('2020-12-31'), noInvalidDate: true })
  .map((date) => date.toISOString().slice(0, 10));
const lengths = fc.constantFrom(4, 7, 10);
/** One person's date of birth, as two sources know it. */
const pairs = fc.tuple(days, lengths, lengths).map(([day, a, b]) => [day.slice(0, a), day.slice(0, b)]);
const person = (birthDate: string, family = 'Warsame', given = 'Amina') => ({
  resourceType: 'Patient',
  name: [{ family, given: [given] }],
  birthDate,
});
const yearsLater = (date: string) => `${Number(date.slice(0, 4)) + 28}${date.slice(4)}`;

async function isHeld(sent, stored) {
  const census = new Census([], undefined);
  const charts = async () => new Map([['p', { byKey: new Map([['Patient/p', { resource: stored }]]) }]]);
  await census.refresh({ census: charts, repository: { account: {} } }, () => {});
  return census.lookalikes(sent).length > 0;
}

/** Whether each route takes the sent person for the stored one, or leaves that to staff. */
const ROUTES = {
  'the HL7 feed': isHeld,
  'a late HL7 result': (sent, stored) =>
    careLabels(stored).some((label) => matchingLabels([sent], careLabels).has(label)),
  'the registrar': areNamesakes,
  'a FHIR file': (sent, stored) => matchPatient(sent, [stored]) === 'same',
  'a table': ({ name: [{ given, family }], birthDate: born }, stored) =>
    compareStated({ name: `${given} ${family}`, born }, [stored]) === 'same',
};

it.each([
  ['1950-03-02', '1950-03-02', 'same'],
  ['1950-03-02T08:15:00Z', '1950-03-02', 'same'],
  ['1950', '1950-03-02', 'compatible'],
  ['1950', '1950', 'compatible'],
  ['1950-03', '1950-04-02', 'different'],
  ['1950-03-02', '1950-02-03', 'different'],
  ['', '1950', 'unknown'],
  [undefined, undefined, 'unknown'],
])('calls %s and %s %s', (a, b, match) => {
  expect([compareBirthDates(a, b), compareBirthDates(b, a)]).toEqual([match, match]);
});

it('lists exactly the dates that may be the same person’s', async () => {
  expect(['1952', '1950-02', '1950-02-03', ''].map((date) => matchingBirthDates(date).length)).toEqual([
    379, 30, 3, 0,
  ]);
  await fc.assert(
    fc.property(pairs, ([a, b]) => {
      const dates = matchingBirthDates(a);
      expect(dates).toContain(b);
      expect(dates.filter((one) => compareBirthDates(a, one) === 'different')).toEqual([]);
    }),
  );
});

it.each(Object.entries(ROUTES))('%s finds her by any precision, and no stranger by a year', (_, finds) =>
  fc.assert(
    fc.property(pairs, async ([sent, stored]) => {
      const her = person(stored);
      expect(await finds(person(sent), her)).toBe(true);
      expect(await finds(person(yearsLater(sent)), her)).toBe(false);
      if (compareBirthDates(sent, stored) === 'same') return;
      expect(await finds(person(sent, 'Stone'), her)).toBe(false);
      expect(await finds(person(sent, 'Warsame', 'Bob'), her)).toBe(false);
    }),
  ),
);

it('retries her parked messages, and offers her in $match, by any precision', async () => {
  const matching = { numbers: new PatientNumbers(), isUnique: false };
  await fc.assert(
    fc.property(pairs, (dates) => {
      const [sent, stored] = dates.map((date) => person(date));
      const released = matchingLabels([stored], urgentLabelsOf);
      expect(labelsOf(sent).some((label) => released.has(label))).toBe(true);
      const isSame = compareBirthDates(...dates) === 'same';
      expect(gradeMatch(sent, stored, matching)?.grade).toBe(isSame ? 'probable' : 'possible');
    }),
  );
});

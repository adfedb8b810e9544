import { expect, it } from 'vitest';
import { buildImportOverview, compareStated, openRecords, rejectText } from '#client/clinical';
import { pid, potassium } from '../../servers/hl7/messages.ts';
import { withAuthorship } from '../../../../client/clinical/identity/authorship.ts';
import { withoutFalseClaim } from '../../../../client/clinical/identity/others-wishes.ts';
import { OWN_WISHES, speakerOf } from '../../../../client/clinical/identity/own-statement.ts';
import { comparePeople } from '../../../../client/clinical/identity/people.ts';
import { matchPatient } from '../../../../client/clinical/import/patient-match.ts';

const maria = {
  resourceType: 'Patient',
  name: [{ family: 'Müller', given: ['José María'] }],
  birthDate: '1971-03-14',
};
/**
 * Returns the people that are imported by default from a Bundle with these Patients, when the record belongs
 * to `known`.
 */
const takenOf = async (people: readonly object[], known: readonly object[] = [maria]) => {
  const entry = people.map((one) => ({ resource: { resourceType: 'Patient', ...one } }));
  const bytes = new TextEncoder().encode(
    JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }),
  );
  const opened = await openRecords([bytes], { name: 'r.json', subject: 'Patient/me' });
  const overview = await buildImportOverview(opened, 'Patient/me', {
    knownOf: () => Promise.resolve(known as (typeof maria)[]),
  });
  return overview.people.flatMap(({ id, isTaken }) => (isTaken ? [id] : []));
};
const named = (id: string, given: string, birthDate?: string) => ({
  id,
  name: [{ family: 'Müller', given: [given] }],
  ...(birthDate === undefined ? {} : { birthDate }),
});

it.each([
  ['herself, without accents', [named('a', 'Jose')], ['a']],
  ['the patient, with her name in another script', [named('a', 'ماريا', '1971-03-14')], ['a']],
  ['her twin', [named('a', 'Ana', '1971-03-14')], []],
  ["the patient's mother, who has the same name", [named('a', 'María', '1943-01-02')], []],
  ['a husband without a birth date', [named('a', 'Peter')], []],
  ['a stranger and then herself, under one id', [named('a', 'Nils', '2020-01-01'), named('a', 'María')], []],
  [
    'her twin and then herself twice, under one id',
    [named('a', 'Ana', '1971-03-14'), { ...maria, id: 'a' }, { ...maria, id: 'a' }],
    [],
  ],
  [
    'herself before and after a change of name',
    [
      { ...maria, id: 'a', name: [{ family: 'Berg', given: ['José María'] }] },
      { ...maria, id: 'a' },
    ],
    ['a'],
  ],
  ['somebody without a name', [{ id: 'a' }], ['a']],
  ['herself among others', [named('a', 'Nils', '2020-01-01'), named('b', 'María'), { id: 'c' }], ['b']],
])("imports only the patient's records from a file about %s", async (_, people, taken) => {
  expect(await takenOf(people)).toEqual(taken);
});

it("imports a file's only person if the patient's identity is unknown, and nobody if there are several", async () => {
  expect(await takenOf([named('a', 'Nils', '2020-01-01')], [])).toEqual(['a']);
  const twice = [named('a', 'Nils', '2020-01-01'), named('b', 'Nils', '2020-01-01')];
  expect(await takenOf(twice, [])).toEqual(['a', 'b']);
  expect(await takenOf([...twice, named('c', 'Ida', '2020-01-01')], [])).toEqual([]);
});

it.each([
  ['the same details', {}, {}, 'same'],
  ['another birthday', {}, { birthDate: '1971-03-15' }, 'different'],
  ['another place in the birth order', { multipleBirthInteger: 1 }, { multipleBirthInteger: 2 }, 'different'],
  ['another given name', {}, named('a', 'Ana'), 'unsure'],
  [
    'another family name, and no birthday',
    {},
    { name: [{ family: 'Berg', given: ['José'] }], birthDate: undefined },
    'unsure',
  ],
])('compares two people with %s', (_, hers, theirs, match) => {
  expect(comparePeople({ ...maria, ...hers }, { ...maria, ...theirs })).toBe(match);
});

it.each([
  [{ name: 'José Müller', born: '1971-01-01' }, 'same'],
  [{ name: 'Peter Berg', born: '1971-01-01' }, 'unsure'],
  [{ name: 'José Müller', born: '1972-03-14' }, 'different'],
  [{ name: 'Peter Berg', isFullName: true }, 'unsure'],
  [{ name: 'Papa' }, 'unsure'],
  [{ name: 'User 1' }, 'unknown'],
])('compares the person of a table with a patient who was born on 1 January: %o', (stated, match) => {
  expect(compareStated(stated, [{ ...maria, birthDate: '1971-01-01' }])).toBe(match);
});

it.each([
  ['Ruth van der Berg', 'unsure'],
  ['Anna van der Berg', 'same'],
  ['A. van der Berg', 'unsure'],
  ['van der Berg, Anna', 'same'],
  ['van der Berg', 'same'],
  ['Mrs van der Berg', 'unsure'],
  ['Mevr. van der Berg', 'unsure'],
  ['Frau Anna van der Berg', 'same'],
])('compares %s in a table with Anna van der Berg, who has the same birthday', (name, match) => {
  const anna = { ...maria, name: [{ family: 'van der Berg', given: ['Anna'] }], birthDate: '1948-02-17' };
  expect(compareStated({ name, born: '1948-02-17' }, [anna])).toBe(match);
});

it.each([
  ['her married name', { ...maria, name: [{ family: 'Berg', given: ['José María'] }] }],
  ['no name', { resourceType: 'Patient', birthDate: maria.birthDate }],
  ['no date of birth', { resourceType: 'Patient', name: maria.name }],
])('takes neither a twin nor a namesake if her chart also has a Patient with %s', (_, second) => {
  for (const [given, born, match] of [
    ['José María', maria.birthDate, 'same'],
    ['Ana', maria.birthDate, 'unsure'],
    ['José María', '1943-01-02', 'different'],
  ]) {
    expect(compareStated({ name: `${given} Müller`, born }, [second, maria])).toBe(match);
    expect(matchPatient({ ...maria, ...named('a', given, born) }, [second, maria])).toBe(match);
  }
});

it('tells twins apart by birth order and sex if the chart also has a Patient with only a number', () => {
  const numbered = { resourceType: 'Patient', identifier: [{ system: 'urn:north', value: '7' }] };
  const first = { ...maria, gender: 'female', multipleBirthInteger: 1 };
  const twins = [first, { ...first, multipleBirthInteger: 2 }, { ...first, gender: 'male' }];
  expect(twins.map((one) => matchPatient(one, [numbered, first]))).toEqual(['same', 'different', 'alike']);
});

it('lends no placeholder to a Patient without a date of birth', () => {
  const { birthDate: _, ...undated } = maria;
  expect(matchPatient(maria, [{ ...maria, birthDate: '1900-01-01' }, undated])).toBe('same');
});

it.each([
  ['Mrs Müller', 'alike'],
  ['Mr Berg', 'unsure'],
])('compares a person whom a reference only calls %s', (text, match) => {
  expect(matchPatient({ name: [{ text }] }, [maria])).toBe(match);
});

it.each([
  [{ kind: 'patient' }, 'patient', true],
  [{ kind: 'patient', isImported: true, claimed: 'patient' }, 'patient', true],
  [{ kind: 'doctor', isImported: true, claimed: 'patient' }, 'file', true],
  [{ kind: 'doctor' }, 'doctor', false],
])('takes wishes by %o for the words of: %s', (authorship, speaker, keepsHerName) => {
  const wishes = withAuthorship({ resourceType: 'Consent', category: [OWN_WISHES] }, authorship);
  expect(speakerOf(wishes)).toBe(speaker);
  expect(withoutFalseClaim(wishes).category.includes(OWN_WISHES)).toBe(keepsHerName);
});

it('identifies a Patient by its full URL in the Bundle', async () => {
  const subject = { reference: 'urn:uuid:4a3c0d7e-0000-4000-8000-000000000001' };
  const entry = [
    { resource: { resourceType: 'Condition', id: 'c', code: { text: 'Asthma' }, subject } },
    { fullUrl: subject.reference, resource: { resourceType: 'Patient', ...named('p', 'María') } },
  ];
  const bytes = new TextEncoder().encode(JSON.stringify({ resourceType: 'Bundle', type: 'document', entry }));
  const { people } = await buildImportOverview(
    await openRecords([bytes], { name: 'r.json', subject: 'Patient/me' }),
    'Patient/me',
  );
  expect(people).toMatchObject([{ id: 'p', records: 2, isTaken: true }]);
});

it.each([
  ['Okafor^Baby Girl A', 'Okafor^Baby Girl B'],
  ['Okafor^Baby^A', 'Okafor^Baby^B'],
  ['शर्मा^रीता', 'शर्मा^रितु'],
  ['李^明', '李^明华'],
  ['Hassan^Mohamed^Ali', 'Warsame^Mohamed'],
])('does not take %s for %s, who has the same number and birthday', async (own, other) => {
  const patientOf = (name: string) => {
    const [family, ...given] = name.split('^');
    const identifier = [{ system: 'urn:mrn', value: '7' }];
    return { ...maria, id: 'a', identifier, name: [{ family, given }], birthDate: '2020-02-02' };
  };
  expect(await takenOf([patientOf(other)], [patientOf(own)])).toEqual([]);
  const file = [own, other].map((name) => potassium(9, 'F', '4', {}, pid('7', { 5: name }))).join('\r');
  const opened = await openRecords([Buffer.from(file)], {
    name: 'r.hl7',
    subject: 'Patient/me',
    zone: 'UTC',
  });
  const { people } = await buildImportOverview(opened, 'Patient/me', {
    knownOf: async () => [patientOf(own)],
  });
  expect(people).toMatchObject([{ isTaken: true }, { isTaken: false, isUnsure: true }]);
});

it('does not take a twin for a patient who also has a maiden name', async () => {
  const known = { ...maria, name: [...maria.name, { use: 'maiden', family: 'Müller' }] };
  expect(await takenOf([named('a', 'Ana María', '1971-03-14')], [known])).toEqual([]);
});

it.each([[maria.name], [undefined]])(
  'tells Patients without ids apart if both are named %j',
  async (name) => {
    const entry = ['1943-01-02', maria.birthDate].flatMap((birthDate, i) => [
      { fullUrl: `urn:uuid:${i}`, resource: { ...maria, name, birthDate } },
      { resource: { resourceType: 'Condition', subject: { reference: `urn:uuid:${i}` } } },
    ]);
    const bytes = Buffer.from(JSON.stringify({ resourceType: 'Bundle', type: 'transaction', entry }));
    const opened = await openRecords([bytes], { name: 'r.json', subject: 'Patient/me' });
    const { people } = await buildImportOverview(opened, 'Patient/me', { knownOf: async () => [maria] });
    expect(people).toMatchObject([
      { records: 2, isOther: true },
      { records: 2, isTaken: true },
    ]);
  },
);

it('keeps the commas inside the names that it offers', () => {
  expect(rejectText('person-missing', { choices: ['Lund, Ida', 'Berg, Bo'] })).toContain(
    'Lund, Ida or Berg, Bo',
  );
});

it('keeps the question about people after many invalid rows', async () => {
  const table = `Name,Date,Pulse,Control\n${'Ida,2024-03-13,60,yes\n'.repeat(200)}Bo,2024-03-13,70,\n`;
  const opened = await openRecords([Buffer.from(table)], { name: 'r.csv', subject: 'Patient/me' });
  expect((await buildImportOverview(opened, 'Patient/me')).leftOut.at(-1)?.code).toBe('person-missing');
});

it('compares a name in Arabic if the record has it in both scripts', async () => {
  const known = { ...maria, name: [...maria.name, ...named('', 'ماريا').name] };
  const twins = [named('a', 'ماريا', maria.birthDate), named('b', 'سارة', maria.birthDate)];
  expect(await takenOf(twins, [known])).toEqual(['a']);
});

import { expect, it } from 'vitest';
import {
  attachmentsIn,
  createRecordContext,
  displayResource,
  ENGLISH_DISPLAY_MESSAGES,
  partFinder,
  renderDisplayLine,
  withOrigin,
} from '#client/clinical';

const file = (name: string, more = {}) => ({ file: name, fileId: name, ...more });
const drug = (text: string, origin, meta?) =>
  withOrigin({ resourceType: 'Medication', id: '1', meta, code: { text } }, origin);
const request = (origin, reference = {}, meta?) =>
  withOrigin(
    {
      resourceType: 'MedicationRequest',
      meta,
      medicationReference: { reference: 'Medication/1', ...reference },
    },
    origin,
  );
const lineOf = (entry, ...others) =>
  renderDisplayLine(
    displayResource(entry, createRecordContext([entry, ...others], { nowMs: 0 })),
    ENGLISH_DISPLAY_MESSAGES,
  ).replace('Prescribed: ', '');

const [SERVER, LACKING] = [{ server: 'https://a.example' }, { lacks: 'Medication/1' }];
const UNCLEAR = /^(?!Warfarin).*may refer to Warfarin/;

it.each([
  ['a server', file('a.json', SERVER), file('b.json'), 'Metformin', /^Metformin$/],
  ['another file', file('a.json'), file('b.json'), 'Metformin', /^Metformin$/],
  ['another file of a folder', file('in/a.json'), file('in/b.json'), 'Metformin', /^Metformin$/],
  ['another input without a name', { fileId: 'a' }, { fileId: 'b', ...LACKING }, undefined, UNCLEAR],
  ['a file, for an entry that was written here', file('a.json'), undefined, 'Metformin', /^Metformin$/],
  ['a file, for an entry from a server', file('a.json'), file('b.json', SERVER), undefined, UNCLEAR],
  [
    'another export',
    file('a/Medication.ndjson'),
    file('b/MedicationRequest.ndjson', LACKING),
    undefined,
    UNCLEAR,
  ],
  ['the same server', file('a.json', SERVER), file('b.json', SERVER), 'Coumadin', /^Warfarin$/],
  [
    'the same export',
    file('Medication.ndjson'),
    file('MedicationRequest.ndjson', LACKING),
    'Coumadin',
    /^Warfarin$/,
  ],
  [
    'a folder for each type',
    file('a/Medication/1.json'),
    file('a/MedicationRequest/1.json'),
    undefined,
    /^Warfarin$/,
  ],
  [
    'an export that the next one repeats',
    file('a.json'),
    file('b.json', { lacks: 'none' }),
    undefined,
    /^Warfarin$/,
  ],
  ['the same, as 0.6.0 stored it', file('a.json'), file('b.json'), undefined, /^Warfarin.*unclear link/],
  ['a release without origins', undefined, undefined, undefined, /^Warfarin$/],
])('names and shares a drug from %s only if it is the one meant', (_, its, own, display, expected) => {
  const [target, entry] = [drug('Warfarin', its), request(own, { display })];
  const line = lineOf(entry, target);
  expect(line).toMatch(expected);
  expect(partFinder([target], new Map())(entry).parts).toEqual(line.startsWith('Warfarin') ? [target] : []);
});

it('prefers its own file to the version or the declared host of another', () => {
  const source = 'https://cloud.example';
  const drugs = [
    drug('Warfarin', file('a'), { source, versionId: '1' }),
    drug('Metformin', file('b'), { source, versionId: '2' }),
  ];
  for (const reference of ['Medication/1', 'Medication/1/_history/1'])
    expect(lineOf(request(file('b'), { reference }, { source }), ...drugs)).toBe('Metformin');
});

it('finds the attachments of a consent and of a message', () => {
  const attachment = { url: 'Binary/1' };
  expect(attachmentsIn({ sourceAttachment: attachment })).toEqual([attachment]);
  expect(attachmentsIn({ payload: [{ contentString: 'Hello' }, { contentAttachment: attachment }] })).toEqual(
    [attachment],
  );
});

it.each([
  [{ text: 'Eva Lind', given: ['Eva'], family: 'Lind' }, true],
  [{ text: 'Eva Lind' }, true],
  [{ text: 'Lind, Ann' }, false],
  [{ text: 'Lind Ann', given: ['Lind'], family: 'Ann' }, false],
])('compares given names without the family name in %j', (name, isUnsure) => {
  const person = { resourceType: 'Patient', birthDate: '2020-02-02' };
  const known = { ...person, name: [{ text: 'Ann Lind', given: ['Ann'], family: 'Lind' }] };
  const entry = { resourceType: 'Condition', subject: { reference: 'Patient/2' } };
  const context = createRecordContext([{ ...person, id: '2', name: [name] }, entry], { nowMs: 0, known });
  expect(context.doubtsAbout(entry).isSubjectUnsure).toBe(isUnsure);
});

it.each(['urn:mrn', 'https://fhir.nhs.uk/Id/nhs-number'])(
  'takes a search by %s for the patient',
  (system) => {
    const entry = { resourceType: 'Condition', subject: { reference: `Patient?identifier=${system}|7` } };
    expect(createRecordContext([entry], { nowMs: 0 }).isSomebodyElse(entry.subject, entry)).toBe(false);
  },
);

it.each([
  [{ given: ['Ann', 'Marie'] }, { given: ['Eva', 'Marie'] }, true],
  [{ given: ['Ann', 'Marie'] }, { given: ['Marie'] }, false],
  [{ text: 'Ann Lind' }, { text: 'Eva Lind' }, true],
  [{ given: ['Maria'], text: 'ماريا' }, { given: ['سارة'] }, true],
  [{ given: ['Maria'], text: 'ماريا' }, { given: ['ماريا'] }, false],
  [{ given: ['Maria'] }, { given: ['ماريا'] }, false],
  [{ text: 'Ann Lind' }, { text: 'Mrs Ann Berg' }, false],
])('compares the first names of %j and %j', (own, name, isUnsure) => {
  const known = { resourceType: 'Patient', birthDate: '2020-02-02', name: [own] };
  const entry = { resourceType: 'Condition', subject: { reference: 'Patient/2' } };
  const context = createRecordContext([{ ...known, id: '2', name: [name] }, entry], { nowMs: 0, known });
  expect(context.doubtsAbout(entry).isSubjectUnsure).toBe(isUnsure);
});

it.each([
  ['山田', '太郎', '山田太郎', false],
  ['王', '小明', '王小明', false],
  ['홍', '길동', '홍길동', false],
  ['山田', '太郎', '佐藤花子', true],
])('looks for %s %s in the subject %s', (family, given, display, isOther) => {
  const known = { resourceType: 'Patient', name: [{ family, given: [given] }] };
  const entry = { resourceType: 'Observation', subject: { reference: 'Patient/2', display } };
  expect(createRecordContext([entry], { nowMs: 0, known }).isSomebodyElse(entry.subject, entry)).toBe(
    isOther,
  );
});

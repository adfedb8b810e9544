import { expect, it } from 'vitest';
import {
  findEdit,
  findVersions,
  judgeArrival,
  readEntryAuthorship,
  withAuthorship,
  withEditNote,
  withOrigin,
  type AuthorKind,
  type Resource,
} from '#client/clinical';
import { fc } from '../../seeded.ts';

const allergy = (...reactions: string[]): Resource => ({
  resourceType: 'AllergyIntolerance',
  id: 'a',
  code: { text: 'Cefalexin' },
  reaction: reactions.map((text) => ({ manifestation: [{ text }] })),
});
const medicine = (status: string, value: unknown = 5): Resource => ({
  resourceType: 'MedicationStatement',
  status,
  dosage: [{ doseAndRate: [{ doseQuantity: { value } }] }],
});

it.each([
  [
    'a reaction that the clinician added is dropped',
    allergy('Rash'),
    allergy('Rash', 'Shock'),
    allergy('Rash', 'Itch'),
    'conflicts',
    'conflicts',
  ],
  [
    'a reaction that she removed comes back',
    allergy('Rash', 'Shock'),
    allergy('Rash'),
    allergy('Shock', 'Itch'),
    'conflicts',
    'conflicts',
  ],
  [
    'her reaction is kept beside a new one',
    allergy('Rash'),
    allergy('Shock'),
    allergy('Shock', 'Itch'),
    'replaces',
    'conflicts',
  ],
  [
    'her allergy is resolved',
    allergy('Rash'),
    allergy('Shock'),
    { ...allergy('Shock'), clinicalStatus: { coding: [{ code: 'resolved' }] } },
    'replaces',
    'conflicts',
  ],
  [
    'a decimal is written with a trailing zero',
    medicine('active'),
    medicine('active', 2),
    medicine('active', '5.0'),
    'repeats',
    'repeats',
  ],
  [
    'a medicine that she paused is stopped',
    medicine('active'),
    medicine('on-hold'),
    medicine('stopped', 4),
    'replaces',
    'replaces',
  ],
  [
    'a medicine that she restarted is stopped again',
    medicine('stopped'),
    medicine('active'),
    medicine('stopped', 4),
    'conflicts',
    'conflicts',
  ],
])('judges a version in which %s', (_, sent, edited, arriving, afterReading, unread) => {
  const edit = findEdit([
    { resource: sent, isSent: true },
    { resource: edited, isSent: false },
  ])!;
  expect([judgeArrival(arriving, edit, true), judgeArrival(arriving, edit)]).toEqual([afterReading, unread]);
});

it("keeps a clinician's reaction current, whatever is imported and by whom", async () => {
  const origin = { server: 'https://east.example/fhir' };
  const at = (minute: number): string => new Date(minute * 60_000).toISOString();
  const first = { ...allergy('Rash'), meta: { versionId: '3', lastUpdated: at(3) } };
  const imported = fc.record({
    reaction: fc.constantFrom('Rash', 'Shock', 'Itch'),
    version: fc.integer({ min: 1, max: 9 }),
    kind: fc.constantFrom<AuthorKind>('doctor', 'staff', 'patient'),
  });
  await fc.assert(
    fc.property(fc.array(imported, { maxLength: 5 }), (imports) => {
      const edited = { ...allergy('Shock'), meta: { versionId: '3', lastUpdated: at(6) } };
      const all = [
        withAuthorship(
          withOrigin(edited, withEditNote(origin, { resource: first, isEdited: false }, edited)),
          {
            kind: 'doctor',
            writer: 'w',
            isImported: false,
            record: 'edit',
            timeMs: 1,
            previous: 'first',
          },
        ),
        ...imports.map(({ reaction, version, kind }, i) =>
          withAuthorship(
            withOrigin(
              { ...allergy(reaction), meta: { versionId: String(version), lastUpdated: at(version) } },
              origin,
            ),
            { kind, writer: kind, isImported: true, record: String(i), timeMs: 2 + i },
          ),
        ),
      ];
      const { superseded, corrections } = findVersions(all);
      const current = all.filter((one) => !superseded.has(one) && !corrections.has(one));
      const byClinicians = current.filter(
        (one) => one === all[0] || imports[all.indexOf(one) - 1]?.kind !== 'patient',
      );
      expect(JSON.stringify(byClinicians)).toContain('Shock');
    }),
  );
});

const order = (display: string, more: object): Resource => ({
  resourceType: 'MedicationRequest',
  id: '1',
  meta: { versionId: '1' },
  medicationReference: { reference: `Medication/${display}`, display },
  ...more,
});

it.each([{ meta: { versionId: '2' } }, { status: 'entered-in-error' }])(
  'replaces only a prescription of the same drug by one with %j',
  (more) => {
    const replacedBy = (drug: string): number =>
      findVersions([order('Warfarin', {}), order(drug, more)]).superseded.size;
    expect(['Warfarin', 'Metformin'].map(replacedBy)).toEqual([1, 0]);
  },
);

it('finds a version that names the same patient by her URN', () => {
  const id = '4a3c0d7e-0000-4000-8000-000000000001';
  const versions = [`urn:uuid:${id}`, `Patient/${id}`].map((reference, i) =>
    order('Warfarin', { subject: { reference }, meta: { versionId: String(i + 1) } }),
  );
  expect([...findVersions(versions).superseded]).toEqual([versions[0]]);
});

it('reads who refiled an entry of a summary', () => {
  const id = 'a'.repeat(64);
  const author = {
    kind: 'doctor',
    writer: id,
    record: id,
    timeMs: 1,
    isImported: false,
    refiledBy: 'patient',
  };
  const extension = [{ url: 'urn:phr-mesh:authorship', valueString: JSON.stringify(author) }];
  expect(readEntryAuthorship({ extension })).toEqual(author);
});

it.each([
  ['Warfarin', 1],
  ['Metformin', 0],
])('compares a contained %s with the drug of an earlier prescription', (drug, replaced) => {
  const versions = ['Warfarin', drug].map((text, i) =>
    order(text, {
      meta: { versionId: String(i + 1) },
      contained: [{ resourceType: 'Medication', id: 'm', code: { text } }],
      medicationReference: { reference: '#m' },
    }),
  );
  expect(findVersions(versions).superseded.size).toBe(replaced);
});

it.each([
  ['FamilyMemberHistory', 'relationship'],
  ['DeviceRequest', 'codeCodeableConcept'],
  ['Goal', 'description'],
])('keeps a %s whose id comes again with another %s', (resourceType, member) => {
  const all = ['a', 'b', 'b'].map((text, i) => ({
    resourceType,
    id: '1',
    meta: { versionId: String(i + 1) },
    [member]: { text },
  }));
  expect([...findVersions(all).superseded]).toEqual([all[1]]);
});

it('replaces an appointment whose cancellation has another description', () => {
  const all = ['booked', 'cancelled'].map((status, i) => ({
    resourceType: 'Appointment',
    id: '1',
    meta: { versionId: String(i + 1) },
    status,
    description: `Review, ${status}`,
  }));
  expect([...findVersions(all).superseded]).toEqual([all[0]]);
});

const ACCOUNT = 'ab'.repeat(32);
it.each([
  ['names her by her account', ACCOUNT, {}, true],
  ['keeps another subject', 'ulf', {}, false],
  ['names her, and the import is somebody else’s', ACCOUNT, { about: 'other' }, false],
] as const)('a correction with an import’s UUID that %s', (_, subject, origin, isVersion) => {
  const about = (id: string): Resource => ({
    ...medicine('active'),
    id: '3f2a9c1e-7b4d-4e8a-9c21-5d6e7f8a9b0c',
    subject: { reference: `Patient/${id}` },
  });
  const by = {
    kind: 'doctor',
    writer: 'w',
    isImported: false,
    record: 'c',
    timeMs: 1,
    previous: 'b',
  } as const;
  const all = [withOrigin(about('maria'), origin), withAuthorship(about(subject), by)];
  expect(findVersions(all).superseded.size).toBe(Number(isVersion));
});

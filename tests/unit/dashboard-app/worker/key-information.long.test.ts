import { readdirSync, readFileSync } from 'node:fs';
import { beforeAll, describe, expect, it, vi } from 'vitest';
import { normaliseKeyword, toHex } from '#crypto';
import type { OpenedRecord, PhrClient } from '#client/sdk';
import {
  bannerLines,
  buildKeyInformation,
  createRecordContext,
  ENGLISH_DISPLAY_MESSAGES,
  KEY_INFORMATION_KEYWORDS,
  keyInformationResource,
  keywordsOf,
  monthsBetween,
  renderPhrase,
  toKeyInformationEntry,
  type Resource,
} from '#client/clinical';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import type { WorkerContext } from '../../../../dashboard/app/worker/rpc/context.ts';
import { doctorCalls } from '../../../../dashboard/app/worker/doctor/calls.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { entryCalls } from '../../../../dashboard/app/worker/entry/calls.ts';
import type {
  BannerView,
  KeyInformationSectionView,
} from '../../../../dashboard/app/worker/record/key-information.ts';
import { patientSummaryView } from '../../../../dashboard/app/worker/record/patient-summary.ts';
import { openClinic, registerAndApprove, type Clinic } from '../../sdk/support/clinic.ts';
import { allergyFixture, fakeWorkerContext, uploadRecordFixture } from './helpers.ts';
import { until } from '../../../until.ts';
import { firstRows } from '../../../tier.ts';

const CATEGORY_SYSTEM = 'http://terminology.hl7.org/CodeSystem/observation-category';
const FIXTURES = new URL('../../../fixtures/fhir/', import.meta.url);

const NONE_KNOWN = allergyFixture('No known allergy', {
  code: { coding: [{ system: 'http://snomed.info/sct', code: '716186003' }] },
});
const OLD_FACTS = [
  allergyFixture('Amoxicillin', { onsetDateTime: '1961-04-02' }),
  { resourceType: 'Condition', code: { text: 'Type 1 diabetes' }, onsetDateTime: '1995-02' },
  { resourceType: 'MedicationStatement', medicationCodeableConcept: { text: 'Warfarin' }, status: 'active' },
  { resourceType: 'Device', type: { text: 'Cardiac pacemaker' }, patient: { reference: 'Patient/1' } },
  { resourceType: 'Flag', status: 'active', code: { text: 'Difficult airway' } },
  {
    resourceType: 'Observation',
    status: 'final',
    category: [{ coding: [{ code: 'laboratory' }] }],
    code: { coding: [{ system: 'http://loinc.org', code: '882-1' }], text: 'Blood group' },
    valueCodeableConcept: { text: 'O negative' },
    effectiveDateTime: '1988-01-01',
  },
];
const fileOf = (resources: readonly object[]): File => {
  const entry = resources.map((resource) => ({ resource }));
  const bundle = { resourceType: 'Bundle', type: 'collection', entry };
  return new File([JSON.stringify(bundle, null, 1)], 'record.json');
};

let clinic: Clinic;
let maria: WorkerContext;
const allergiesIn = (banner: BannerView): string =>
  bannerLines(banner, ENGLISH_DISPLAY_MESSAGES).at(-1) ?? '';
const allergies = async () =>
  allergiesIn((await recordCalls['record.getKeyInformation'](maria, { patient: '' })).banner);
const linesIn = (sections: readonly KeyInformationSectionView[]): Record<string, string[]> =>
  Object.fromEntries(
    sections.map(({ section, lines }) => [
      section,
      lines
        .filter(({ kind }) => kind !== 'omitted' && kind !== 'warning')
        .map(({ text }) => renderPhrase(text, ENGLISH_DISPLAY_MESSAGES)),
    ]),
  );
const write = async (by: PhrClient, ...resources: object[]) => {
  await by.records.upload({ patient: clinic.maria.keys.id, records: resources.map(uploadRecordFixture) });
};
const summary = async () => {
  const { records, keys } = clinic.maria;
  const selection = { patient: keys.id, categories: ['emergency'], months: ['all'] };
  const { hits } = await records.search({ ...selection, keywords: 'summary:emergency' });
  const current = hits.filter(({ amendedBy }) => amendedBy === null);
  expect(current).toHaveLength(1);
  const view = patientSummaryView(await records.open(current[0]!))!;
  const page = await recordCalls['record.recordView'](maria, {
    patient: '',
    record: toHex(current[0]!.recordId),
  });
  expect(page.summary).toEqual(view);
  return view;
};

beforeAll(async () => {
  clinic = await openClinic();
  maria = fakeWorkerContext(clinic.maria);
});

describe('allergies in the patient banner', () => {
  it('the banner shows "none" only if that was recorded, and never if any allergy exists, however old', async () => {
    expect(await allergies()).toBe('Allergies: no information in these records');
    await write(clinic.maria, NONE_KNOWN);
    expect(await allergies()).toMatch(/^Allergies: none known \(/);
  });
});

describe('an emergency summary', () => {
  it('includes entries from any year, and rewrites the summary when an import adds more', async () => {
    await patientCalls['patient.enableEmergencyAccess'](maria);
    const before = await summary();
    expect(linesIn(before.sections)['allergies']).toEqual([expect.stringMatching(/^none known \(/)]);
    const input = { file: fileOf(OLD_FACTS) };
    expect(await patientCalls['patient.importFile'](maria, input)).toMatchObject({ isDone: true, stored: 6 });
    const { sections, asOf } = await summary();
    expect(asOf).toBeGreaterThanOrEqual(before.asOf!);
    expect(linesIn(sections)).toMatchObject({
      allergies: [expect.stringContaining('Amoxicillin')],
      alerts: ['Difficult airway'],
      conditions: [expect.stringContaining('Type 1 diabetes')],
      drugs: [expect.stringContaining('Warfarin')],
      devices: [expect.stringContaining('Cardiac pacemaker')],
      'blood-group': [expect.stringContaining('O negative')],
    });
  });

  it('rewrites the summary when the doctor views a record that another program has added to', async () => {
    const records = [uploadRecordFixture(allergyFixture('Latex', { recordedDate: '2026-12-01' }))];
    await clinic.maria.records.upload({ patient: clinic.maria.keys.id, records }, { summary: 'later' });
    expect(linesIn((await summary()).sections)['allergies']).toHaveLength(1);
    await recordCalls['record.getKeyInformation'](fakeWorkerContext(clinic.alice, 'doctor'), {
      patient: toHex(clinic.maria.keys.id),
    });
    await until(async () => expect(linesIn((await summary()).sections)['allergies']).toHaveLength(2));
  });

  it('writes the summary only once when two pages both find it missing', async () => {
    const client = await registerAndApprove(clinic.network, 'sara', 'patient');
    const patient = client.keys.id;
    await client.emergencies.optIn({ patient });
    await client.records.upload(
      { patient, records: [uploadRecordFixture(allergyFixture('Latex'))] },
      { summary: 'later' },
    );
    await Promise.all([client.emergencies.refresh(patient), client.chart({ patient }).keepUp()]);
    const { hits } = await client.records.search({ patient, categories: ['emergency'], keywords: '*' });
    expect(hits).toHaveLength(1);
  });

  it("includes a doctor's entries after a key renewal, and warns while an open emergency blocks the update", async () => {
    const { alice, bob, network } = clinic;
    const patient = clinic.maria.keys.id;
    const vouching = network.client(network.administrators[1]![0], { node: 1 });
    const begin = async () => {
      const request = {
        patient,
        reason: 'ETREAT',
        text: 'found unconscious',
        lifetimeMs: 3_600_000,
      } as const;
      const { emergency } = await bob.emergencies.request(request);
      await vouching.emergencies.countersign(emergency);
      return emergency;
    };
    const found = async (emergency: Uint8Array) => {
      const opened = await doctorCalls['doctor.openEmergencyAsDoctor'](fakeWorkerContext(bob), {
        id: toHex(emergency),
      });
      return { allergies: linesIn(opened.summary!.sections)['allergies']!.join(), gap: opened.gap };
    };
    const doctor = fakeWorkerContext(alice, 'doctor');
    const isMissed = () => entryCalls['entry.isSummaryOutdated'](doctor, { patient: toHex(patient) });
    const first = await begin();
    await alice.care.startGeneration(patient);
    await write(alice, allergyFixture('Strawberry', { recordedDate: '2026-12-02' }));
    expect(await found(first)).toEqual({
      allergies: expect.not.stringContaining('Strawberry'),
      gap: 'behind',
    });
    expect(await isMissed()).toBe(true);
    await bob.emergencies.end(first);
    const entry = toKeyInformationEntry(allergyFixture('Sesame') as Resource)!;
    await entryCalls['entry.saveEntry'](doctor, { patient: toHex(patient), record: '', entry });
    expect(await isMissed()).toBe(false);
    const second = await begin();
    expect(await found(second)).toEqual({
      allergies: expect.stringMatching(/^(?=.*Strawberry)(?=.*Sesame)/),
      gap: null,
    });
    await bob.emergencies.end(second);
  });

  it('shows no date for undated entries, and shows entries that belong to none of its sections', () => {
    const condition = { resourceType: 'Condition', code: { text: 'Infarction' } };
    const note = { resourceType: 'Communication', payload: [{ contentString: 'Call her son' }] };
    const document = {
      resourceType: 'Bundle',
      entry: [{ resource: { resourceType: 'Composition' } }, { resource: condition }, { resource: note }],
    };
    const resource = new TextEncoder().encode(JSON.stringify(document));
    const view = patientSummaryView({
      keywords: [],
      mediaType: 'application/fhir+json',
      resource,
    } as unknown as OpenedRecord)!;
    expect(view.asOf).toBeNull();
    expect(linesIn(view.sections)).toMatchObject({
      allergies: ['no information in these records'],
      conditions: ['Infarction, no date'],
    });
    expect(view.others).toMatchObject([{ type: 'Communication', written: '' }]);
  });
});

describe('the banner of the doctor in charge', () => {
  it('shows an allergy from 1961 despite an old "no allergies" record, and shows a new allergy immediately', async () => {
    const alice = fakeWorkerContext(clinic.alice, 'doctor');
    const patient = toHex(clinic.maria.keys.id);
    const seen = async () =>
      allergiesIn((await recordCalls['record.getKeyInformation'](alice, { patient })).banner);
    expect(await seen()).toMatch(/^Allergies: .*Amoxicillin/);
    await write(clinic.maria, allergyFixture('Peanut', { criticality: 'high', recordedDate: '2026-12-02' }));
    expect(await seen()).toMatch(/^Allergies: Peanut \(high risk\).*Amoxicillin/);
  });
});

describe('a manual key information entry', () => {
  const entry = {
    kind: 'allergy',
    name: 'Kiwi',
    detail: 'Rash',
    severity: 'mild',
    since: '2009',
    isOver: false,
    note: '',
    isNone: false,
  } as const;
  const listed = async () =>
    linesIn((await recordCalls['record.getKeyInformation'](maria, { patient: '' })).sections)[
      'allergies'
    ]?.join('; ');

  it('the patient can write an entry, her doctor can correct it, it can be marked as an error, and others cannot access it', async () => {
    const patient = toHex(clinic.maria.keys.id);
    const alice = fakeWorkerContext(clinic.alice, 'doctor');
    const { id } = await entryCalls['entry.saveEntry'](maria, { patient: '', record: '', entry });
    expect(await listed()).toMatch(/Kiwi.*Rash/);
    expect(await entryCalls['entry.readEntry'](alice, { patient, record: id })).toEqual(entry);
    const better = { ...entry, name: 'Kiwi fruit', severity: 'severe' } as const;
    const next = await entryCalls['entry.saveEntry'](alice, { patient, record: id, entry: better });
    expect(await listed()).toMatch(/Kiwi fruit.*severe/);
    expect(await listed()).not.toContain('mild');
    await entryCalls['entry.markEnteredInError'](maria, { patient: '', record: next.id });
    expect(await listed()).toMatch(
      /Kiwi fruit: Rash, severe.*Entered in error: Kiwi fruit \(patient’s correction/,
    );
    await entryCalls['entry.markEnteredInError'](alice, { patient, record: next.id });
    expect(await listed()).not.toContain('Kiwi');
    const bob = fakeWorkerContext(clinic.bob, 'doctor');
    await expect(entryCalls['entry.saveEntry'](bob, { patient, record: '', entry })).rejects.toMatchObject({
      code: 'no-access',
    });
  });

  it('a correction keeps the codes and additional reactions of the original entry', () => {
    const code = { coding: [{ system: 'http://snomed.info/sct', code: '764146007', display: 'Penicillin' }] };
    const reaction = [{ manifestation: [{ text: 'Hives' }] }, { manifestation: [{ text: 'Anaphylaxis' }] }];
    const stored = { resourceType: 'AllergyIntolerance', id: 'a', code, reaction, onsetString: 'as a child' };
    const by = {
      id: 'b',
      subject: 'Patient/1',
      author: '1',
      isProfessional: true,
      now: '2026-12-24T08:00:00Z',
    };
    const read = toKeyInformationEntry(stored)!;
    expect(keyInformationResource({ ...read, note: 'Ask her' }, by, stored)).toMatchObject({
      ...stored,
      note: [{ text: 'Ask her' }],
    });
    const changed = keyInformationResource({ ...read, detail: 'Rash', since: '1961' }, by, stored);
    expect(changed).toMatchObject({ id: 'a', code, onsetDateTime: '1961' });
    expect(changed['reaction']).toEqual([{ manifestation: [{ text: 'Rash' }] }, reaction[1]]);
    expect(changed).not.toHaveProperty('onsetString');
  });
});

describe('a share that is too large for one grant', () => {
  it('shows the grants as one share to issuer and recipient, names the patient, and revokes them together', async () => {
    const patient = toHex(clinic.maria.keys.id);
    vi.useFakeTimers({ toFake: ['Date'], now: clinic.network.timeMs });
    try {
      const name = [{ family: 'Keller', given: ['Maria'] }];
      await write(clinic.maria, { resourceType: 'Patient', id: patient, name, birthDate: '1971-03-09' });
      // The diabetes diagnosis from 1995 is outside these months, but is still shared.
      const months = [...monthsBetween('2024-01', '2026-12'), 'all'];
      const { grant } = await patientCalls['patient.share'](maria, {
        delegate: toHex(clinic.bob.keys.id),
        categories: ['allergy', 'condition', 'vital-signs'],
        months,
        includeCurrent: true,
        purpose: 'TREAT',
        expiresAtMs: clinic.network.timeMs + 86_400_000,
        message: 'Please call her.',
      });
      const bob = fakeWorkerContext(clinic.bob, 'doctor');
      const shares = async () => await doctorCalls['doctor.listSharedWithMe'](bob);
      const person = { name: 'KELLER, Maria', born: '1971-03-09' };
      const categories = expect.arrayContaining(['allergy', 'condition', 'vital-signs']);
      expect(await shares()).toMatchObject([
        { id: grant, state: 'running', message: 'Please call her.', person, categories },
      ]);
      expect(await clinic.bob.sharing.received()).toHaveLength(2);
      const shared = { patient: '', grant };
      const { sections, banner } = await recordCalls['record.getKeyInformation'](bob, shared);
      expect(banner.name).toBe('KELLER, Maria');
      expect(linesIn(sections)['allergies']?.join()).toContain('Latex');
      expect(linesIn(sections)['conditions']?.join()).toContain('Type 1 diabetes');
      expect(banner.gap).toBeNull();
      // The share is read like an ordinary chart (list, search and record page), and shows only what is
      // shared.
      const list = async (...keywords: string[]) =>
        (await recordCalls['record.buildRecordList'](bob, { ...shared, keywords, count: 60 })).rows;
      const [latex] = await list('late');
      const page = { ...shared, record: latex!.id };
      expect((await recordCalls['record.recordView'](bob, page)).json).toContain('Latex');
      expect(await list('warfarin')).toEqual([]);
      const [warfarin] = (
        await recordCalls['record.buildRecordList'](maria, { patient: '', keywords: ['warfarin'], count: 1 })
      ).rows;
      await expect(
        recordCalls['record.recordView'](bob, { ...page, record: warfarin!.id }),
      ).rejects.toMatchObject({
        code: 'not-found',
      });
      await expect(entryCalls['entry.markEnteredInError'](bob, { ...page, patient })).rejects.toMatchObject({
        code: 'no-access',
      });
      expect(await patientCalls['patient.listGrants'](maria)).toMatchObject([{ id: grant, categories }]);
      await patientCalls['patient.revokeShare'](maria, { grant });
      expect(await shares()).toEqual([]);
      expect(await doctorCalls['doctor.listEndedShares'](bob, { limit: 1 })).toMatchObject({
        rows: [{ id: grant, state: 'revoked', person, categories }],
        hasOlder: false,
      });
      // Even records that Bob had already opened are now inaccessible.
      await expect(recordCalls['record.recordView'](bob, page)).rejects.toMatchObject({ code: 'no-access' });
      expect((await clinic.bob.sharing.received()).every(({ revokedHeight }) => revokedHeight !== null)).toBe(
        true,
      );
    } finally {
      vi.useRealTimers();
    }
  });
});

describe("a Synthea patient's whole record", () => {
  it.each(
    firstRows(
      readdirSync(FIXTURES).filter((name) => name.endsWith('.json')),
      1,
    ),
  )('every entry is listed and can be found by search: %s', async (name) => {
    const { network } = clinic;
    const owner = fakeWorkerContext(await registerAndApprove(network, name.slice(0, 4), 'patient'));
    const bytes = readFileSync(new URL(name, FIXTURES));
    const input = { file: new File([bytes], name), format: 'bundle' } as const;
    const { stored: taken, rejected } = await patientCalls['patient.importFile'](owner, input);
    expect(taken).toBeGreaterThan(150);
    expect(rejected).toBe(0);
    const first = await recordCalls['record.buildRecordList'](owner, { patient: '', count: 60 });
    expect(first.rows.length + first.left).toBe(taken);
    expect(first.left).toBeGreaterThan(0);
    const all = await recordCalls['record.buildRecordList'](owner, {
      patient: '',
      count: first.rows.length + first.left,
    });
    expect(new Set(all.rows.map(({ id }) => id)).size).toBe(taken);
    expect(all).toMatchObject({ left: 0, isComplete: true });
    // Each record is found by its kind, whatever its year.
    const types = Map.groupBy(all.rows, ({ read }) => read?.type ?? '');
    for (const [type, rows] of types) {
      const keywords = [`type:${type}`];
      const found = await recordCalls['record.buildRecordList'](owner, {
        patient: '',
        keywords,
        count: taken,
      });
      expect(found.rows.map(({ id }) => id).toSorted(), type).toEqual(rows.map(({ id }) => id).toSorted());
    }
  });
});

describe('imported CDA documents', () => {
  it('quotes CDA documents on the pages and in the stored emergency summary', async () => {
    const client = await registerAndApprove(clinic.network, 'tomas', 'patient');
    const tomas = fakeWorkerContext(client);
    await patientCalls['patient.enableEmergencyAccess'](tomas);
    for (const [day, allergen] of [
      ['20250101', 'Penicillin'],
      ['20260313', 'Latex'],
    ]) {
      const section = `<section><code code="48765-2"/><title>Cave</title><text>${allergen}</text></section>`;
      const xml = `<ClinicalDocument xmlns="urn:hl7-org:v3"><title>Letter</title><effectiveTime value="${day}"/><component><structuredBody><component>${section}</component></structuredBody></component></ClinicalDocument>`;
      await patientCalls['patient.importFile'](tomas, { file: new File([xml], 'letter.xml') });
    }
    const { banner } = await recordCalls['record.getKeyInformation'](tomas, { patient: '' });
    expect(allergiesIn(banner)).toBe(
      'Allergies: Letter, 13-Mar-2026, Cave: “Latex”; Letter, 01-Jan-2025, Cave: “Penicillin”',
    );
    const selection = { patient: client.keys.id, categories: ['emergency'], months: ['all'] };
    const { hits } = await client.records.search({ ...selection, keywords: 'summary:emergency' });
    const stored = await client.records.open(hits.find(({ amendedBy }) => amendedBy === null)!);
    expect(allergiesIn(patientSummaryView(stored)!.banner)).toMatch(/Latex.*Penicillin|Penicillin.*Latex/);
  });
});

describe('the records opened for the key information', () => {
  it('include every current entry, in every display test case', () => {
    const wanted = new Set(KEY_INFORMATION_KEYWORDS.map(normaliseKeyword));
    const cases = readFileSync(new URL('../../../fixtures/reading/cases.jsonl', import.meta.url), 'utf8');
    const records = cases
      .trim()
      .split('\n')
      .map((line) => (JSON.parse(line) as { record: object[] }).record);
    const held = records.flatMap((record) =>
      buildKeyInformation(createRecordContext(record, { nowMs: Date.parse('2026-12-18') })).flatMap(
        ({ items }) => items.map(({ resource }) => resource),
      ),
    );
    const missed = held.filter(
      (resource) =>
        !keywordsOf(resource, { category: 'other', month: 'all' }).some((keyword) => wanted.has(keyword)),
    );
    expect(missed).toEqual([]);
    expect(held.length).toBeGreaterThan(80);
  });

  it('skips repeated smoking statuses, which are recorded at every visit', () => {
    const smoking = {
      resourceType: 'Observation',
      code: { text: 'Tobacco smoking status' },
      valueString: 'Never',
    };
    const keywords = keywordsOf(smoking, { category: 'vital-signs', month: 'all' });
    expect(keywords).toContain('status');
    expect(KEY_INFORMATION_KEYWORDS.map(normaliseKeyword).filter((one) => keywords.includes(one))).toEqual(
      [],
    );
  });
});

describe('a month with hundreds of results', () => {
  it('ends the list at a day boundary, and shows the number of remaining results', async () => {
    const network = clinic.network;
    const nina = await registerAndApprove(network, 'nina', 'patient');
    const results = Array.from({ length: 230 }, (_, i) => ({
      resourceType: 'Observation',
      status: 'final',
      category: [{ coding: [{ system: CATEGORY_SYSTEM, code: 'laboratory' }] }],
      code: { text: 'Glucose' },
      effectiveDateTime: `2026-11-${10 + Math.floor(i / 23)}T08:${10 + (i % 23)}:00Z`,
      valueQuantity: { value: i, unit: 'mg/dL' },
    }));
    await nina.records.upload({ patient: nina.keys.id, records: results.map(uploadRecordFixture) });
    const listed = async (count: number): Promise<number[]> => {
      const chart = await recordCalls['record.buildRecordList'](fakeWorkerContext(nina), {
        patient: '',
        categories: ['laboratory'],
        count,
      });
      return [chart.rows.length, chart.left];
    };
    expect(await listed(60)).toEqual([207, 23]);
    expect(await listed(260)).toEqual([230, 0]);
  });
});

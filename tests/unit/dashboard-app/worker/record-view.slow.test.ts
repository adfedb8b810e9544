/** A record's page and the list on a device that has opened nothing else. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import type { Resource } from '#client/clinical';
import type { Chart } from '#client/sdk';
import { addNote } from '../../../../dashboard/app/worker/doctor/notes.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { withGaps } from '../../../../dashboard/app/worker/record/proof.ts';
import { identityOnlyView } from '../../../../dashboard/app/worker/record/key-information.ts';
import { requireReadAccess } from '../../../../dashboard/app/worker/record/resolve-access.ts';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';
import { fakeWorkerContext } from './helpers.ts';

let world: World;
let chart: Chart;

beforeAll(async () => {
  world = await World.open();
  chart = (await world.as('pat')).chart();
  await world.assign('alice');
});
afterAll(() => world[Symbol.dispose]());

const OWN = { patient: '' };
const newDevice = async () => fakeWorkerContext(await world.fresh('pat'));
const create = async (resource: Resource) => toHex((await chart.create(resource)).recordId);
const view = async (record: string) =>
  await recordCalls['record.recordView'](await newDevice(), { ...OWN, record });
const lab = (resourceType: string, id: string, text: string, more: object): Resource => ({
  resourceType,
  id,
  status: 'final',
  category: [{ coding: [{ code: resourceType === 'Observation' ? 'laboratory' : 'LAB' }] }],
  code: { text },
  effectiveDateTime: '2020-03-04',
  ...more,
});
const mmol = (value: number) => ({ valueQuantity: { value, unit: 'mmol/L' } });

it('shows a report with its results, and judges a result by its report, panel and specimen', async () => {
  await create({ resourceType: 'Specimen', id: 'csf', type: { text: 'Cerebrospinal fluid' } });
  const ids = [];
  for (const resource of [
    lab('Observation', 'na', 'Sodium', mmol(110)),
    lab('Observation', 'glucose', 'Glucose', { ...mmol(2), specimen: { reference: 'Specimen/csf' } }),
    lab('DiagnosticReport', 'renal', 'Renal panel', { result: [{ reference: 'Observation/k' }] }),
    lab('Observation', 'member', 'Potassium', mmol(9)),
    lab('Observation', 'k', 'Potassium', mmol(6.9)),
    lab('Observation', 'panel', 'Urine electrolytes', { hasMember: [{ reference: 'Observation/member' }] }),
    lab('DiagnosticReport', 'urine', 'Urine chemistry', { result: [{ reference: 'Observation/na' }] }),
  ])
    ids.push(await create(resource));
  const pages = await Promise.all(ids.slice(0, 4).map(view));
  expect(pages.map(({ read }) => read?.flags[0])).toEqual([undefined, undefined, 'critical', undefined]);
  const query = { ...OWN, keywords: ['type:Observation'], count: 60 };
  const { rows } = await recordCalls['record.buildRecordList'](await newDevice(), query);
  expect(rows.filter(({ read }) => read?.flags.length).map(({ id }) => id)).toEqual([ids[4]]);
});

it('flags a value by the corrected date of birth', async () => {
  const ago = (days: number): string => new Date(world.now - days * DAY_MS).toISOString();
  const baby = { resourceType: 'Patient', id: toHex(world.patient), birthDate: ago(100).slice(0, 10) };
  const { recordId } = await chart.create(baby);
  const record = await create({
    resourceType: 'Observation',
    status: 'final',
    code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
    effectiveDateTime: ago(1),
    valueQuantity: { value: 150, unit: '/min' },
  });
  const device = await newDevice();
  const flags = async () => (await recordCalls['record.recordView'](device, { ...OWN, record })).read?.flags;
  expect(await flags()).toEqual([]);
  await chart.update(recordId, { ...baby, birthDate: '1960-01-01' });
  expect(await flags()).toContain('high');
});

it('shows the file of a consent once', async () => {
  const sourceAttachment = { contentType: 'text/plain', data: btoa('Signed') };
  const record = await create({ resourceType: 'Consent', status: 'active', sourceAttachment });
  expect((await view(record)).attachments).toHaveLength(1);
});

it('offers an uploaded file that follows another rendition', async () => {
  const file = 'ab'.repeat(32);
  const content = [{ data: btoa('Text') }, { url: `urn:phr-mesh:file:${file}` }].map((attachment) => ({
    attachment,
  }));
  const record = await create({ resourceType: 'DocumentReference', status: 'current', content });
  expect((await view(record)).files[0]?.file).toBe(file);
});

it('folds every version of a note that was entered in error', async () => {
  const note = { resourceType: 'DocumentReference', id: 'note', status: 'current', description: 'Note' };
  const first = await chart.create(note);
  const second = await chart.update(first.recordId, { ...note, description: 'Visit' });
  await chart.update(second.recordId, { ...note, status: 'entered-in-error' });
  expect((await view(toHex(first.recordId))).read?.isFolded).toBe(true);
});

it('judges a result by its specimen in a trend and in the access history', async () => {
  const code = { coding: [{ system: 'http://loinc.org', code: '2000-8' }] };
  await create({ resourceType: 'Specimen', id: 'u', type: { text: 'Urine' } });
  const specimen = { reference: 'Specimen/u' };
  const urine = await create(lab('Observation', 'ca-u', '', { code, ...mmol(4), specimen }));
  const record = await create(lab('Observation', 'ca-b', '', { code, ...mmol(2.3) }));
  const trend = await recordCalls['record.getTrend'](await newDevice(), { ...OWN, record });
  const [row] = await recordCalls['record.listRecordsById'](await newDevice(), { ...OWN, ids: [urine] });
  expect([trend.histories, row?.read?.flags]).toEqual([[], []]);
});

it('shows a report with a result of the month before', async () => {
  await create(lab('Observation', 'march', 'Potassium', mmol(7)));
  const report = { effectiveDateTime: '2020-04-01', result: [{ reference: 'Observation/march' }] };
  const record = await create(lab('DiagnosticReport', 'april', 'Renal panel', report));
  expect((await view(record)).read?.flags).toContain('critical');
});

it('keeps all unavailable records when a text search names some of them again', async () => {
  await create({ resourceType: 'Basic' });
  const records = (await chart.records.find({}, {})).hits.slice(0, 1);
  const unavailable = [{ category: 'other', month: 'all', count: 2 }];
  const proof = { height: 1, signers: 3, total: 4, unavailable };
  expect(withGaps(proof, [{ reason: 'unavailable', records }]).unavailable).toEqual(unavailable);
});

it('judges a result by a report that has no category', async () => {
  const when = { effectiveDateTime: '2021-05-06' };
  const record = await create(lab('Observation', 'spinal', 'Glucose', { ...when, ...mmol(1.9) }));
  const report = { ...when, category: undefined, result: [{ reference: 'Observation/spinal' }] };
  await create(lab('DiagnosticReport', 'fluid', 'CSF chemistry', report));
  const query = { ...OWN, categories: ['laboratory'], count: 60 };
  const { rows } = await recordCalls['record.buildRecordList'](await newDevice(), query);
  const { results } = await recordCalls['record.getLatestMeasurements'](await newDevice(), OWN);
  expect(rows.find(({ id }) => id === record)?.read?.flags).toEqual([]);
  expect(results.find((one) => one.record === record)?.flags).toEqual([]);
});

it('names the patient of a share whose key information failed to load', async () => {
  const terms = { categories: ['allergy'], months: ['all'], expiresAtMs: world.now + DAY_MS };
  const { grant } = await chart.share({ ...terms, delegate: await world.id('bob') });
  const bob = fakeWorkerContext(await world.as('bob'));
  const access = await requireReadAccess(bob, { ...OWN, grant: toHex(grant) });
  Object.assign(access.share!.coverage.letter, { patient: 'Maria Berg' });
  expect((await identityOnlyView(access, 'unread')).banner.name).toBe('Maria Berg');
});

it.each([
  ['Seen today.\nNo change.', 'Seen today.'],
  [`${'Feels better. '.repeat(4)}Take 100 mg daily.`, `${'Feels better. '.repeat(4)}Take…`],
])('names a note without a title after its first words: %j', async (text, title) => {
  const doctor = fakeWorkerContext(await world.as('alice'), 'doctor');
  const patient = toHex((await world.as('pat')).keys.id);
  const { id } = await addNote(doctor, { patient, title: ' ', text });
  expect((await view(id)).attachments).toMatchObject([{ title, text }]);
});

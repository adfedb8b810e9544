import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Options } from '#cli';
import {
  CATEGORIES,
  createRecordContext,
  documentReference,
  ENGLISH_DISPLAY_MESSAGES,
  parseResource,
  referencesIn,
  resourceListLines,
  withOrigin,
  type Resource,
} from '#client/clinical';
import { openAttached, resourceRecord, type PhrClient } from '#client/sdk';
import { toHex, utf8 } from '#crypto';
import type { ExportFormat } from '../../../cli/commands/export/run.ts';
import { importFilesAs } from '../../../cli/commands/import/import-files.ts';
import { listImportInputs } from '../../../cli/commands/import/input-files.ts';
import type { ImportReportJson } from '../../../cli/commands/import/report.ts';
import { writeFileAtomically } from '../../../cli/files/atomic-write.ts';
import { fc } from '../../seeded.ts';
import { fhirPackageErrors, medplumErrors } from '../clinical/fhir-validators.ts';
import { openClinic, registerAndApprove, type Clinic } from '../sdk/support/clinic.ts';
import { runExportIn } from './run-export.ts';
import { phr } from './run-phr.ts';

const cwd = mkdtempSync(join(tmpdir(), 'phr-round-trip-'));
afterAll(() => rmSync(cwd, { recursive: true }));
const TIME_MS = Date.UTC(2026, 11, 18);
const LETTER = utf8('Dear colleague');
let clinic: Clinic;
let serial = 0;
beforeAll(async () => {
  clinic = await openClinic();
});
const newPatient = (): Promise<PhrClient> =>
  registerAndApprove(clinic.network, `p${(serial += 1)}`, 'patient');

interface Hospital {
  readonly drug: string;
  /** How the hospital's file identifies its resources. */
  readonly form: 'server' | 'list';
  readonly indent: number;
}

/** Every hospital uses the same ids, and the same bytes for its Patient. */
function hospitalFile({ drug, form, indent }: Hospital): string {
  const subject = { reference: 'Patient/1' };
  const resources = [
    { resourceType: 'Patient', id: '1', gender: 'female' },
    { resourceType: 'Encounter', id: '1', status: 'finished', class: { code: drug }, subject },
    { resourceType: 'Medication', id: '1', code: { text: drug } },
    {
      resourceType: 'MedicationRequest',
      id: '1',
      status: 'active',
      intent: 'order',
      subject,
      encounter: { reference: 'Encounter/1' },
      authoredOn: '2026-12-01',
      medicationReference: { reference: 'Medication/1' },
      dosageInstruction: [{ text: form === 'server' ? 'one daily' : `${drug.length} mg` }],
    },
  ];
  const entry = resources.map((resource) => ({
    fullUrl: `https://${drug.toLowerCase()}.example/fhir/${resource.resourceType}/1`,
    resource,
  }));
  const json = form === 'server' ? { resourceType: 'Bundle', type: 'collection', entry } : resources;
  writeFileSync(join(cwd, `${drug}.json`), JSON.stringify(json, undefined, indent));
  return `${drug}.json`;
}

async function importInto(
  client: PhrClient,
  name: string,
): Promise<{ uploaded: number; filesMissing: number }> {
  const reports: ImportReportJson[] = [];
  const out = (text: string): void => void reports.push(JSON.parse(text) as ImportReportJson);
  const io = { out, err: () => undefined, cwd, signal: new AbortController().signal };
  const args = { options: new Options({ json: true }, cwd), positionals: [name], io };
  expect(await importFilesAs(args, client, await listImportInputs(cwd, [name]), {})).toBe(0);
  const sum = (count: (report: ImportReportJson) => number): number =>
    reports.reduce((all, one) => all + count(one), 0);
  return {
    uploaded: sum((one) => one.uploaded),
    filesMissing: sum((one) => one.rejected['file-missing'] ?? 0),
  };
}

async function exportFrom(client: PhrClient, format: ExportFormat): Promise<string> {
  const name = `${format}-${(serial += 1)}`;
  const run = { client, format, patient: client.keys.id, timeMs: TIME_MS, options: {} };
  if (format === 'bulk') await runExportIn(cwd, { ...run, folder: join(cwd, name), write: () => undefined });
  else await writeFileAtomically(join(cwd, name), (write) => runExportIn(cwd, { ...run, write }));
  return name;
}

/** The rows of the record list, and the text of the record's files. */
async function recordOf(client: PhrClient): Promise<{ lines: string[]; files: string[] }> {
  const patient = client.keys.id;
  const { hits } = await client.records.search({ patient, categories: CATEGORIES, keywords: '*' });
  const records = await client.records.openAll(hits);
  const resources = records.map(({ resource, origin }) => withOrigin(parseResource(resource), origin));
  const files: string[] = [];
  for (const { stored } of (await openAttached(client.files, { patient, records })).found)
    for await (const piece of stored.pieces()) files.push(new TextDecoder().decode(piece));
  const context = createRecordContext(resources, { nowMs: TIME_MS });
  return { lines: resourceListLines(context, ENGLISH_DISPLAY_MESSAGES).toSorted(), files };
}

/**
 * Checks references by the rules of FHIR R4, Bundle, "Resolving references in Bundles", without the product's
 * resolver.
 */
function expectValidAndResolved(name: string): void {
  const bundle = JSON.parse(readFileSync(join(cwd, name), 'utf8')) as {
    entry: { fullUrl: string; resource: Resource }[];
  };
  const urls = bundle.entry.map(({ fullUrl }) => fullUrl);
  const targets = bundle.entry.flatMap(({ fullUrl, resource }) =>
    referencesIn(resource).map((text) =>
      text.includes(':') ? text : fullUrl.replace(/[^/]+\/[^/]+$/, text),
    ),
  );
  expect(targets.filter((url) => !urls.includes(url))).toEqual([]);
  // Medplum's validator is loaded with the definitions of a few types only.
  const people = {
    ...bundle,
    entry: bundle.entry.filter(({ resource }) => /^(?:Patient|Composition)$/.test(resource.resourceType)),
  };
  expect([...medplumErrors(people), ...fhirPackageErrors(bundle)]).toEqual([]);
}

async function patientWith(hospitals: readonly Hospital[]): Promise<PhrClient> {
  const client = await newPatient();
  for (const hospital of hospitals) await importInto(client, hospitalFile(hospital));
  const subject = `Patient/${toHex(client.keys.id)}`;
  const allergy = { resourceType: 'Condition', subject: { reference: subject }, code: { text: 'Asthma' } };
  await client.createResource(allergy);
  const letter = {
    id: 'letter',
    subject,
    contentType: 'text/plain',
    title: 'Letter',
    date: '2026-11-22T10:00:00Z',
  };
  await client.files.upload({
    patient: client.keys.id,
    mediaType: letter.contentType,
    source: { size: LETTER.length, read: async (from, to) => LETTER.slice(from, to) },
    describe: (place) => resourceRecord(documentReference({ ...letter, ...place })),
  });
  return client;
}

const layout = fc.record({
  form: fc.constantFrom('server' as const, 'list' as const),
  indent: fc.constantFrom(0, 2),
});
const hospitals = fc
  .tuple(layout, layout)
  .map((layouts) => layouts.map((one, i) => ({ ...one, drug: ['Warfarin', 'Metformin'][i] ?? '' })));
const twoServers = ['Warfarin', 'Metformin'].map((drug): Hospital => ({ drug, form: 'server', indent: 2 }));
const twoLists = twoServers.map((one): Hospital => ({ ...one, form: 'list' }));

describe('export, then import', () => {
  it('reproduces the record in the same account and in another, in every lossless format', async () => {
    const property = fc.property(hospitals, async (all) => {
      const client = await patientWith(all);
      const record = await recordOf(client);
      for (const { drug } of all)
        expect(record.lines.filter((line) => line.includes(drug)).length).toBeGreaterThan(1);
      for (const hospital of all) expect((await importInto(client, hospitalFile(hospital))).uploaded).toBe(0);
      for (const format of ['bundle', 'ndjson', 'bulk', 'everything', 'archive', 'ips'] as const) {
        const name = await exportFrom(client, format);
        if (['bundle', 'everything', 'ips'].includes(format)) expectValidAndResolved(name);
        expect(await importInto(client, name), format).toEqual({ uploaded: 0, filesMissing: 0 });
        if (format === 'ips') continue;
        const hasFiles = format === 'everything' || format === 'archive';
        const other = await newPatient();
        expect((await importInto(other, name)).filesMissing, format).toBe(hasFiles ? 0 : 1);
        expect(await recordOf(other), format).toEqual({ ...record, files: hasFiles ? record.files : [] });
        expect(await phr(['read', name], { cwd }), format).not.toMatchObject({
          err: expect.stringContaining('somebody'),
        });
      }
    });
    await fc.assert(property, {
      numRuns: 3,
      examples: [[twoServers], [twoLists]],
      endOnFailure: true,
    });
  });

  it('stores no duplicates when re-importing a file whose records were first stored without their origin', async () => {
    const client = await newPatient();
    const resource = { resourceType: 'Medication', id: '1', code: { text: 'Warfarin' } };
    const text = JSON.stringify(resource, undefined, 2);
    await client.records.uploadOnce({
      patient: client.keys.id,
      records: [resourceRecord(resource, { bytes: utf8(text) })],
    });
    const entry = `{"fullUrl":"https://north.example/Medication/1","resource":${text}}`;
    writeFileSync(join(cwd, 'old.json'), `{"resourceType":"Bundle","type":"collection","entry":[${entry}]}`);
    expect((await importInto(client, 'old.json')).uploaded).toBe(0);
  });
});

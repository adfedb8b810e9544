import { readFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Medplum from '@medplum/core';
import { toHex } from '#crypto';
import type { UploadRecord } from '#client/sdk';
import { createRouterCaller, createTestRouter, fhirUploadRecord } from '../../unit/fhir/router-fixture.ts';
import { openClinic } from '../../unit/sdk/support/clinic.ts';

/**
 * Benchmarks searches through the FHIR server over a long record, in one process without a network or HTTP:
 *
 * node tests/bench/client/fhir-search.ts [resources, default 5000] [runs per query, default 50] [reference
 * folder]
 *
 * The reference is another server, which gets the same queries in the same run:
 *
 * npm install --prefix /tmp/reference @medplum/{core,definitions,fhir-router}@5.2.13
 *
 * All times are processor times. Each query checks the proven log for new records, as it does at a node. The
 * first query opens the whole record.
 */
const RESOURCES = Number(process.argv[2] ?? 5000);
const RUNS = Number(process.argv[3] ?? 50);
const REFERENCE = process.argv[4];
const WARM_MS_MAX = 300;
const CODES = ['4548-4', '2339-0', '718-7', '2160-0', '2823-3'] as const;
const DAY_MS = 24 * 3_600_000;

const print = (text: string): void => void process.stdout.write(`${text}\n`);

function records(subject: string): UploadRecord[] {
  return Array.from({ length: RESOURCES }, (_, i) =>
    fhirUploadRecord({
      resourceType: 'Observation',
      id: `r-${i}`,
      status: 'final',
      category: [
        {
          coding: [
            { system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: 'laboratory' },
          ],
        },
      ],
      code: {
        coding: [{ system: 'http://loinc.org', code: CODES[i % CODES.length] }],
        text: `Test ${i % 50}`,
      },
      subject: { reference: subject },
      effectiveDateTime: new Date(Date.UTC(2026, 10, 20) - i * DAY_MS).toISOString(),
      valueQuantity: {
        value: (i % 100) / 10,
        unit: 'mmol/L',
        system: 'http://unitsofmeasure.org',
        code: 'mmol/L',
      },
    }),
  );
}

const clinic = await openClinic();
const patient = toHex(clinic.maria.keys.id);
print(`Node ${process.version}, load ${loadavg()[0]?.toFixed(1)}; ${RESOURCES} resources are written`);
await clinic.maria.records.upload({ patient: clinic.maria.keys.id, records: records(`Patient/${patient}`) });
const call = createRouterCaller(createTestRouter(clinic.alice));

const begun = process.cpuUsage();
const first = await call('GET', `Observation?patient=${patient}&_summary=count`);
print(`first question, which opens ${first.body.total}: ${(processorMs(begun) / 1000).toFixed(1)} s`);

const questions = [
  `Observation?patient=${patient}&code=http://loinc.org|4548-4&_count=50`,
  `Observation?patient=${patient}&date=ge2025-01-01&_sort=-date&_count=50`,
  `Observation?category=laboratory&value-quantity=gt9&_sort=-date&_count=50`,
  `Patient/${patient}/$everything?_count=50`,
];
for (const question of questions) {
  const ask = async (): Promise<number> => (await call('GET', question)).body.total;
  if ((await measured(question, ask)) > WARM_MS_MAX) process.exitCode = 1;
}
if (REFERENCE !== undefined) {
  const all = (await call('GET', `Patient/${patient}/$everything`)).body.entry ?? [];
  const search = await openReference(
    REFERENCE,
    all.map(({ resource }) => resource),
  );
  for (const question of questions.slice(0, 2))
    // The reference server takes seconds per query.
    await measured(`in the reference, ${question}`, () => search(question), 1);
}

/** Processor time in milliseconds since the given reading. */
function processorMs(since: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(since);
  return (user + system) / 1000;
}

/** @returns the median processor time of all runs, in milliseconds */
async function measured(question: string, ask: () => Promise<number>, runs = RUNS): Promise<number> {
  const times: number[] = [];
  let total = 0;
  for (let i = 0; i < runs; i += 1) {
    const start = process.cpuUsage();
    total = await ask();
    times.push(processorMs(start));
  }
  times.sort((a, b) => a - b);
  const [middle = 0, late = 0] = [times[Math.floor(runs / 2)], times[Math.floor(runs * 0.95)]];
  const asked = question.replaceAll(patient, '…');
  print(`p50 ${middle.toFixed(0)} ms, p95 ${late.toFixed(0)} ms, ${total} found: ${asked}`);
  return middle;
}

/**
 * Opens the in-memory server of @medplum/fhir-router with the same resources. The package takes 100 MB, so it
 * is not a dependency.
 */
async function openReference(
  folder: string,
  resources: readonly object[],
): Promise<(question: string) => Promise<number>> {
  interface Reference {
    withSeeding(run: () => Promise<void>): Promise<void>;
    createResource(resource: object): Promise<unknown>;
    search(request: unknown): Promise<{ total?: number }>;
  }
  const modules = join(resolve(folder), 'node_modules/@medplum');
  const load = async (file: string): Promise<unknown> =>
    await import(pathToFileURL(join(modules, file)).href);
  const { MemoryRepository } = (await load('fhir-router/dist/esm/index.mjs')) as {
    MemoryRepository: new () => Reference;
  };
  const core = (await load('core/dist/esm/index.mjs')) as typeof Medplum;
  const definitions = (name: string): never =>
    JSON.parse(readFileSync(join(modules, 'definitions/dist/fhir/r4', name), 'utf8')) as never;
  for (const name of ['profiles-types.json', 'profiles-resources.json'])
    core.indexStructureDefinitionBundle(definitions(name));
  core.indexSearchParameterBundle(definitions('search-parameters.json'));
  const repository = new MemoryRepository();
  await repository.withSeeding(async () => {
    for (const resource of resources)
      await repository.createResource(JSON.parse(JSON.stringify(resource)) as object);
  });
  return async (question) =>
    (await repository.search(core.parseSearchRequest(`${question}&_total=accurate`))).total ?? 0;
}

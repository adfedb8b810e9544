/** The released function and report of a research export in NDJSON. */
import { toR4 } from '../fhir-versions/to-r4.ts';
import {
  parseReference,
  referenceKeyOf,
  referenceTextOf,
  resourceKeyOf,
  resourceSubject,
} from '../identity/reference.ts';
import { at, objectsOf, textOf, type Resource } from '../resource.ts';
import type { DatasetSummary } from './dataset.ts';
import type { ResearchDates } from './dates.ts';
import { loadResearch } from './load.ts';

export interface ResearchReport extends Omit<DatasetSummary, 'rows' | 'trends'> {
  /** The number of omitted entries of each type, except those that are part of other rows. */
  readonly leftOut: Readonly<Record<string, number>>;
  /** Always empty: `omissions` has every reason. */
  readonly refused: readonly never[];
}

export function researchReport({ rows: _rows, trends: _trends, ...summary }: DatasetSummary): ResearchReport {
  const leftOut: Record<string, number> = {};
  for (const { type, reason, entries } of summary.omissions)
    if (reason !== 'merged' && entries > 0) leftOut[type] = (leftOut[type] ?? 0) + entries;
  return { ...summary, leftOut, refused: [] };
}

/**
 * Exports resources that are in no chart. Each subject counts as one person, with a new pseudonym.
 * @param write receives one line, including its newline
 */
export async function exportForResearch(
  resources: AsyncIterable<Resource> | Iterable<Resource>,
  init: {
    random: (length: number) => Uint8Array;
    timeMs: number;
    dates?: ResearchDates;
    write: (line: Uint8Array) => void | Promise<void>;
  },
): Promise<ResearchReport> {
  const { ResearchDataset } = await loadResearch();
  const lines: Uint8Array[] = [];
  const dataset = new ResearchDataset(
    { ndjson: (line) => void lines.push(line) },
    init.dates ?? 'years',
    init.timeMs,
  );
  const all: Resource[] = [];
  for await (const resource of resources) all.push(toR4(resource));
  const { drugs = [], rest = [] } = Object.groupBy(all, (one) =>
    one.resourceType === 'Medication' ? 'drugs' : 'rest',
  );
  for (const own of groupByPerson(rest).flatMap(splitByServer)) {
    const entries = [...own, ...drugs].map((resource, i) => ({ id: String(i), writer: '', resource }));
    const hasNoSubject = own.every((one) => one.resourceType !== 'Patient' && personOf(one) === undefined);
    await dataset.add({ secret: init.random(32), entries: () => entries, hasNoSubject });
    for (const line of lines.splice(0)) await init.write(line);
  }
  const summary = await dataset.finish();
  // Every person's entries included all the drugs.
  const omissions = summary.omissions.map((one) =>
    one.type === 'Medication' ? { ...one, entries: drugs.length } : one,
  );
  return researchReport({ ...summary, omissions });
}

/** An identifier stands for a Patient resource only if no other has it. */
function groupByPerson(resources: readonly Resource[]): Resource[][] {
  const owners = new Map<string | undefined, string | undefined>();
  for (const patient of resources.filter(({ resourceType }) => resourceType === 'Patient'))
    for (const key of new Set(objectsOf(patient['identifier']).flatMap((one) => identifierKey(one) ?? [])))
      owners.set(key, owners.has(key) ? undefined : personOf(patient));
  return [...Map.groupBy(resources, (one) => owners.get(personOf(one)) ?? personOf(one)).values()];
}

function identifierKey(identifier: unknown): string | undefined {
  const [system = '', value] = ['system', 'value'].map((name) => textOf(at(identifier, name)));
  return value === undefined ? undefined : `${system}|${value}`;
}

/** `urn:uuid:x` and `Patient/x`, with or without a base URL, are the same person. */
function personOf(resource: Resource): string | undefined {
  const key =
    resource.resourceType === 'Patient' ? resourceKeyOf(resource) : referenceKeyOf(resourceSubject(resource));
  if (key?.startsWith('#')) {
    const person = objectsOf(resource['contained']).find(({ id }) => id === key.slice(1));
    return JSON.stringify({ ...person, id: undefined });
  }
  if (key?.includes('?')) return new URLSearchParams(key.slice(key.indexOf('?'))).get('identifier') ?? key;
  if (key !== undefined) return key.split(/[/:]/).at(-1);
  const subject = resource['subject'] ?? resource['patient'];
  return identifierKey(at(subject, 'identifier')) ?? textOf(at(subject, 'display'));
}

/** Two servers can give the same id to different people. */
function splitByServer(resources: Resource[]): Resource[][] {
  const groups = Map.groupBy(
    resources,
    (one) => parseReference(referenceTextOf(resourceSubject(one)) ?? '').server,
  );
  return [...groups.keys()].filter(Boolean).length > 1 ? [...groups.values()] : [resources];
}

/**
 * A patient's entries as one FHIR Bundle. It has only the newest version of each, because other software would take a
 * corrected dose for a second order. Provenances say who wrote an entry, and what became of it.
 */
import { utf8 } from '#crypto';
import {
  at,
  bundleOf,
  documentReference,
  EntryLinker,
  EXPORT_BASE,
  objectsOf,
  parseJsonKeepingDecimals,
  parseReference,
  PERSON_SYSTEM,
  RECORD_SYSTEM,
  RESOURCE_BYTES_MAX,
  textOf,
  withExactDecimals,
  type ExportEntry,
  type Resource,
} from '#client/clinical';
import { FILE_MANIFEST_TYPE, FILE_PART_TYPE } from '#client/sdk';
import type { PatientRow, VersionRow } from './catalogue.ts';
import { FHIR_JSON, originIn, type PatientDirectory } from './patient-directory.ts';
import { digestOf } from './private-files.ts';
import type { ShownVersion } from './version-text.ts';

const CURRENT = `successor IS NULL AND mediaType NOT IN ('${FILE_PART_TYPE}', '${FILE_MANIFEST_TYPE}')`;
const OPERATIONS = 'http://terminology.hl7.org/CodeSystem/v3-DataOperation';

const encoded = (resource: unknown): Uint8Array => utf8(JSON.stringify(resource));

/** The patient as her writers knew her. Lists name people as `KELLER, Maria`. */
export function patientResource({ id, name, born, number }: PatientRow): Resource {
  const [, family, given] = /^([^,]+), ([^,]+)$/.exec(name) ?? [];
  return {
    resourceType: 'Patient',
    id,
    identifier: [{ system: PERSON_SYSTEM, value: id }, ...(number.trim() === '' ? [] : [{ value: number }])],
    ...(name.trim() !== '' && { name: [{ text: name, ...(family && { family, given: [given] }) }] }),
    ...(/^\d{4}(?:-\d\d){0,2}$/.test(born) && { birthDate: born }),
  };
}

export const patientBundle = (directory: PatientDirectory, known: Resource): AsyncIterable<Uint8Array> =>
  bundleOf(entriesOf(directory, known), { timeMs: Date.now(), repeats: 'adjacent' });

function* entriesOf(directory: PatientDirectory, known: Resource): Generator<ExportEntry> {
  const { catalogue, id: patient } = directory;
  const linker = new EntryLinker();
  let hasPatient = false;
  for (const row of catalogue.versionsOf(patient, CURRENT)) {
    const entry = entryOf(directory, row);
    if (entry) for (const one of [entry, ...absentDrugOf(directory, row)]) linker.note(one);
    hasPatient ||= entry !== undefined && row.key === `Patient/${patient}`;
  }
  if (!hasPatient)
    yield linker.link({
      bytes: withMerges(directory, encoded(known)),
      fullUrl: `${EXPORT_BASE}/Patient/${patient}`,
    });
  const urls = new Set<string>();
  for (const row of catalogue.versionsOf(patient, CURRENT)) {
    const entry = entryOf(directory, row);
    if (entry === undefined) continue;
    const linked = linker.link(entry);
    const wanted = linked.fullUrl ?? (row.key === null ? undefined : `${EXPORT_BASE}/${row.key}`);
    const fullUrl = wanted === undefined || urls.has(wanted) ? urnOf(row.id) : wanted;
    urls.add(fullUrl);
    yield { ...linked, fullUrl };
    yield* provenancesOf(directory, row, fullUrl.replace(`${EXPORT_BASE}/`, ''));
  }
  yield* linker.placeholders();
  yield* linker.person({ known, patient, isStandalone: false });
}

function entryOf(directory: PatientDirectory, row: VersionRow): ExportEntry | undefined {
  const bytes = directory.read(row);
  if (bytes === undefined || bytes.length === 0) return undefined;
  const { record, mediaType: contentType, path: url } = row;
  if (contentType === FHIR_JSON && bytes.length <= RESOURCE_BYTES_MAX)
    return {
      bytes: row.key === `Patient/${directory.id}` ? withMerges(directory, bytes) : bytes,
      record,
      origin: originIn(row),
    };
  const date = new Date(row.timeMs).toISOString();
  const about = { id: record.slice(0, 32), subject: `Patient/${directory.id}`, date, title: 'Document' };
  return { bytes: encoded(documentReference({ ...about, contentType, url, size: bytes.length })), record };
}

/** Stands in for the Medication that a version lacks, so that its reference does not lead to another source's of that id. */
function absentDrugOf(directory: PatientDirectory, row: VersionRow): ExportEntry[] {
  if ((JSON.parse(row.shown ?? '{}') as Partial<ShownVersion>).isFinal !== false) return [];
  const reference = textOf(at(directory.resourceOf(row), 'medicationReference', 'reference'));
  const [resourceType, id] = parseReference(reference ?? '').key.split('/');
  return resourceType === 'Medication'
    ? [{ bytes: encoded({ resourceType, id }), origin: originIn(row) }]
    : [];
}

/** Links her Patient to the accounts that it was merged with. They are in other Bundles, so each is named by its number. */
function withMerges({ catalogue, id }: PatientDirectory, bytes: Uint8Array): Uint8Array {
  const links = (side: 'survivor' | 'duplicate', type: string): object[] =>
    catalogue
      .mergedWith(id, side)
      .map((value) => ({ other: { type: 'Patient', identifier: { system: PERSON_SYSTEM, value } }, type }));
  const survivors = links('survivor', 'replaced-by');
  const added = [...survivors, ...links('duplicate', 'replaces')];
  if (added.length === 0) return bytes;
  const patient = parseJsonKeepingDecimals(new TextDecoder().decode(bytes)) as Resource;
  const link = [...objectsOf(patient['link']), ...added];
  return encoded(withExactDecimals({ ...patient, ...(survivors.length > 0 && { active: false }), link }));
}

function* provenancesOf(
  directory: PatientDirectory,
  row: VersionRow,
  target: string,
): Generator<ExportEntry> {
  const { catalogue } = directory;
  const { id, record, author, authorName, previous } = row;
  const provenance = (code: string, timeMs: number, who: object, more?: object): ExportEntry => {
    const own = digestOf(utf8(`${id} ${code} ${timeMs}`));
    const resource = {
      resourceType: 'Provenance',
      id: own,
      target: [{ reference: target, identifier: { system: RECORD_SYSTEM, value: record } }],
      recorded: new Date(timeMs).toISOString(),
      activity: { coding: [{ system: OPERATIONS, code }] },
      agent: [{ who }],
      ...more,
    };
    return { bytes: encoded(resource), fullUrl: `${EXPORT_BASE}/Provenance/${own}` };
  };
  const writer = { identifier: { system: PERSON_SYSTEM, value: author }, display: authorName || undefined };
  const revision = { role: 'revision', what: { identifier: { system: RECORD_SYSTEM, value: previous } } };
  yield previous === null
    ? provenance('CREATE', row.timeMs, writer)
    : provenance('UPDATE', row.timeMs, writer, { entity: [revision] });
  const correctedMs = catalogue.eventMs(record, 'corrected');
  if (correctedMs !== undefined)
    yield provenance('UPDATE', correctedMs, {
      display: 'The author of a later version that is not in this archive',
    });
  const erasedMs = catalogue.eventMs(record, 'erased') ?? catalogue.eventMs(directory.id, 'erased');
  if (erasedMs !== undefined)
    yield provenance('DELETE', erasedMs, { display: 'Whoever erased it from the shared record' });
}

/** A version 8 UUID (RFC 9562). */
function urnOf(id: string): string {
  const digits = digestOf(utf8(id));
  return `urn:uuid:${digits.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, '$1-$2-8$3-8$4-$5')}`;
}

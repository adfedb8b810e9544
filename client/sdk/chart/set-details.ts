import { equalBytes } from '#crypto';
import { isObject, lastSavedPatient, withDetails, type DetailsChange } from '#client/clinical';
import { ClientError } from '#node/api';
import type { SubmissionKey } from '../network/submission-key.ts';
import type { CallOptions } from '../network/transport/call-options.ts';
import { findListed } from '../reading/checkpoint/lists.ts';
import { bestEffort } from '../reading/emergency/summary-updater.ts';
import type { ChartRecords } from '../reading/entries/chart-records.ts';
import { noteNewVersion, patientToTreat, type ChartContext } from '../reading/entries/context.ts';
import { isOwner, writeOwnerOnce } from '../records/patient/owner-resource.ts';
import { prepareResource } from '../records/store/resources.ts';
import type { UploadedRecord } from '../records/store/seal-and-upload.ts';
import { buildDisplayContext, isReplaced, parseRecordResource } from '../records/store/versions.ts';
import type { ChartClient } from './chart-client.ts';
import { onlyRecord, writeOnce, type Upload } from './write-once.ts';

const LENGTHS_MAX = new Map([
  ['phone', 120],
  ['address', 400],
  ['family', 120],
]);

/** See `Chart.setDetails`. */
export async function setDetails(
  context: ChartContext<ChartClient>,
  change: DetailsChange,
  { key, ...options }: SubmissionKey & CallOptions,
): Promise<UploadedRecord> {
  checkChange(change);
  const { client } = context;
  const patient = await patientToTreat(context, options);
  if (equalBytes(patient, client.keys.id)) await writeOwnerOnce(client, patient, options);
  // A desk's earlier change comes first, so that this one can replace it.
  if (!context.records.share) await bestEffort(client.details.sync(patient, options));
  const write = async (upload: Upload): Promise<UploadedRecord[]> => {
    const { hit, resource, shown } = await openPatient(context.records, patient, options);
    const changed = withDetails(resource, change, context.now(), shown);
    const { records } = await prepareResource(client, changed, { ...options, patient });
    const written = await upload(records.map((record) => ({ ...record, amends: hit })));
    await noteNewVersion(context, hit, onlyRecord(written), options);
    return written;
  };
  return onlyRecord(await writeOnce(context, { patient, key, content: ['details', change] }, write, options));
}

const invalid = (what: string): ClientError => new ClientError('input-invalid', { what });

/** @throws ClientError `input-invalid` */
export function checkChange(change: DetailsChange): void {
  const given = Object.entries(isObject(change) ? change : {}).filter(([, value]) => value !== undefined);
  if (given.length === 0) throw invalid('give a phone, an address or a family name');
  for (const [field, value] of given) {
    const lengthMax = LENGTHS_MAX.get(field);
    if (lengthMax === undefined) throw invalid('details have only phone, address and family');
    if (typeof value !== 'string' || value.length > lengthMax)
      throw invalid(`${field} must be a text of at most ${lengthMax} characters`);
  }
  if (change.family?.trim() === '') throw invalid('family must not be empty');
  if (change.phone?.trim() && !/(\p{Nd}\P{Nd}*){3}/u.test(change.phone))
    throw invalid('phone must have at least three digits');
}

/** Opens the account's Patient, or else the imported one that names the chart. */
export async function openPatient(chart: ChartRecords, patient: Uint8Array, options: CallOptions) {
  const { hits } = await findListed(chart, 'identity', options);
  const records = await chart.openReadable(
    hits.filter((hit) => !isReplaced(hit)),
    options,
  );
  const people = records.flatMap((record) => parseRecordResource(record) ?? []);
  const owners = people.filter((one) => isOwner(one, patient));
  const resource = lastSavedPatient(owners) ?? owners[0] ?? buildDisplayContext(records, undefined).patient;
  const record = records.find((one) => parseRecordResource(one) === resource);
  if (resource && record)
    return { hit: record.hit, resource, shown: buildDisplayContext(records, resource).details ?? resource };
  // The search throws `no-access` for a caller who may not read personal details.
  await chart.source.search({ categories: ['demographics'] }, options);
  throw new ClientError('not-found', { what: 'personal details' });
}

/** Writes to a chart under a submission key. */
import { equalBytes } from '#crypto';
import { deviceStreamOf, isCurrentListEntry, isEnteredInError, withoutReinstatedTag } from '#client/clinical';
import { isListEntry, isServerWrite, objectsOf, rewordsOwnWishes, separateWishes } from '#client/clinical';
import { claimsOwnWishes, isObject, isStaffEntry, unmarkStaffEntry, type JsonObject } from '#client/clinical';
import { ClientError, errorFor } from '#node/api';
import type { Act, SubmissionKey } from '../network/submission-key.ts';
import type { CallOptions } from '../network/transport/call-options.ts';
import { bestEffort } from '../reading/emergency/summary-updater.ts';
import { noteNewVersion, patientToTreat, type ChartContext } from '../reading/entries/context.ts';
import { openVersionToChange, requireNoLaterImport } from '../reading/entries/version-to-change.ts';
import {
  createResource,
  prepareResource,
  type FilingOptions,
  type ResourceInput,
} from '../records/store/resources.ts';
import { fitKeywords } from '../records/store/placement.ts';
import type { UploadedRecord, UploadRecord } from '../records/store/seal-and-upload.ts';
import { tryParseResource } from '../records/store/resource-record.ts';
import { isWithheld } from '../records/marks/marks.ts';
import type { OpenedRecord } from '../records/store/open-record.ts';
import { isReplaced, parseRecordResource, withRepeatKeywords } from '../records/store/versions.ts';
import { throwUnreachable } from '../network/transport/on-demand.ts';
import type { ChartClient } from './chart-client.ts';

export type Upload = (records: readonly UploadRecord[]) => Promise<UploadedRecord[]>;

/** One version of an entry, and what the caller gave for it. */
export interface SeenVersion {
  readonly id: Uint8Array;
  readonly seen: unknown;
}

type WriteOptions = FilingOptions & SubmissionKey & CallOptions;

/** Runs `write`, which calls `upload` once. If an earlier attempt has stored the records, it does what follows a write. */
export async function writeOnce(
  context: ChartContext<ChartClient>,
  act: Act,
  write: (upload: Upload) => Promise<UploadedRecord[]>,
  options: CallOptions,
): Promise<UploadedRecord[]> {
  const [{ client, records: through }, { patient }] = [context, act];
  const { records, isRepeat } = await client.records.uploadAct(
    act,
    (withId) => write((all) => client.records.upload({ patient, records: withId(all), through }, options)),
    options,
  );
  if (isRepeat) await finishWrite(context, patient, options);
  return records;
}

/** Does what follows a write, for records that an earlier attempt has stored. */
export async function finishWrite(
  { client, records }: ChartContext<ChartClient>,
  patient: Uint8Array,
  options: CallOptions,
): Promise<void> {
  if (records.share) return;
  await client.chart({ patient }).repairShares(options);
  if (options.summary !== 'later') await bestEffort(client.emergencies.refresh(patient, options));
}

/** See `Chart.create`. */
export async function createEntry(
  context: ChartContext<ChartClient>,
  resource: ResourceInput,
  given: WriteOptions,
): Promise<UploadedRecord> {
  const { key, input, ...options } = given;
  const { client, records: chart } = context;
  const patient = await chart.source.patient(options);
  // The uploader itself recognises the same bytes.
  if (key === undefined && input === undefined)
    return await createResource(client, resource, { ...options, patient }, chart);
  const { records } = await prepareResource(client, resource, { ...options, patient });
  const content = ['create', input ?? resource, options.month, options.labels];
  return onlyRecord(
    await writeOnce(context, { patient, key, content }, (upload) => upload(records), options),
  );
}

/** See `Chart.update`. */
export async function updateEntry(
  context: ChartContext<ChartClient>,
  { id, seen }: SeenVersion,
  resource: ResourceInput,
  given: WriteOptions,
): Promise<UploadedRecord> {
  try {
    return await writeVersion(context, { id, seen }, resource, given);
  } catch (error) {
    const isDamaged = error instanceof ClientError && error.code === 'record-invalid';
    if (!isDamaged || !context.records.unreadable.get(id) || !isEnteredInError(resource)) throw error;
    // A version would hide the entry from those who can read it.
    const { setAside } = await import('./set-aside.ts').catch(throwUnreachable);
    const [note] = await setAside(context, [id], given);
    if (note === undefined) throw errorFor('entry-outdated');
    return note;
  }
}

async function writeVersion(
  context: ChartContext<ChartClient>,
  { id, seen }: SeenVersion,
  resource: ResourceInput,
  given: WriteOptions,
): Promise<UploadedRecord> {
  const { key, input, ...options } = given;
  const patient = await patientToTreat(context, options);
  const ordered = await asDoctorsOrder(context, id, withoutReinstatedTag(resource), options);
  const edited = asEdit(ordered, context.now());
  const { records } = await prepareResource(context.client, edited, { ...options, patient }, async () =>
    parseRecordResource(await context.records.get(id, options)),
  );
  const write = async (upload: Upload): Promise<UploadedRecord[]> => {
    const before = await openVersionToChange(context.records, id, seen, options);
    const beside = await besideOwnWishes(context, before, records, options);
    if (beside) return await upload(beside);
    // The check costs a search, so it is made only where the change could undo a stop.
    if (records.some((record) => isCurrentListEntry(tryParseResource(record), context.now())))
      await requireNoLaterImport(context.records, before, options);
    const isRetracted =
      deviceStreamOf(parseRecordResource(before)) !== undefined &&
      records.some((record) => isEnteredInError(tryParseResource(record) ?? {}));
    const copies = isRetracted
      ? await (await loadReadingCopies()).retractionsOfCopies(context, id, options)
      : [];
    // The entry goes last, so that a repetition still finds it current.
    const versions = [...copies, ...records.map((record) => asVersion(context, record, before))];
    const written = await upload(versions);
    for (const [i, { amends }] of copies.entries())
      await noteNewVersion(context, amends, onlyRecord(written.slice(i)), options);
    await noteNewVersion(context, before.hit, onlyRecord(written.slice(copies.length)), options);
    return written.slice(copies.length);
  };
  const content = ['update', id, input ?? resource, options.month, options.labels];
  return onlyRecord(await writeOnce(context, { patient, key, content }, write, options));
}

/** The new entry for somebody else's rewording of the patient's own wishes, which must not replace her words. */
async function besideOwnWishes(
  { client }: ChartContext<ChartClient>,
  before: OpenedRecord,
  [record]: readonly UploadRecord[],
  options: WriteOptions,
): Promise<UploadRecord[] | undefined> {
  const { patient } = before.hit;
  if (equalBytes(patient, client.keys.id) || isReplaced(before.hit)) return undefined;
  const hers = parseRecordResource(before);
  const reworded = record && tryParseResource(record);
  if (!hers || !reworded || !rewordsOwnWishes(hers, reworded)) return undefined;
  const marks = await client.records.marks({ patient }, options);
  const separate = separateWishes(reworded, hers, isWithheld(marks, before.hit.recordId));
  // `createResource` passes its `amends` on.
  const { records } = await prepareResource(client, separate, { ...options, patient }, async () => hers);
  return records.map(({ amends: _amends, ...one }) => one);
}

/** Whether two versions differ in one of the chosen members. */
const differIn = (a: JsonObject, b: JsonObject, members: RegExp): boolean =>
  Object.keys({ ...a, ...b }).some(
    (name) => members.test(name) && JSON.stringify(a[name]) !== JSON.stringify(b[name]),
  );

/** Links a record to the version that it replaces. Wishes that only gain or lose a tag stay their author's statement. */
function asVersion({ client }: ChartContext, record: UploadRecord, before: OpenedRecord): UploadRecord {
  const amends = before.hit;
  const old = parseRecordResource(before);
  const isTagged =
    old && claimsOwnWishes(old) && !differIn(old, tryParseResource(record) ?? {}, /^(?!meta$)/);
  if (!isTagged) return { ...record, amends };
  const keywords = withRepeatKeywords(record.keywords, before, { signer: client.keys.id, amends });
  return { ...record, amends, keywords: fitKeywords(keywords, 1) };
}

export const isDoctor = async ({ client }: ChartContext, options: CallOptions): Promise<boolean> =>
  (await client.people.find(client.keys.id, options))?.role === 'doctor';

/** The members that say what a prescription orders. */
const ORDER_MEMBERS = /^(?:status$|intent|doNotPerform|medication|dosage|dispenseRequest|lens)/;

/** Makes a prescription that staff entered a doctor's own, if she changes what it orders. A note or a tag does not. */
async function asDoctorsOrder(
  context: ChartContext,
  id: Uint8Array,
  resource: ResourceInput,
  options: CallOptions,
): Promise<ResourceInput> {
  if (!isObject(resource) || !isStaffEntry(resource)) return resource;
  const before = parseRecordResource(await context.records.get(id, options)) ?? resource;
  const isHers = differIn(before, resource, ORDER_MEMBERS) && (await isDoctor(context, options));
  return isHers ? unmarkStaffEntry(resource) : resource;
}

const loadReadingCopies = () => import('./reading-copies.ts').catch(throwUnreachable);

/** Dates the copy of a FHIR server's list entry, so that a server under the same account does not take it for its own write. */
const asEdit = (resource: ResourceInput, nowMs: number): ResourceInput =>
  isListEntry(resource) && isServerWrite(resource)
    ? { ...resource, meta: { ...objectsOf(resource['meta'])[0], lastUpdated: new Date(nowMs).toISOString() } }
    : resource;

export function onlyRecord([written]: readonly UploadedRecord[]): UploadedRecord {
  if (written === undefined) throw new ClientError('record-invalid', { what: 'nothing was written' });
  return written;
}

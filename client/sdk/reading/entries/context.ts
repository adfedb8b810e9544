/** The state that a chart's operations share, and how it is set up for each kind of access. */
import { toHex } from '#crypto';
import { isClinicianKind } from '#client/clinical';
import { ClientError, errorFor } from '#node/api';
import type { ReadingClient } from '../reading-client.ts';
import { isId, resolvePatient } from '../../records/store/resources.ts';
import type { UploadedRecord } from '../../records/store/seal-and-upload.ts';
import type { Hit } from '../../records/search/search.ts';
import type { ReceivedShare } from '../../records/sharing/received-shares.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { ChartRecords, type ChartBorrower } from './chart-records.ts';
import { DelegateSource } from './delegate-source.ts';
import { keyHolderSource, type ChartSource } from './source.ts';

/** The argument of `client.chart`. Give at most one id; without any it is the signed-in patient's own chart. */
export interface ChartTarget {
  /** The patient, for her guardian, her doctors and the members of her care teams. */
  readonly patient?: Uint8Array | undefined;
  /** The grant, for somebody with whom records were shared. */
  readonly grant?: Uint8Array | undefined;
  /** With `grant`: joins the caller's other running treatment shares of the same patient into one chart. */
  readonly withOtherShares?: boolean | undefined;
  /** An open emergency, for the doctor who requested it. */
  readonly emergency?: Uint8Array | undefined;
}

export interface ChartContext<Client = ReadingClient> {
  readonly client: Client;
  readonly records: ChartRecords;
  readonly emergency: Uint8Array | undefined;
  /** The client's clock. */
  readonly now: () => number;
}

const invalid = (what: string): ClientError => new ClientError('input-invalid', { what });

/** @throws ClientError `input-invalid` */
export function createChartContext<Client extends ReadingClient>(
  client: Client,
  target: ChartTarget,
  now: () => number,
  borrower?: ChartBorrower,
): ChartContext<Client> {
  const { withOtherShares, ...ids } = target;
  if (withOtherShares && ids.grant === undefined) throw invalid('withOtherShares needs a grant');
  const given = Object.entries(ids).filter(([, id]) => id !== undefined);
  if (given.length > 1 || given.some(([name]) => !['patient', 'grant', 'emergency'].includes(name)))
    throw invalid('give one of { patient }, { grant } or { emergency }');
  for (const [name, id] of given) if (!isId(id)) throw invalid(`${name} must be an id of 32 bytes`);
  return {
    client,
    records: new ChartRecords(client, sourceOf(client, target, now), target.emergency ? undefined : borrower),
    emergency: target.emergency,
    now,
  };
}

function sourceOf(
  client: ReadingClient,
  { patient, grant, emergency, withOtherShares }: ChartTarget,
  now: () => number,
): ChartSource {
  if (grant !== undefined) return new DelegateSource(client, grant, now, withOtherShares);
  return keyHolderSource(client, async (options) => {
    if (emergency === undefined) return await resolvePatient(client, patient, options);
    const found = await client.emergencies.find(emergency, options);
    if (found === undefined) throw new ClientError('not-found', { what: 'emergency' });
    return found.patient;
  });
}

/**
 * Call before each read. Returns the current terms of a delegate's share, or undefined for other readers.
 * @throws ClientError `no-access` once the share has ended; the cache is then cleared
 */
export async function checkShare(
  { records }: Pick<ChartContext, 'records'>,
  options: CallOptions,
): Promise<ReceivedShare | undefined> {
  const share = await records.share?.refresh(options);
  if ((await records.share?.coverage(options))?.isOver) {
    records.clear();
    throw errorFor('share-over');
  }
  return share;
}

/** Call after writing a new version of a record, so that the cache stops showing the old one as current. */
export async function noteNewVersion(
  { client, records }: ChartContext,
  { recordId, writer, upheld, corrects }: Hit,
  written: UploadedRecord,
  options: CallOptions,
): Promise<void> {
  const me = client.keys.id;
  const isOwn = toHex(writer) === toHex(me);
  const roles = isOwn ? undefined : await records.writerRoles([{ writer }, { writer: me }], options);
  const isClinician = (id: Uint8Array): boolean => isClinicianKind(roles?.get(toHex(id)));
  const beside = isClinician(me) ? undefined : isClinician(writer) ? recordId : corrects;
  records.noteCorrection(recordId, { ...written, corrects: beside });
  if (upheld) records.noteCorrection(upheld.recordId, { ...written, corrects: beside });
}

/** Returns the shares through which a delegate may write now. @throws ClientError `no-access` if there is none */
export async function requireTreating(records: ChartRecords, options: CallOptions): Promise<ReceivedShare[]> {
  if ((await checkShare({ records }, options))?.state === 'keys-changed')
    throw errorFor('share-keys-changed');
  const shares = (await records.share?.shares(options))?.filter(({ mayTreat }) => mayTreat) ?? [];
  if (shares.length === 0) throw errorFor('read-only');
  return shares;
}

/** Call before changing an entry, which a treating colleague may do too. It returns the patient. */
export async function patientToTreat({ records }: ChartContext, options: CallOptions): Promise<Uint8Array> {
  if (records.share) await requireTreating(records, options);
  return await records.source.patient(options);
}

/** Call before any other change. It returns the patient. @throws ClientError `no-access` for a delegate */
export async function patientToChange({ records }: ChartContext, options: CallOptions): Promise<Uint8Array> {
  if (records.share) throw errorFor('read-only');
  return await records.source.patient(options);
}

/**
 * Requires a doctor or nurse, and returns the patient. Unlike a program or a guardian, clinicians may
 * acknowledge alerts.
 */
export async function requireClinician(context: ChartContext, options: CallOptions): Promise<Uint8Array> {
  const patient = await patientToChange(context, options);
  const { acts } = await context.client.care.standing(patient, options);
  if (!acts.has('acknowledge') || !acts.has('read'))
    throw errorFor('not-permitted', { what: 'only a doctor or nurse of this patient can do this' });
  return patient;
}

/**
 * Anchors a document's extracts in the document's own transaction, so that no interruption leaves a colleague unwarned.
 * Where that is impossible he gets notices, which have no content and are made from the upload alone. A treating
 * colleague cannot read the other documents, so he always writes notices.
 */
import { equalBytes, RECORD_NONCE_BYTES, recordIdOf, toHex } from '#crypto';
import { EXTRACT_CATEGORIES, RecordsError } from '#client/clinical';
import { ClientError, isLedgerRefusal } from '#node/api';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import type { Connection } from '../../network/connection.ts';
import { withoutView, withView } from '../../network/ledger/proven-view.ts';
import { throwIfAborted, unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import { readKeyRecords } from '../../reading/checkpoint/checked-reading.ts';
import { idOf, isKeySource } from '../../reading/checkpoint/key-sources.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import { readChains } from '../../reading/entries/entry-copies.ts';
import { findExtracts, isOutdated, openExtracts } from '../../reading/extracts/find-extracts.ts';
import {
  addressed,
  assumeWithheld,
  beginUpdate,
  compareExtracts,
  emptyVersionOf,
  findStudies,
  noticesFor,
  type Update,
} from '../../reading/extracts/update-extracts.ts';
import type { ReadingClient } from '../../reading/reading-client.ts';
import { isWithheld } from '../../records/marks/marks.ts';
import { hasLiveGrants } from '../../records/sharing/given-shares.ts';
import { findDocumentOriginals } from '../../records/store/document-originals.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import {
  fitsOneAnchor,
  type QueuedRecord,
  type UploadedRecord,
  type Uploader,
  type UploadInit,
  type UploadRecord,
  type WriterKeys,
} from '../../records/store/seal-and-upload.ts';
import { asStored } from '../as-stored.ts';
import { mayChangeExtracts } from './extract-changes.ts';

export interface DocumentWriter {
  readonly connection: Connection;
  readonly keyrings: Keyrings;
  readonly uploader: Pick<Uploader, 'upload'>;
  readonly client: ReadingClient;
  readonly chartOf: (patient: Uint8Array) => ChartRecords;
}

export async function uploadWithExtracts(
  writer: DocumentWriter,
  given: UploadInit,
  options: CallOptions,
): Promise<UploadedRecord[]> {
  const { connection, keyrings, uploader, client } = writer;
  const { patient, keys } = given;
  // An extract names its document's id, which follows from the nonce.
  const records = given.records.map((one) => ({
    ...one,
    nonce: one.nonce ?? client.backend.random(RECORD_NONCE_BYTES),
  }));
  const init = { ...given, records };
  const ids = records.map(({ nonce }) => recordIdOf(patient, client.keys.id, nonce));
  const drafts = asStored(client, init, ids);
  const now = (): number => connection.clock.now();
  const sources = await sourcesAmong(drafts);
  const reading = withView(withoutView(unlogged(options)));
  const send = async (extracts: readonly QueuedRecord[]): Promise<UploadedRecord[]> => {
    const own = new Set(ids.map((id) => toHex(id)));
    const isOwn = ({ recordId }: UploadedRecord): boolean => own.has(toHex(recordId));
    const onUploaded = (one: UploadedRecord): void => void (isOwn(one) && init.onUploaded?.(one));
    const all = { ...init, records: [...records, ...extracts], onUploaded };
    return (await uploader.upload(all, options)).filter(isOwn);
  };
  const sendWithNotices = async (warnings: readonly QueuedRecord[]): Promise<UploadedRecord[]> => {
    if (warnings.length === 0 || fitsOneAnchor([...records, ...warnings])) return await send(warnings);
    // Until its document follows, a reader reports a notice as a gap.
    await uploader.upload({ patient, records: warnings, ...(keys && { keys }) }, unlogged(options));
    return await send([]);
  };
  if (keys !== undefined)
    return await sendWithNotices(await interimNotices(client, { patient, keys, sources, now }, reading));

  const notices = noticesFor(sources, now());
  const { seeds } = keyrings.remembered(patient);
  const update =
    seeds.length > 0 && (notices.length > 0 || records.some(mayChangeExtracts))
      ? await beginUpdate({ client, now, records: writer.chartOf(patient) }, reading)
      : undefined;
  const studies = update && (await findStudies(update));
  if (update === undefined || !studies?.hasColleague) return await uploader.upload(init, options);

  const ready = (extracts: readonly UploadRecord[]): QueuedRecord[] =>
    extracts
      .filter(({ category }) => seeds.some((seed) => seed.category === category))
      .map((one) => addressed(client, one, studies.grants));
  // The rest of a series may still bring a restricted entry that a section quotes, or a newer list.
  const isWhole = options.summary !== 'later' || init.endsSeries === true;
  const planned = isWhole && fitsOneAnchor(records) ? await tryPlan(update, init, drafts) : undefined;
  const extracts = planned && ready(planned);
  if (extracts && fitsOneAnchor([...records, ...extracts])) {
    try {
      return await send(extracts);
    } catch (error) {
      // Another writer may have replaced the same extract.
      if (!extracts.some(({ amends }) => amends) || !isLedgerRefusal(error, 'previous-amended')) throw error;
    }
  }
  return await sendWithNotices(ready(notices));
}

interface SharedUpload {
  readonly patient: Uint8Array;
  readonly keys: WriterKeys;
  readonly sources: readonly OpenedRecord[];
  readonly now: () => number;
}

/**
 * A treating colleague's notices; see `isInterimNotice`. He sees the other shares' delegates but not their purposes, so he
 * withholds the notices from researchers only.
 */
async function interimNotices(
  client: ReadingClient,
  { patient, keys, sources, now }: SharedUpload,
  options: CallOptions,
): Promise<QueuedRecord[]> {
  const notices = noticesFor(sources, now(), { isInterim: true });
  if (notices.length === 0) return [];
  const grants = (await client.sharing.currentGrantsOf(patient, options)).filter((one) =>
    hasLiveGrants([one], now()),
  );
  const roles = await client.records.writerRoles(
    grants.map(({ delegate }) => ({ writer: delegate })),
    options,
  );
  const studies = grants.flatMap(({ id, delegate }) =>
    roles.get(toHex(delegate)) === 'researcher' ? [id] : [],
  );
  return notices.map((notice) => {
    // His share may lack conditions, but every treating share has allergies.
    const category = keys.has(notice.category, notice.month) ? notice.category : EXTRACT_CATEGORIES.allergies;
    return addressed(client, { ...notice, category }, studies);
  });
}

/** Undefined if the chart cannot be read in full now. */
async function tryPlan(...args: Parameters<typeof plan>): ReturnType<typeof plan> {
  try {
    return await plan(...args);
  } catch (error) {
    throwIfAborted(args[0].options);
    if (error instanceof ClientError || error instanceof RecordsError) return undefined;
    throw error;
  }
}

/** Plans the extracts of the chart as it will be with this upload. */
async function plan(
  update: Update,
  { records }: UploadInit,
  anonymous: readonly OpenedRecord[],
): Promise<UploadRecord[] | undefined> {
  const { client, records: chart, marks, options } = update;
  const [roles, versions] = await Promise.all([
    chart.writerRoles([{ writer: client.keys.id }], options),
    readChains(
      client,
      records.flatMap(({ amends }) => amends?.recordId ?? []),
      options,
    ),
  ]);
  const writerRole = roles.get(toHex(client.keys.id));
  // A patient's or guardian's version may stand beside a clinician's, which only a search can tell.
  const isBeside =
    writerRole === 'patient' && versions.some(({ writer }) => !equalBytes(writer, client.keys.id));
  if (writerRole === undefined || isBeside) return undefined;
  const drafts = anonymous.map((one) => ({ ...one, resource: one.resource.subarray(), writerRole }));
  const stored = await openExtracts(chart, await findExtracts(chart, options), options);
  const reading = await readKeyRecords(chart, { shown: drafts }, options);
  if (!reading.complete) return undefined;

  const replaced = new Set(versions.map(({ id }) => toHex(id)));
  const earlier = reading.records.filter(({ hit }) => !replaced.has(idOf(hit)));
  const sources = await sourcesAmong(drafts, { chart, earlier, replaced, options });
  const withheld = drafts.filter(
    ({ hit: { previous } }, i) => records[i]?.mark !== undefined || (previous && isWithheld(marks, previous)),
  );
  const { missing, obsolete } = await compareExtracts(
    assumeWithheld(
      update,
      withheld.map(({ hit }) => hit.recordId),
    ),
    { stored, sources, isComplete: true },
  );
  // The ledger shows a reader that a source was corrected, but not that an import or a newer list has superseded it.
  const unnoticed = obsolete.filter(
    (one) =>
      one.hit.amendedBy === null &&
      !isOutdated(one) &&
      !one.sources.some(({ id }) => replaced.has(toHex(id))),
  );
  return [...missing, ...unnoticed.map(({ hit }) => emptyVersionOf(hit, update.now()))];
}

interface StoredChart {
  readonly chart: ChartRecords;
  /** Its sources of key information, without the versions whose hex ids are in `replaced`. */
  readonly earlier: readonly OpenedRecord[];
  readonly replaced: ReadonlySet<string>;
  readonly options: CallOptions;
}

/** The records that a reading of the key information will open, once the drafts are stored. */
async function sourcesAmong(drafts: readonly OpenedRecord[], stored?: StoredChart): Promise<OpenedRecord[]> {
  const sources = [...(stored?.earlier ?? []), ...drafts.filter(isKeySource)];
  const files = drafts.filter(({ keywords }) =>
    keywords.some(({ keyword }) => /^type:binary$/i.test(keyword)),
  );
  const originals = await findDocumentOriginals(sources, async (query) => [
    ...((await stored?.chart.find({ ...query, isByPeople: true }, stored.options))?.hits ?? []),
    ...files
      .map(({ hit }) => hit)
      .filter(({ compartment }) => query.categories.includes(compartment.category)),
  ]);
  const known = new Set([
    ...[...sources, ...drafts].map(({ hit }) => idOf(hit)),
    ...(stored?.replaced ?? []),
  ]);
  const unopened = originals.filter((hit) => !known.has(idOf(hit)));
  return [
    ...new Set([...sources, ...files.filter(({ hit }) => originals.includes(hit))]),
    ...((await stored?.chart.openReadable(unopened, stored.options)) ?? []),
  ];
}

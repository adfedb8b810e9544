/**
 * Files and screens a treating colleague's upload as a key holder would, and confines it to his treating shares. The
 * ledger cannot do that, because it sees no categories. Loaded on demand.
 */
import { equalBytes } from '#crypto';
import { standing, treatingShares, type LimitsEntry } from '#consensus/ledger';
import { LIMITS_RECORD, patientLimitsIn, saturationScaleIn, type WriterLimits } from '#client/clinical';
import { errorFor } from '#node/api';
import type { LimitsStore } from '../alerts/limits-store.ts';
import { screenUpload } from '../alerts/screen-upload.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import { requireTreating } from '../../reading/entries/context.ts';
import type { ReadingClient } from '../../reading/reading-client.ts';
import type { Connection } from '../../network/connection.ts';
import { followState, type StateReader } from '../../network/ledger/follow-state.ts';
import type { OutboxInit } from '../outbox.ts';
import type { FilingSource } from '../../records/store/filing-source.ts';
import { Filing } from '../../records/store/filing.ts';
import { placed, placementOfQueued } from '../../records/store/placement.ts';
import type { QueuedRecord, UploadInit } from '../../records/store/seal-and-upload.ts';
import { tryParseResource } from '../../records/store/resource-record.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ReceivedShare } from '../../records/sharing/received-shares.ts';
import { NOTE_KEYWORDS, NOTES_CATEGORY } from '../../records/sharing/treating-scope.ts';
import { loadShareKeys, type ShareKeys } from './share-keys.ts';

interface Writer {
  readonly client: ReadingClient;
  readonly connection: Connection;
  readonly limits: LimitsStore;
}

/** @throws ClientError `no-access`, with the reason why the share does not permit this upload */
export async function prepareSharedUpload(
  { client, connection, limits }: Writer,
  chart: ChartRecords,
  init: UploadInit,
  { known: _known, onProgress: _onProgress, ...options }: CallOptions,
): Promise<UploadInit> {
  const shares = await requireTreating(chart, options);
  if (!equalBytes(await chart.source.patient(options), init.patient)) throw errorFor('outside-share');
  const keys = await loadShareKeys(client, init.patient, shares, options);
  const localCodes: LimitsStore['localCodes'] = (given) => limits.localCodes(given);
  const filed = await new Filing(connection, filingSource(chart, keys), localCodes).place(init, options);
  const records = filed.map((record) => confine(record, keys));
  await requirePredecessors(chart, init.records, records, options);
  const load: LimitsStore['load'] = async (_patient, entry) => ({
    ...(await readLimits(chart, entry, options)),
    birthDate: birthDateIn(shares),
  });
  const name = shares.map(({ letter }) => letter.patient).find((one) => one !== '');
  const identity = name === undefined ? undefined : { name, born: birthDateIn(shares) ?? '' };
  return await screenUpload(connection, limits, { ...init, records, keys, identity }, options, load);
}

/**
 * The share for an entry that has waited in the outbox, while its own may have ended. It is undefined once the writer
 * holds the patient's keys.
 * @throws ClientError `no-access` if he may no longer write
 */
export async function shareInForce(
  state: StateReader,
  writer: Uint8Array,
  { patient, share }: Pick<OutboxInit, 'patient' | 'share'>,
  options: CallOptions,
): Promise<OutboxInit['share']> {
  const { scope, shares } = await followState(
    state,
    (get, moment) => ({
      scope: standing(get, patient, writer, moment).scope,
      shares: treatingShares(get, patient, moment).filter(({ delegate }) => equalBytes(delegate, writer)),
    }),
    options,
  );
  if (scope === 'full') return undefined;
  const chosen = shares.find(({ grant }) => share && equalBytes(grant, share.grant)) ?? shares.at(-1);
  if (chosen === undefined) throw errorFor('read-only');
  return { ...share, grant: chosen.grant };
}

const filingSource = (chart: ChartRecords, { compartments }: ShareKeys): FilingSource => ({
  find: async (_patient, query, options) => (await chart.find({ ...query, withRefiled: true }, options)).hits,
  open: (_patient, hits, options) => chart.openReadable(hits, options),
  compartments: (_patient, months) => compartments.filter(({ name }) => months.includes(name.period)),
  // `confine` refuses an entry that would not reach all its readers, instead of narrowing it.
  writable: async () => () => true,
});

/** Gives a record only compartments that the share has. A clinical entry under `other` also has a real category. */
function confine(record: QueuedRecord, keys: ShareKeys): QueuedRecord {
  const wanted = placementOfQueued(record);
  const isNote =
    !keys.has('document') && record.keywords.some((keyword) => NOTE_KEYWORDS.includes(keyword.toLowerCase()));
  const categories = wanted.categories
    .map((name) => (isNote && name === 'document' ? NOTES_CATEGORY : name))
    .filter((name) => name !== 'other' || keys.has(name));
  const names = [...categories, ...wanted.labels];
  if (categories.length === 0 || !names.every((name) => keys.has(name))) throw errorFor('outside-share');
  const months = wanted.months.filter((month) => names.every((name) => keys.has(name, month)));
  if (months.length === 0) throw errorFor('outside-shared-months');
  return placed(record, { ...wanted, categories, months });
}

/** A new version hides its predecessor, so that must be an entry which the colleague can read in the same category. */
async function requirePredecessors(
  chart: ChartRecords,
  given: readonly QueuedRecord[],
  filed: readonly QueuedRecord[],
  options: CallOptions,
): Promise<void> {
  const versions = filed.flatMap(({ category }, i) => {
    const previous = given[i]?.amends?.recordId;
    return previous ? { category, previous } : [];
  });
  for (const [category, same] of Map.groupBy(versions, (one) => one.category)) {
    const { hits } = await chart.find({ categories: [category], withRefiled: true }, options);
    if (!same.every(({ previous }) => hits.some(({ recordId }) => equalBytes(recordId, previous))))
      throw errorFor('outside-share');
  }
}

const birthDateIn = (shares: readonly ReceivedShare[]): string | undefined =>
  shares.map(({ letter }) => letter.born).find((born) => born !== '');

/** The defaults for the patient's age. A colleague cannot open her own limits while the network is stopped. */
export async function limitsByAge(chart: ChartRecords, options: CallOptions): Promise<WriterLimits> {
  return { limits: {}, birthDate: birthDateIn(await requireTreating(chart, options)) };
}

async function readLimits(
  chart: ChartRecords,
  entry: LimitsEntry | undefined,
  options: CallOptions,
): Promise<WriterLimits> {
  const id = entry?.record;
  if (!id) return { limits: {} };
  const { category, month } = LIMITS_RECORD;
  const { hits } = await chart.find({ categories: [category], months: [month], isByPeople: true }, options);
  const records = await chart.openReadable(
    hits.filter(({ recordId }) => equalBytes(recordId, id)),
    options,
  );
  const resources = records.map(tryParseResource);
  return { limits: patientLimitsIn(resources), saturationScale: saturationScaleIn(resources[0]) };
}

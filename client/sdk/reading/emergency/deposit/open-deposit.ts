/** Opens an emergency by deposit: enough institutions release their parts of the compartment's key. */
import {
  combineReleases,
  openSlot,
  slotFor,
  toHex,
  type DelegateCompartment,
  type RecordHeader,
} from '#crypto';
import {
  ACCESS_ITEMS_MAX,
  readPerson,
  readRecord,
  STATE,
  type Emergency,
  type EmergencySharing,
} from '#consensus/ledger';
import { ClientError, errorFor } from '#node/api';
import { mapConcurrently } from '../../../network/transport/concurrency.ts';
import type { Connection } from '../../../network/connection.ts';
import type { CallOptions } from '../../../network/transport/call-options.ts';
import {
  encodeEmergencyReceipt,
  fetchEmergencyProof,
  type EmergencyProof,
} from '../../../records/evidence/emergency-receipt.ts';
import {
  fetchVerifiedHeaders,
  openUnlessErased,
  skippingUnavailable,
  skippingUnreadable,
  skipUnreadable,
  unreadableError,
  type OpenedRecord,
} from '../../../records/store/open-record.ts';
import type { HolderInstitution } from '../../../keys/threshold/verify-conversion.ts';
import {
  collectVerifiedReleases,
  type CollectedReleases,
  type ReleaseInit,
} from '../../../keys/threshold/collect-releases.ts';
import { askCurrentHolders } from '../../../keys/threshold/collect-shares.ts';
import { search, type Hit } from '../../../records/search/search.ts';
import { EMERGENCY_COMPARTMENT, type EmergencyOpening } from '../compartment.ts';
import { hasOtherFormat, saysUnreadable, withoutOlderSummaries } from '../summary-document.ts';
import { withKeyResultsOnly } from '../key-results.ts';
import { readSummaryStatus } from '../summary-status.ts';
import { uniqueBy } from '../../../network/collections.ts';
import { hasEntriesElsewhere } from '../../../records/duplicates/uncopied-entries.ts';
import { readHolders } from '../../../keys/threshold/read-holders.ts';
import { followState } from '../../../network/ledger/follow-state.ts';
import { isMoved, isRefiled } from '../../../records/store/refiled.ts';
import { tolerateFailure } from '../../../network/transport/tolerate-failure.ts';
import { isMalformed } from '../../../records/store/versions.ts';

/** Each renewal of a note costs a request, and an emergency cannot wait. */
const RENEWALS_MAX = 16;

interface OpenedBatch {
  readonly records: readonly OpenedRecord[];
  readonly receipt: Uint8Array;
  readonly releases: CollectedReleases;
}

/** See `Emergencies.open`. */
export async function openDeposit(
  connection: Connection,
  emergency: Emergency,
  keywords: string | readonly string[],
  options: CallOptions,
): Promise<EmergencyOpening> {
  const emergencyContext: EmergencyContext = {
    emergency,
    ground: await loadReleaseBasis(connection, emergency, options),
  };
  // Read the status before searching, so that the search finds at least the records that were confirmed.
  const [index, summary, isElsewhere] = await Promise.all([
    release(connection, emergencyContext, [], options),
    readSummaryStatus(connection, emergency.patient, options).catch((error: unknown) => {
      if (!(error instanceof ClientError)) throw error;
      return 'unknown' as const;
    }),
    hasEntriesElsewhere(
      connection,
      { patient: emergency.patient, categories: [EMERGENCY_COMPARTMENT.category] },
      options,
    ),
  ]);
  const { compartment } = combineReleases(connection.backend, index.releases.honest.map(releaseOf), {
    ...EMERGENCY_COMPARTMENT,
    generation: 0,
  });
  const { patient } = emergency;
  // Match on the node: an emergency cannot wait for a lifetime's record log, and every hit is opened at once
  // anyway.
  const init = { patient, compartments: [compartment], keywords, matching: 'questions' } as const;
  const found = await search(connection, init, options);
  const isAll = [keywords].flat().every((one) => one === '*');
  // A correction may lack the keywords of the version that it replaces.
  const mayMissVersions = !isAll && found.hits.some(({ amendedBy }) => amendedBy !== null);
  const versions = mayMissVersions ? await search(connection, { ...init, keywords: '*' }, options) : found;
  const ids = new Set(versions.hits.map(({ recordId }) => toHex(recordId)));
  const current = found.hits.filter(({ amendedBy }) => amendedBy === null || !ids.has(toHex(amendedBy)));
  const hits = await withFirstAuthors(connection, current, options);
  const batches: OpenedBatch[] = [{ ...index, records: [] }];
  const unavailable: Hit[] = [];
  const unreadable: Hit[] = [];
  const tolerant = skippingUnreadable(skippingUnavailable(options, unavailable), unreadable);
  for (let i = 0; i < hits.length; i += ACCESS_ITEMS_MAX) {
    const batch = hits.slice(i, i + ACCESS_ITEMS_MAX);
    const opened = await openBatch(connection, emergencyContext, { compartment, hits: batch }, tolerant);
    if (opened) batches.push(opened);
    else if (!batch.some((hit) => unavailable.includes(hit) || unreadable.includes(hit)))
      throw new ClientError('not-found', { what: 'erased record' });
    options.onProgress?.({
      what: 'opened',
      done: Math.min(i + batch.length, hits.length),
      total: hits.length,
    });
  }
  const falseAnswers = batches.flatMap(({ releases }) => releases.lies);
  const records = batches.flatMap((batch) => batch.records);
  const hasUnreadable = unreadable.length > 0 || records.some(isMalformed) || saysUnreadable(records);
  const isLacking = unavailable.length + unreadable.length > 0;
  const status = hasOtherFormat(records) || isElsewhere || isLacking ? 'behind' : summary;
  return {
    records: await withKeyResultsOnly(
      status === 'current' || status === 'devices' ? withoutOlderSummaries(records) : records,
    ),
    unavailable,
    hasUnreadable,
    complete: status === 'current' && found.complete && isAll && !hasUnreadable,
    summary: status,
    isLive: false,
    receipts: batches.map(({ receipt }) => receipt),
    liars: uniqueBy(falseAnswers, ({ node }) => toHex(node)),
    refusals: batches.at(-1)?.releases.refusals ?? [],
  };
}

/** Names the original of each note that a renewal copied. If that fails, the note counts as the renewer's import. */
async function withFirstAuthors({ state }: Connection, hits: Hit[], options: CallOptions): Promise<Hit[]> {
  if (!hits.some(isMoved)) return hits;
  const named = followState(
    state,
    (get) =>
      hits.map((hit): Hit => {
        let first = hit.previous && isMoved(hit) ? readRecord(get, hit.previous) : undefined;
        for (let step = 1; first?.previous && isRefiled(first); step += 1)
          first = step < RENEWALS_MAX ? readRecord(get, first.previous) : undefined;
        if (first?.erasedHeight !== null) return hit;
        const { id: recordId, writer, sequence, height, timeMs, previous } = first;
        const writerRole = readPerson(get, writer)?.role;
        return { ...hit, previous, refiled: { recordId, writer, sequence, height, timeMs, writerRole } };
      }),
    options,
  );
  return (await named.catch(tolerateFailure(options))) ?? hits;
}

/**
 * Loads the deposit's holders and the proof of the emergency. It retries if the holders changed between the
 * two reads.
 */
async function loadReleaseBasis(
  connection: Connection,
  emergency: Emergency,
  options: CallOptions,
): Promise<ReleaseBasis> {
  for (;;) {
    const sharing = await connection.state.entry(STATE.sharing, emergency.patient, options);
    if (emergency.countersignedHeight === null) throw errorFor('not-countersigned');
    // The emergency was under the network key, and the patient has turned that access off.
    if (sharing === undefined) throw errorFor('emergency-closed');
    const { holders, joined } = await readHolders(connection, sharing, options);
    const { proof, sharesHeight } = await fetchEmergencyProof(connection, emergency, joined, options);
    if (sharing.sharesHeight === sharesHeight) return { sharing, holders, proof };
  }
}

interface EmergencyContext {
  readonly emergency: Emergency;
  /** Replaced when the holders have re-shared the deposit. */
  ground: ReleaseBasis;
}

interface ReleaseBasis {
  readonly sharing: EmergencySharing;
  readonly holders: readonly HolderInstitution[];
  readonly proof: EmergencyProof;
}

/** Undefined if each of the records is erased, unavailable or unreadable. */
async function openBatch(
  connection: Connection,
  emergencyContext: EmergencyContext,
  { compartment, hits }: { readonly compartment: DelegateCompartment; readonly hits: readonly Hit[] },
  options: CallOptions,
): Promise<OpenedBatch | undefined> {
  const { backend } = connection;
  const anchored = (await fetchVerifiedHeaders(connection, hits, options)).flatMap((one) =>
    slotFor(one.header, compartment) >= 0
      ? one
      : (skipUnreadable(one.hit, unreadableError(one.hit), options) ?? []),
  );
  if (anchored.length === 0) return undefined;
  const wanted = anchored.map(({ header }) => ({ header, slot: slotFor(header, compartment) }));
  const { releases, receipt } = await release(connection, emergencyContext, wanted, options);
  const parts = releases.honest.map(releaseOf);
  const { elements } = combineReleases(backend, parts, compartment.name);
  const records = await mapConcurrently(anchored, async (one, i) => {
    const Y = elements[i];
    const key = Y && openSlot(backend, one.header, { kind: 'converted', compartment, Y });
    if (!key) return skipUnreadable(one.hit, unreadableError(one.hit), options);
    return await openUnlessErased(connection, one, key, options);
  });
  return { records: records.filter((one) => one !== undefined), receipt, releases };
}

interface ReleaseSlot {
  readonly header: RecordHeader;
  readonly slot: number;
}

/**
 * Runs one round of releases and builds its receipt. If the deposit has been re-shared, it asks the current
 * holders.
 */
async function release(
  connection: Connection,
  emergencyContext: EmergencyContext,
  wanted: readonly ReleaseSlot[],
  options: CallOptions,
): Promise<{ releases: CollectedReleases; receipt: Uint8Array }> {
  const { emergency } = emergencyContext;
  return await askCurrentHolders(
    emergencyContext.ground,
    async () => (emergencyContext.ground = await loadReleaseBasis(connection, emergency, options)),
    async (ground) => await releaseOnce(connection, { emergency, ground }, wanted, options),
  );
}

/** The receipt is built before any record is decrypted. */
async function releaseOnce(
  connection: Connection,
  { emergency, ground: { sharing, holders, proof } }: EmergencyContext,
  wanted: readonly ReleaseSlot[],
  options: CallOptions,
): Promise<{ releases: CollectedReleases; receipt: Uint8Array }> {
  const capsules = wanted.map(({ header, slot }) => ({
    E: header.slots[slot]?.E ?? new Uint8Array(),
    recordId: header.recordId,
    slot,
  }));
  const init: ReleaseInit = {
    request: {
      ground: 'emergency',
      id: emergency.id,
      items: capsules.map(({ recordId, slot }) => ({ record: recordId, slot })),
    },
    sharing,
    holders,
    height: emergency.countersignedHeight ?? 0,
    accessId: emergency.id,
    capsules,
  };
  const releases = await collectVerifiedReleases(connection, init, options);
  const answers = releases.honest.map(({ answer }) => answer);
  const receipt = encodeEmergencyReceipt(connection.backend, connection.genesis, proof, answers);
  return { releases, receipt };
}

const releaseOf = ({ release: one }: CollectedReleases['honest'][number]): typeof one => one;

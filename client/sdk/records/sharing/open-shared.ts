import {
  combiner,
  CryptoError,
  equalBytes,
  openSlot,
  slotFor,
  toHex,
  type GrantTerms,
  type OpenedSlot,
} from '#crypto';
import { ACCESS_ITEMS_MAX, STATE, stateKeys, type AccessRequestBody, type Grant } from '#consensus/ledger';
import { ClientError, errorFor, isLedgerRefusal } from '#node/api';
import { mapConcurrently } from '../../network/transport/concurrency.ts';
import type { Connection } from '../../network/connection.ts';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import {
  fetchVerifiedHeaders,
  openUnlessErased,
  skipUnreadable,
  unreadableError,
  type AnchoredHeader,
  type OpenedRecord,
} from '../store/open-record.ts';
import { collectProxyAnswers, type ProxyAnswers } from '../../keys/threshold/collect-conversions.ts';
import type { ConvertedAccess } from '../../keys/threshold/verify-conversion.ts';
import { assertThresholdMet } from '../../keys/threshold/collect-shares.ts';
import { encodeFalseConversion } from '../evidence/false-conversion.ts';
import { fetchAccessProof } from '../evidence/access-proof.ts';
import { encodeAccessReceipt } from '../evidence/access-receipt.ts';
import { purposeCommitment } from '../../keys/sealed-note.ts';
import type { Hit } from '../search/search.ts';
import { OpeningGroup } from '../audit/opening-group.ts';
import { viewOf, withoutView } from '../../network/ledger/proven-view.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import { chunks, memoize } from '../../network/collections.ts';
import { compartmentText } from '../search/search-compartments.ts';
import { readHolders } from '../../keys/threshold/read-holders.ts';

/** Maximum concurrent access requests in one `openShared` call. */
const ACCESSES_CONCURRENT = 3;

/** A node that signed a conversion whose proof is invalid. */
export interface FaultyProxy {
  readonly node: Uint8Array;
  readonly access: Uint8Array;
  /** The index of the first item of the access request whose conversion is false. */
  readonly item: number;
  /** The evidence file, which anybody with the genesis can check with `verifyFalseConversion`. */
  readonly evidence: Uint8Array;
}

/** The result of `sharing.openShared`. */
export interface SharedOpening {
  readonly records: readonly OpenedRecord[];
  /** The ids of the access requests' transactions, which appear in the patient's audit log. */
  readonly accesses: readonly Uint8Array[];
  /** The receipt file of each access, see `verifyReceipt`. */
  readonly receipts: readonly Uint8Array[];
  readonly liars: readonly FaultyProxy[];
  /** The nodes that refused to convert, with their error codes. */
  readonly refusals: readonly { readonly node: string; readonly code: string }[];
  /** The salt that opens the purpose commitment of this call's access requests. */
  readonly purposeSalt: Uint8Array;
}

/** Hits that one grant or extension opens. */
export interface SharedHits {
  readonly grant: Grant;
  readonly terms: GrantTerms;
  readonly hits: readonly Hit[];
}

interface SharedInit {
  readonly batches: readonly SharedHits[];
  readonly purpose: string;
  /** An access request that is already committed. By default a new one is made. */
  readonly access?: Submitted;
}

/** One record of the request, ready to be converted. */
interface ConversionItem extends AnchoredHeader {
  readonly slot: number;
  readonly rekey: number;
  readonly compartment: GrantTerms['compartments'][number]['compartment'];
}

/** See `Sharing.openShared`. */
export async function openSharedHits(
  connection: Connection,
  init: SharedInit,
  options: CallOptions,
): Promise<SharedOpening> {
  const salt = connection.backend.random(32);
  const records: OpenedRecord[] = [];
  const batches: ConversionResult[] = [];
  const total = init.batches.reduce((sum, { hits }) => sum + hits.length, 0);
  if (viewOf(options)) connection.blocks.startBatching();
  const together = new OpeningGroup();
  const open = async (request: SharedHits) => {
    const batch = await convertBatch(connection, request, { ...init, salt, together }, options);
    if (batch === undefined) return undefined;
    const opened = await mapConcurrently(batch.items, (one) => openConverted(connection, one, options));
    return { converted: batch.converted, opened };
  };
  const requests = accessRequests(init);
  // Send the first request alone, so that if the proxies are down or refuse, only one line is added to the
  // audit log. The few requests of a screen go together, because somebody waits for them.
  const first = viewOf(options) && requests.length <= ACCESSES_CONCURRENT ? requests.length : 1;
  for (const group of [requests.slice(0, first), ...chunks(requests.slice(first), ACCESSES_CONCURRENT)]) {
    // Wait for all requests to settle, so that no access is committed after the call has failed.
    for (const outcome of await Promise.allSettled(group.map(open))) {
      if (outcome.status === 'rejected') throw outcome.reason;
      if (outcome.value === undefined) continue;
      batches.push(outcome.value.converted);
      records.push(...outcome.value.opened.filter((one) => one !== undefined));
      options.onProgress?.({ what: 'opened', done: records.length, total });
    }
  }
  return {
    records,
    accesses: batches.map(({ access }) => access),
    receipts: batches.map(({ receipt }) => receipt),
    liars: batches.flatMap(({ liars }) => liars),
    refusals: batches.flatMap(({ refusals }) => refusals),
    purposeSalt: salt,
  };
}

/**
 * Like `openSharedHits`, but yields one record at a time, for results that do not fit in memory. Each access
 * is requested only when its first record is needed.
 */
export async function* openSharedEach(
  connection: Connection,
  init: SharedInit,
  options: CallOptions,
): AsyncGenerator<OpenedRecord> {
  const salt = connection.backend.random(32);
  for (const request of accessRequests(init)) {
    const batch = await convertBatch(connection, request, { ...init, salt }, options);
    for (const one of batch?.items ?? []) {
      const record = await openConverted(connection, one, options);
      if (record !== undefined) yield record;
    }
  }
}

const accessRequests = ({ batches }: SharedInit): SharedHits[] =>
  batches.flatMap(({ hits, ...part }) =>
    chunks(hits, ACCESS_ITEMS_MAX).map((some) => ({ ...part, hits: some })),
  );

interface ConvertedItem extends AnchoredHeader {
  readonly opened: OpenedSlot;
}

/** Commits and converts one access request; undefined if all of its records are erased. */
async function convertBatch(
  connection: Connection,
  request: SharedHits,
  {
    purpose,
    salt,
    access,
    together,
  }: SharedInit & { readonly salt: Uint8Array; readonly together?: OpeningGroup },
  options: CallOptions,
): Promise<{ converted: ConversionResult; items: ConvertedItem[] } | undefined> {
  const preparing = prepareConversionItems(connection, request, access !== undefined, options);
  together?.add(preparing);
  const wanted = await preparing;
  if (wanted.length === 0) return undefined;
  const items = wanted.map(({ hit, slot, rekey }) => ({ record: hit.recordId, slot, rekey }));
  const body = { grant: request.grant.id, items, purpose: purposeCommitment(salt, purpose) };
  await together?.gathered();
  // The request does not name its patient, and her new audit line must not empty the reader's views.
  connection.state.views.expectAdvance([toHex(stateKeys.auditCount(request.grant.patient))]);
  const converted = await convertItems(connection, wanted, body, access, options);
  return { converted, items: openSlots(connection, converted, wanted, options) };
}

async function openConverted(
  connection: Connection,
  item: ConvertedItem,
  options: CallOptions,
): Promise<OpenedRecord | undefined> {
  throwIfAborted(options);
  return await openUnlessErased(connection, item, item.opened, options);
}

interface ConversionResult extends Pick<ProxyAnswers, 'honest' | 'refusals'> {
  readonly access: Uint8Array;
  readonly receipt: Uint8Array;
  readonly liars: readonly FaultyProxy[];
  /** The grant, with the share holders who made these conversions. */
  readonly grant: Grant;
}

/**
 * The limit on access requests for one batch. A new one is needed if the grant's shares move to other holders
 * meanwhile.
 */
const ACCESSES_MAX = 3;

/**
 * Commits one access request, collects its conversions, and builds its receipt before anything is opened. The
 * grant is read again beside each request, because a re-sharing changes its threshold, commitments and holders. If the
 * access's proof shows a later re-sharing, the answers are discarded and the request is repeated.
 *
 * @throws ClientError `not-enough-conversions`; the connection still keeps the evidence against faulty
 * proxies
 */
async function convertItems(
  connection: Connection,
  wanted: readonly ConversionItem[],
  body: AccessRequestBody,
  committedRequest: Submitted | undefined,
  options: CallOptions,
): Promise<ConversionResult> {
  for (let tries = 1; ; tries += 1) {
    const known = tries === 1 ? committedRequest : undefined;
    const reading = readCurrentGrant(connection, body.grant, options);
    // If both fail, the ledger's refusal says more.
    reading.catch(() => undefined);
    const access = known ?? (await connection.submission.submit('access.request', body, options));
    const grant = await reading;
    const isLast = tries >= ACCESSES_MAX;
    const isOvertaken = grant.sharesHeight > access.height;
    try {
      const converted = isOvertaken
        ? undefined
        : await convertOnce(connection, grant, wanted, body, access, options);
      if (converted !== undefined) return converted;
    } catch (error) {
      const isShort = error instanceof ClientError && error.code === 'not-enough-conversions';
      if (!isShort || isLast) throw error;
      // The holders may have changed while they were asked.
      const after = await readCurrentGrant(connection, body.grant, options);
      if (after.sharesHeight === grant.sharesHeight) throw error;
    }
    if (isLast) throw new ClientError('not-enough-conversions', { threshold: grant.threshold, honest: 0 });
  }
}

/** @throws ClientError `not-found` */
async function readCurrentGrant({ state }: Connection, id: Uint8Array, options: CallOptions): Promise<Grant> {
  const grant = await state.entry(STATE.grant, id, withoutView(options));
  if (grant === undefined) throw new ClientError('not-found', { what: 'grant' });
  return grant;
}

/**
 * Returns undefined if the proof has other holders than `grant`. Their honest answers would then look false.
 */
async function convertOnce(
  connection: Connection,
  grant: Grant,
  wanted: readonly ConversionItem[],
  body: AccessRequestBody,
  access: Submitted,
  options: CallOptions,
): Promise<ConversionResult | undefined> {
  const { backend, chainId, genesis } = connection;
  const items = wanted.map(({ header, slot, rekey, hit }) => ({
    record: hit.recordId,
    slot,
    rekey,
    E: header.slots[slot]?.E ?? new Uint8Array(),
  }));
  const { holders, joined } = await readHolders(connection, grant, options);
  const asked: ConvertedAccess = { chainId, grant, id: access.hash, height: access.height, items, holders };
  const headers = [...new Map(wanted.map(({ hit, header }) => [toHex(hit.recordId), header])).values()];
  const [{ proof, sharesHeight }, gathered] = await Promise.all([
    fetchAccessProof(connection, { access, body, headers, joined }, options),
    collectProxyAnswers(connection, asked, options),
  ]);
  if (sharesHeight !== grant.sharesHeight) return undefined;
  const { honest, lies: falseAnswers, refusals } = gathered;
  const liars = falseAnswers.map(({ node, lie: item, bytes }) => {
    const evidence = encodeFalseConversion(backend, genesis, proof, bytes);
    connection.evidence.keep(evidence);
    return { node, access: access.hash, item, evidence };
  });
  await reportFalseConversions(connection, falseAnswers, options);
  assertThresholdMet(grant, gathered);
  const answers = honest.map(({ bytes }) => bytes);
  const receipt = encodeAccessReceipt(backend, genesis, proof, { access: asked, answers });
  return { access: access.hash, receipt, grant, honest, liars, refusals };
}

/**
 * Reports a node's first false conversion on the ledger. The call continues if the ledger already has the
 * report or cannot verify it: only the evidence file can prove that a capsule is not the record's.
 */
async function reportFalseConversions(
  { evidence, submission }: Connection,
  falseAnswers: ProxyAnswers['lies'],
  options: CallOptions,
): Promise<void> {
  for (const { node, payload, signature, lie } of falseAnswers) {
    if (!evidence.isNew(node)) continue;
    try {
      await submission.submit('evidence.proxy', { payload, signature, item: lie }, options);
    } catch (error) {
      if (!isLedgerRefusal(error, 'evidence-known', 'evidence-invalid')) throw error;
    }
  }
}

/**
 * Finds the header, slot and rekey of each hit that is not erased.
 * @throws ClientError `no-access` if one is outside the grant
 */
async function prepareConversionItems(
  connection: Connection,
  request: SharedHits,
  isAskedFor: boolean,
  options: CallOptions,
): Promise<ConversionItem[]> {
  const { hits } = request;
  const granted = new Map(hits.map((hit) => [hit, grantedFor(request, hit)]));
  const anchored = await fetchVerifiedHeaders(connection, hits, options);
  // A request that is already committed names all the hits, so none may be missing.
  if (isAskedFor && anchored.length < hits.length)
    throw new ClientError('not-found', { what: 'erased record' });
  return anchored.flatMap((one) => {
    const found = granted.get(one.hit);
    const slot = found ? slotFor(one.header, found.compartment) : -1;
    if (found && slot >= 0) return { ...one, slot, rekey: found.rekey, compartment: found.compartment };
    const error = errorFor('compartment-locked', { what: 'the record has no slot of this compartment' });
    return skipUnreadable(one.hit, error, isAskedFor ? {} : options) ?? [];
  });
}

function grantedFor({ grant, terms }: SharedHits, hit: Hit): GrantTerms['compartments'][number] {
  if (!equalBytes(hit.patient, grant.patient)) throw errorFor('not-shared', { what: 'another patient' });
  const wanted = compartmentText(hit.compartment);
  const found = terms.compartments.find(({ compartment }) => compartmentText(compartment.name) === wanted);
  if (!found) throw errorFor('not-shared');
  return found;
}

/** Combines verified conversions. If a slot does not open, the record is at fault and not a proxy. */
function openSlots(
  { backend, keys }: Connection,
  { grant, honest }: ConversionResult,
  wanted: readonly ConversionItem[],
  options: CallOptions,
): ConvertedItem[] {
  const combinerOf = memoize((rekeyIndex: number) => {
    const rekey = grant.rekeys[rekeyIndex];
    return rekey && combiner(backend, { delegate: keys, grantId: grant.id, rekeyIndex, rekey });
  });
  return wanted.flatMap((one, item) => {
    const conversions = honest.flatMap(({ index, items }) => {
      const found = items.find((converted) => converted.item === item);
      return found ? [{ index, point: found.point, proof: found.proof }] : [];
    });
    try {
      const Y = combinerOf(one.rekey)?.(conversions.slice(0, grant.threshold));
      const opened =
        Y && openSlot(backend, one.header, { kind: 'converted', compartment: one.compartment, Y });
      if (opened) return { ...one, opened };
    } catch (error) {
      if (!(error instanceof CryptoError)) throw error;
    }
    return skipUnreadable(one.hit, unreadableError(one.hit), options) ?? [];
  });
}

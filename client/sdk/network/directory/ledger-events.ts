import type { Header } from '#consensus';
import { readEmergency, readGrant, readPerson, readRequest, stateKeys, type Get } from '#consensus/ledger';
import { CertifiedBlocks, decodeAnyCertified, type CertifiedBlock } from '../ledger/certified-blocks.ts';
import { eventDetails, type ReplayedEvent } from '../ledger/event-details.ts';
import type { NewestItems, NewestOptions } from '../ledger/counted-list.ts';
import { mapConcurrently } from '../transport/concurrency.ts';
import { uniqueIds } from '../collections.ts';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import type { NonEmptyBlock } from '#node/api';

const ID_FIELDS = ['patient', 'person', 'grant', 'request', 'emergency', 'device'];

/**
 * An event as described by its transaction. Its kind is `unknown` for an action that this version does not
 * know.
 */
export type LedgerEventSummary = Omit<ReplayedEvent, 'persons' | 'kind'> & {
  readonly kind: ReplayedEvent['kind'] | 'unknown';
  /** @internal The patients of a `key.request` that has several, and therefore no `patient`. */
  readonly unlocked?: readonly Uint8Array[];
};

/** The newest events of some blocks, newest first. */
export async function readBlockEvents(
  connection: Connection,
  blocks: readonly NonEmptyBlock[],
  { limit = Number.POSITIVE_INFINITY, ...options }: NewestOptions,
): Promise<NewestItems<LedgerEventSummary>> {
  const total = blocks[0]?.through ?? 0;
  // Older blocks are not fetched once the newer ones have enough events.
  const wanted = blocks.filter(({ through }) => total - through < limit);
  const chain = new CertifiedBlocks(connection);
  const found = await mapConcurrently(wanted, async ({ height }) => await chain.block(height, options));
  const entries = await summarizeEvents(connection, found, Math.min(limit, total), options);
  return { entries, older: total - entries.length };
}

/** Summarises the first `count` events of `blocks`, which are ordered newest first. */
export async function summarizeEvents(
  { state }: Connection,
  blocks: readonly CertifiedBlock[],
  count: number,
  options: CallOptions,
): Promise<LedgerEventSummary[]> {
  // Decode one at a time: the decoded records of a thousand transactions take 80 MB.
  const described = blocks
    .flatMap(({ header, transactions }) => transactions.map((wire) => ({ header, wire })).toReversed())
    .slice(0, count)
    .map(({ header, wire }) => summarizeTransaction(header, wire));
  const { get } = await state.read(
    described.flatMap(({ ids }) => keysOf(ids)),
    options,
  );
  return described.map(({ line, ids }) => ({ ...line, patient: patientOf(ids, get) }));
}

/** The ids from which a transaction's patient can be determined. */
interface Ids extends Readonly<
  Record<'patient' | 'grant' | 'request' | 'emergency', Uint8Array | undefined>
> {
  readonly person: Uint8Array;
}

function summarizeTransaction(
  { height, time: timeMs }: Header,
  wire: Uint8Array,
): { line: Omit<LedgerEventSummary, 'patient'>; ids: Ids } {
  const { transaction, hash } = decodeAnyCertified(wire);
  const { kind, sender, body } = transaction;
  const [patient, person = sender, grant, request, emergency, device] = ID_FIELDS.map((name) => {
    const id = ({ ...body } as Readonly<Record<string, unknown>>)[name];
    return id instanceof Uint8Array ? id : undefined;
  });
  const line = { kind, height, timeMs, transaction: hash, sender, ...eventDetails(transaction) };
  const unlocked =
    transaction.kind === 'key.request' ? uniqueIds(transaction.body.items.map((item) => item.patient)) : [];
  const named = unlocked.length === 1 ? unlocked[0] : patient;
  return {
    line: unlocked.length > 1 ? { ...line, unlocked } : line,
    ids: { patient: named, person: device ?? person, grant, request, emergency },
  };
}

function keysOf({ patient, person, grant, request, emergency }: Ids): Uint8Array[] {
  if (patient !== undefined) return [];
  return [
    stateKeys.person(person),
    ...(grant === undefined ? [] : [stateKeys.grant(grant)]),
    ...(request === undefined ? [] : [stateKeys.request(request)]),
    ...(emergency === undefined ? [] : [stateKeys.emergency(emergency)]),
  ];
}

function patientOf({ patient, person, grant, request, emergency }: Ids, get: Get): Uint8Array | null {
  if (patient !== undefined) return patient;
  const about =
    (grant && readGrant(get, grant)) ??
    (request && readRequest(get, request)) ??
    (emergency && readEmergency(get, emergency));
  if (about !== undefined) return about.patient;
  const found = readPerson(get, person);
  return found?.role === 'patient' ? person : (found?.owner ?? null);
}

import { SerialQueue } from '#base';
import { CryptoError, draftSlot, recordIdOf, toHex } from '#crypto';
import { faultBound } from '#consensus';
import { ClientError, hasReason, errorFor, ledgerRefusalOf } from '#node/api';
import type { LimitsStore } from './alerts/limits-store.ts';
import { judgeUrgency, type Urgency } from './alerts/screen-upload.ts';
import type { ReadingClient } from '../reading/reading-client.ts';
import type { Connection } from '../network/connection.ts';
import type { UploadedRecord, UploadRecord } from '../records/store/seal-and-upload.ts';
import { throwIfAborted, type CallOptions } from '../network/transport/call-options.ts';
import { throwUnreachable } from '../network/transport/on-demand.ts';
import { SealedTable, type OfflineStore } from '../network/offline/offline-store.ts';
import { noteRecords, type Note } from '../records/files/documents.ts';
import { isDate, prepareResource, type ResourceInput } from '../records/store/resources.ts';
import { stateKeys } from '#consensus/ledger';

/** The argument of `outbox.save`. */
export interface OutboxInit {
  readonly patient: Uint8Array;
  readonly records: readonly Omit<UploadRecord, 'nonce' | 'copyOf' | 'earlierForms'>[];
  /**
   * For a treating colleague: his share, as he gives it to `client.chart`. If it ends while the entry waits,
   * the entry is sent with his new treating share or his own keys, or else kept as refused.
   */
  readonly share?: { readonly grant: Uint8Array; readonly withOtherShares?: boolean } | undefined;
  /** An idempotency key. Of all calls with one key, writer and patient, only the first stores its records. */
  readonly key?: string | undefined;
}

/** The content of a new entry: FHIR resources that are stored together, or a clinical note. */
export type NewEntry =
  | { readonly resources: readonly ResourceInput[] }
  | { readonly note: Omit<Note, 'patient' | 'id'> };

/**
 * An outbox entry whose records exist only on this device. Nobody else can see them, and they have raised no
 * alert.
 */
export interface PendingEntry {
  readonly kind: 'pending';
  readonly id: string;
  readonly patient: Uint8Array;
  readonly records: readonly UploadRecord[];
  readonly createdAtMs: number;
  /**
   * True if it has a value beyond the patient's urgent limits. Tell the writer that nobody has been alerted.
   */
  readonly isUrgent: boolean;
  /** True if the patient's limits could not be read, so a value may be urgent although `isUrgent` is false. */
  readonly isUnchecked?: boolean;
  /**
   * The reason why it cannot be stored, as a code from docs/ERRORS.md. Null while it is only waiting for the
   * network.
   */
  readonly refusal: string | null;
}

/** An entry in the outbox. It is unreadable if it is damaged, or sealed under keys that its writer has lost. */
export type OutboxEntry = PendingEntry | { readonly kind: 'unreadable'; readonly id: string };

/** The result of `outbox.save`. Only `stored` may be shown as saved. */
export type SaveResult = { readonly kind: 'stored'; readonly records: UploadedRecord[] } | PendingEntry;

interface Row extends Pick<OutboxInit, 'share'> {
  readonly patient: Uint8Array;
  readonly records: readonly (UploadRecord & { readonly nonce: Uint8Array })[];
  readonly createdAtMs: number;
}

/** The prefix of the entries' names in a store: "outbox" in hex. */
export const OUTBOX_TAG = '6f7574626f78';
const ID_LENGTH = 32;
/** Refusal codes caused by a concurrent ledger change, after which the write can be retried. */
const RACE =
  /^(?:nonce-|kit-|receipt|record-exists|sequence-wrong|tag-taken|recipient-not-allowed|readers-changed|expired)/;
const PERMANENT_ERROR_CODES: ReadonlySet<string> = new Set([
  'no-access',
  'input-invalid',
  'record-invalid',
  'forbidden',
]);

const loadTreating = () => import('./treating/upload.ts').catch(throwUnreachable);

/** Counts everybody's outbox entries in a store. It needs no keys. */
export async function countOutboxEntries(store: OfflineStore): Promise<number> {
  return (await store.list(OUTBOX_TAG)).size;
}

/**
 * Writes that survive an outage. An entry is sealed into `ConnectionInit.offlineStore` before it is sent,
 * and leaves when the ledger proves its records or its writer discards it. Its record ids are fixed from the
 * start and the ledger takes each id once, so any number of attempts by any number of processes store it
 * once. Each attempt encrypts it again for the patient, under her newest keys.
 */
export class Outbox {
  readonly #connection: Connection;
  readonly #limits: LimitsStore;
  readonly #client: () => Pick<
    ReadingClient,
    'chart' | 'emergencies' | 'keys' | 'people' | 'records' | 'status'
  >;
  readonly #rows: SealedTable<Row>;
  /**
   * Stored separately from the rows, so that saving a refusal cannot restore an entry that another process
   * has discarded.
   */
  readonly #refusals: SealedTable<string>;
  /** Whether each entry is urgent. This is cached, because reading a patient's limits is audited. */
  readonly #urgency = new Map<string, Urgency>();
  readonly #sending = new SerialQueue();
  #wasUnreachable = false;

  constructor(connection: Connection, limits: LimitsStore, client: () => ReadingClient) {
    const store = connection.offlineStore;
    this.#connection = connection;
    this.#limits = limits;
    this.#client = client;
    this.#rows = new SealedTable(connection, { store, kind: 'outbox row', tag: OUTBOX_TAG });
    this.#refusals = new SealedTable(connection, { store, kind: 'outbox refusal' });
  }

  /**
   * Stores a new entry like `chart.create`, or leaves it in the outbox like `save`.
   *
   * @example
   * const { kind } = await client.outbox.create({ patient, resources: [pulse, temperature] });
   * @throws ClientError `input-invalid`, or as `save` does
   */
  async create(init: Omit<OutboxInit, 'records'> & NewEntry, options: CallOptions = {}): Promise<SaveResult> {
    const { patient, key, share } = init;
    const client = this.#client();
    if ('note' in init) {
      if (!isDate(init.note.date))
        throw new ClientError('input-invalid', { what: 'date must be YYYY-MM-DD, or a time with its zone' });
      return await this.save(
        { patient, key, share, records: noteRecords(client, { ...init.note, patient }) },
        options,
      );
    }
    const prepared = await Promise.all(
      init.resources.map((one) => prepareResource(client, one, { patient })),
    );
    return await this.save(
      { patient, key, share, records: prepared.flatMap(({ records }) => records) },
      options,
    );
  }

  /**
   * Stores records like `records.upload`, or leaves them in the outbox if the network does not confirm them. An aborted
   * call may leave them there too. Without a working `offlineStore`, and above 256 KiB, it fails where `upload` would.
   *
   * @example
   * const result = await client.outbox.save({ patient, records: [resourceRecord(note)] });
   * if (result.kind === 'pending') console.log('Not yet confirmed');
   * @throws ClientError if the records are refused; they do not stay in the outbox then
   */
  async save(init: OutboxInit, options: CallOptions = {}): Promise<SaveResult> {
    throwIfAborted(options);
    const { id, ...fresh } = this.#rowOf(init);
    const known = await this.#rows.list(id).catch(() => undefined);
    const earlier = known?.get(id);
    const row = earlier ?? fresh;
    const isDurable = earlier !== undefined || (known !== undefined && (await this.#rows.put(id, row)));
    if (!isDurable) return { kind: 'stored', records: await this.#store(row, options) };
    try {
      if (!(await this.#isStopped(options))) {
        const records = await this.#sending.run(() => this.#store(row, options));
        await this.discard(id);
        return { kind: 'stored', records };
      }
    } catch (error) {
      throwIfAborted(options);
      if (refusalOf(error) !== undefined) {
        if (earlier === undefined) await this.discard(id);
        throw error;
      }
    }
    if (earlier !== undefined) await this.retry(id);
    return await this.#entryOf(id, row, null, options);
  }

  /** Lists the caller's entries, oldest first. It also works while the node is unreachable, but rejects if the store does. */
  async list(options: CallOptions = {}): Promise<OutboxEntry[]> {
    const refusals = await this.#refusals.list();
    return await Promise.all(
      (await this.#oldestFirst()).map(async ([id, row]): Promise<OutboxEntry> =>
        row === undefined
          ? { kind: 'unreadable', id }
          : await this.#entryOf(id, row, refusals.get(id) ?? null, options),
      ),
    );
  }

  /**
   * Sends the pending entries, oldest first. A started client does this by itself. Show the entries
   * that `list` still returns. A refused entry is kept, and is sent again only after `retry`.
   * @returns the ids of the entries that are now stored
   * @throws ClientError `aborted`
   */
  flush(options: CallOptions = {}): Promise<string[]> {
    return this.#sending.run(async () => {
      const refusals = await this.#refusals.list();
      const waiting = (await this.#oldestFirst()).filter(
        ([id, row]) => row && refusals.get(id) === undefined,
      );
      const stored: string[] = [];
      for (const [id] of waiting) {
        if (await this.#isStopped(options)) break;
        // The entry may have been discarded while earlier entries were being sent.
        const row = (await this.#rows.list(id)).get(id);
        if (row === undefined) continue;
        try {
          await this.#store(row, options, true);
        } catch (error) {
          throwIfAborted(options);
          const refusal = refusalOf(error);
          if (refusal !== undefined) await this.#refusals.put(id, refusal);
          continue;
        }
        await this.discard(id);
        stored.push(id);
      }
      return stored;
    });
  }

  /** Lets the next `flush` send a refused entry again, for example after a new assignment. */
  async retry(id: string): Promise<void> {
    await this.#refusals.delete(checkId(id));
  }

  /** Deletes an entry from this device. If an earlier attempt reached the network, its records may still be stored. */
  async discard(id: string): Promise<void> {
    await this.#rows.delete(checkId(id));
    await this.#refusals.delete(id);
    this.#urgency.delete(id);
  }

  /**
   * Derives the nonces from the idempotency key with a PRF, because nonces are public and must not reveal the
   * key.
   */
  #rowOf({ patient, records, share, key = crypto.randomUUID() }: OutboxInit): Row & { id: string } {
    if (!(patient instanceof Uint8Array) || patient.length !== 32)
      throw new ClientError('input-invalid', { what: 'patient must be an id of 32 bytes' });
    if (records.length === 0 || !records.every(({ resource }) => resource instanceof Uint8Array))
      throw new ClientError('input-invalid', { what: 'records' });
    const keys = this.#rows.keys();
    const derive = (part: number | 'id'): Uint8Array =>
      draftSlot(keys, `outbox/${part}/${toHex(patient)}/${key}`);
    return {
      id: toHex(derive('id')).slice(0, ID_LENGTH),
      patient,
      records: records.map(({ resource, amends, ...rest }, i) => ({
        // The JSON round trip drops `undefined` fields, which CBOR cannot encode.
        ...(JSON.parse(JSON.stringify(rest)) as typeof rest),
        // Filing needs the whole hit of an entry that the patient has corrected.
        ...(amends && {
          amends:
            'upheld' in amends && amends.upheld
              ? amends
              : { recordId: amends.recordId, header: amends.header },
        }),
        resource,
        nonce: derive(i),
      })),
      ...(share && { share: { grant: share.grant, withOtherShares: share.withOtherShares === true } }),
      createdAtMs: Math.floor(this.#connection.clock.now()),
    };
  }

  async #oldestFirst(): Promise<[string, Row | undefined][]> {
    return [...(await this.#rows.list())].toSorted(
      ([, a], [, b]) => (a?.createdAtMs ?? 0) - (b?.createdAtMs ?? 0),
    );
  }

  async #entryOf(id: string, row: Row, refusal: string | null, options: CallOptions): Promise<PendingEntry> {
    const { share } = row;
    const load =
      share &&
      (async () => await (await loadTreating()).limitsByAge(this.#client().chart(share).records, options));
    const urgency =
      this.#urgency.get(id) ?? (await judgeUrgency(this.#limits, row, row.createdAtMs, options, load));
    throwIfAborted(options);
    this.#urgency.set(id, urgency);
    const [isUrgent, isUnchecked] = [urgency === 'urgent', urgency === 'unchecked'];
    return { kind: 'pending', id, ...row, isUrgent, isUnchecked, refusal };
  }

  /**
   * Whether to skip an attempt that would only time out. It is never skipped if the caller has asked for
   * retries.
   */
  async #isStopped(options: CallOptions): Promise<boolean> {
    if ((options.patienceMs ?? 0) > 0) return false;
    const status = await this.#client()
      .status(options)
      .catch(() => undefined);
    throwIfAborted(options);
    // Without the node, entries were judged by the default limits.
    if (this.#wasUnreachable && status !== undefined) this.#urgency.clear();
    this.#wasUnreachable = status === undefined;
    return status === undefined || status.condition === 'stopped';
  }

  /** Uploads the records that the ledger lacks, and resolves when it proves all of them. */
  async #store(row: Row, options: CallOptions, hasWaited = false): Promise<UploadedRecord[]> {
    const { patient, records } = row;
    const { genesis, keys, state, submission } = this.#connection;
    const client = this.#client();
    const ids = records.map(({ nonce }) => recordIdOf(patient, keys.id, nonce));
    const writing = row.share
      ? options
      : await client.records.beginWrite(patient, options, ids.map(stateKeys.record));
    const before = await client.records.anchored(ids, writing);
    if (before.some((entry) => entry !== undefined && entry.erasedHeight !== null))
      throw errorFor('entry-erased');
    const missing = records.filter((_, i) => before[i] === undefined);
    let failure: unknown = new ClientError('proof-invalid', { what: 'the record is not in the state' });
    let uploaded: UploadedRecord[] = [];
    try {
      const share =
        hasWaited && row.share
          ? await (await loadTreating()).shareInForce(state, keys.id, row, options)
          : row.share;
      const through = share && client.chart(share).records;
      if (missing.length > 0)
        uploaded = await client.records.upload({ patient, records: missing, through }, writing);
    } catch (error) {
      // The write may still have succeeded: the response may have been lost, or another process may have sent
      // it first.
      failure = error;
    }
    const after = await client.records.anchored(ids, options);
    // Use the minimum number of receipts that the ledger accepts for an anchor as a lower bound.
    const holders = uploaded[0]?.holders ?? faultBound(genesis.institutions.length) + 1;
    const stored = ids.map((recordId, i) => {
      const entry = after[i];
      if (entry === undefined) throw failure;
      const { screening } = uploaded.find((one) => toHex(one.recordId) === toHex(recordId)) ?? {};
      const { header, sequence, height } = entry;
      return { recordId, header, sequence, height, holders, ...(screening && { screening }) };
    });
    // Journal every record that is reported as stored, in case a restart undoes it.
    for (const record of records) {
      if (uploaded.length === 0 || !missing.includes(record))
        await submission.acknowledgeFound(patient, recordIdOf(patient, keys.id, record.nonce), record);
    }
    // An interrupted upload has not updated the emergency summary, so update it now. If that fails too, the
    // summary's status stays `behind`.
    if (uploaded.length === 0) await client.emergencies.refresh(patient, options).catch(() => undefined);
    return stored;
  }
}

/** The code of a permanent error, which a retry would not fix. */
function refusalOf(error: unknown): string | undefined {
  if (error instanceof CryptoError) return error.code;
  if (!(error instanceof ClientError)) return undefined;
  if (hasReason(error, 'entry-erased')) return 'record-erased';
  if (hasReason(error, 'record-merged')) return 'record-closed';
  const refusal = ledgerRefusalOf(error);
  if (refusal !== undefined) return RACE.test(refusal) ? undefined : refusal;
  const code = error.api?.code ?? error.code;
  return PERMANENT_ERROR_CODES.has(code) ? code : undefined;
}

function checkId(id: string): string {
  if (id.length !== ID_LENGTH || !/^[0-9a-f]+$/.test(id))
    throw new ClientError('input-invalid', { what: 'outbox id' });
  return id;
}

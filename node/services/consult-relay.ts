import { HOUR_MS } from '#base';
import { CryptoError, decode, encode, equalBytes, expectBytes, expectMap, toHex } from '#crypto';
import {
  readGrant,
  readPerson,
  type Get,
  type Grant,
  type LedgerEvent,
  type Person,
} from '#consensus/ledger';
import { ADVICE_BOX_BYTES_MAX, type ConsultThread } from '#node/api';
import { ConsultStore, type ConsultRows, type StoredConsultNote } from './consult-store.ts';
import type { HardeningInit } from './passphrase-hardening.ts';
import { HourlyRateLimit } from './hourly-rate-limit.ts';
import { ServiceError } from './service-types.ts';

export const CONSULT_PROTOCOL = '/phr/advice/1.0.0';
export const CONSULT_LIMITS = {
  requestBytesMax: ADVICE_BOX_BYTES_MAX + 256,
  responseBytesMax: 64,
  concurrentMax: 8,
} as const;
/** The hourly limit on notes for one writer at each node. It is well above what a person can type. */
export const CONSULT_NOTES_PER_HOUR = 120;
const TIMEOUT_MS = 10_000;
const SWEEP_MS = HOUR_MS;
const REFUSALS = ['forbidden', 'quota-reached', 'rate-limited'] as const;

export interface ConsultRelayInit extends Pick<HardeningInit, 'nodeId' | 'request'> {
  readonly clock: { now(): number };
  /** The newest state. */
  readonly get: Get;
  readonly rows: ConsultRows;
  /** Called once for each new note that arrives for a user of this node. */
  readonly onArrival: (reader: Uint8Array) => void;
}

/** A note in transit to the other party of a grant. */
export interface RelayedNote {
  readonly writer: Uint8Array;
  readonly grant: Uint8Array;
  readonly note: Uint8Array;
  readonly box: Uint8Array;
}

/**
 * Relays sealed notes between the issuer of a grant and the doctor who received it, via their home nodes.
 * Notes bypass the ledger: it has no transaction kind for them, and any existing kind would appear in the
 * patient's access history as something else.
 */
export class ConsultRelay {
  readonly #init: ConsultRelayInit;
  readonly #store: ConsultStore;
  readonly #hours: HourlyRateLimit;
  #sweptAtMs = Number.NEGATIVE_INFINITY;

  constructor(init: ConsultRelayInit) {
    this.#init = init;
    this.#store = new ConsultStore(init.rows);
    this.#hours = new HourlyRateLimit(CONSULT_NOTES_PER_HOUR, init.clock);
  }

  threads(reader: Uint8Array): ConsultThread[] {
    return this.#store.threads(reader);
  }

  read(reader: Uint8Array, grant: Uint8Array): StoredConsultNote[] {
    return this.#store.read(reader, grant);
  }

  /**
   * Delivers a note. The writer's copy is stored last, so a note that is shown as sent has been delivered.
   * @throws ServiceError `forbidden`, `quota-reached`, `rate-limited`; `unavailable` if the recipient's node
   * did not accept it
   */
  async send(
    { copy, ...posted }: RelayedNote & { readonly copy: Uint8Array },
    { signal }: { signal: AbortSignal },
  ): Promise<void> {
    const { nodeId, clock } = this.#init;
    const parties = this.#admit(posted, nodeId);
    const own = { note: posted.note, isOwn: true, box: copy };
    this.#requireRoom(posted.writer, parties.grant, own);
    if (equalBytes(parties.reader.home, nodeId)) this.#take(posted, parties);
    else await this.#relay(posted, parties.reader.home, signal);
    // Check again, because the writer may have sent other notes meanwhile.
    this.#requireRoom(posted.writer, parties.grant, own);
    this.#store.keep(posted.writer, parties.grant, own, clock.now());
  }

  /** Answers a member: canonical `{ refused }`, which is null when the note is on this disk. */
  answer(from: Uint8Array, request: Uint8Array): Uint8Array {
    try {
      const posted = decodeRelayedNote(request);
      this.#take(posted, this.#admit(posted, from));
      return encode({ refused: null });
    } catch (error) {
      if (error instanceof CryptoError) return encode({ refused: 'malformed' });
      if (error instanceof ServiceError) return encode({ refused: error.code });
      throw error;
    }
  }

  /**
   * Sweeps hourly and after an erasure. The first block after a start also sweeps, in case a crash
   * interrupted one. A note expires only by both the block's time and this node's clock, since either may be wrong.
   */
  committed(events: readonly Pick<LedgerEvent, 'kind'>[], blockTimeMs: number): void {
    const nowMs = Math.min(this.#init.clock.now(), blockTimeMs);
    const isRecent = Math.abs(nowMs - this.#sweptAtMs) < SWEEP_MS;
    if (isRecent && !events.some(({ kind }) => kind === 'person.erase')) return;
    this.#sweptAtMs = nowMs;
    this.#store.sweep(this.#init.get, nowMs);
  }

  #take({ note, box }: RelayedNote, { grant, reader }: Parties): void {
    const { nodeId, clock } = this.#init;
    if (!equalBytes(reader.home, nodeId)) throw new ServiceError('forbidden', { what: 'advice' });
    const entry = { note, isOwn: false, box };
    this.#requireRoom(reader.id, grant, entry);
    if (this.#store.keep(reader.id, grant, entry, clock.now())) this.#init.onArrival(reader.id);
  }

  #requireRoom(reader: Uint8Array, grant: Grant, note: StoredConsultNote): void {
    if (!this.#store.hasRoom(reader, grant.id, note))
      throw new ServiceError('quota-reached', { what: 'advice' });
  }

  /**
   * Authorizes a note. The grant must be active, so that revoking it stops further notes. The delegate must
   * be a doctor, because researchers must not contact the people behind their data. The node `from` may send
   * notes only for its own users.
   */
  #admit({ writer, grant: id }: RelayedNote, from: Uint8Array): Parties {
    const { get, clock } = this.#init;
    const grant = readGrant(get, id);
    const people = grant === undefined ? [] : [grant.issuer, grant.delegate, grant.patient];
    const [issuer, delegate, patient] = people.map((one) => readPerson(get, one));
    const [author, reader] =
      issuer && equalBytes(issuer.id, writer) ? [issuer, delegate] : [delegate, issuer];
    const isRunning = grant?.revokedHeight === null && clock.now() < grant.expiresAtMs;
    const isWritten =
      author?.status === 'active' && equalBytes(author.id, writer) && equalBytes(author.home, from);
    const isBetween =
      delegate?.role === 'doctor' &&
      reader?.status === 'active' &&
      patient !== undefined &&
      patient.status !== 'revoked';
    if (!isRunning || !isWritten || !isBetween) throw new ServiceError('forbidden', { what: 'advice' });
    if (!this.#hours.take(toHex(writer), 1)) throw new ServiceError('rate-limited');
    return { grant, reader };
  }

  async #relay(posted: RelayedNote, home: Uint8Array, signal: AbortSignal): Promise<void> {
    const options = { signal, bytesMax: CONSULT_LIMITS.responseBytesMax, timeoutMs: TIMEOUT_MS };
    let refused: unknown;
    try {
      const reply = await this.#init.request(home, CONSULT_PROTOCOL, encode({ ...posted }), options);
      ({ refused } = expectMap(decode(reply, options.bytesMax), ['refused'], 'advice'));
    } catch (cause) {
      throw new ServiceError('unavailable', { what: 'advice' }, { cause });
    }
    if (refused !== null)
      throw new ServiceError(REFUSALS.find((code) => code === refused) ?? 'unavailable', { what: 'advice' });
  }
}

interface Parties {
  readonly grant: Grant;
  readonly reader: Person;
}

function decodeRelayedNote(request: Uint8Array): RelayedNote {
  const fields = ['writer', 'grant', 'note', 'box'] as const;
  const map = expectMap(decode(request, CONSULT_LIMITS.requestBytesMax), fields, 'advice');
  if (!(map.box instanceof Uint8Array) || map.box.length > ADVICE_BOX_BYTES_MAX)
    throw new ServiceError('malformed');
  return {
    writer: expectBytes(map.writer, 32, 'writer'),
    grant: expectBytes(map.grant, 32, 'grant'),
    note: expectBytes(map.note, 32, 'note'),
    box: map.box,
  };
}

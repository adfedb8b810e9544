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
/** Of one writer, at each node: more than anybody types. */
export const CONSULT_NOTES_PER_HOUR = 120;
const TIMEOUT_MS = 10_000;
const SWEEP_MS = 3_600_000;
const REFUSALS = ['forbidden', 'quota-reached', 'rate-limited'] as const;

export interface ConsultRelayInit extends Pick<HardeningInit, 'nodeId' | 'request'> {
  readonly clock: { now(): number };
  /** The newest state. */
  readonly get: Get;
  readonly rows: ConsultRows;
  /** Once for each note that has come for somebody here. */
  readonly onArrival: (reader: Uint8Array) => void;
}

/** A note on its way to the other of the two. */
export interface RelayedNote {
  readonly writer: Uint8Array;
  readonly grant: Uint8Array;
  readonly note: Uint8Array;
  readonly box: Uint8Array;
}

/**
 * Carries sealed notes between the issuer of a grant and the doctor who was given it, from the home of one to the home of the
 * other. The ledger has no kind for them, and any that it has would stand in the patient's list as something else.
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
   * The writer's own copy is kept last: what she reads as sent has arrived.
   * @throws ServiceError `forbidden`, `quota-reached`, `rate-limited`; `unavailable` when the other's home did not take it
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
    else await this.#carry(posted, parties.reader.home, signal);
    // Other notes of the writer may have come meanwhile.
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

  /** After each block; the first after a start sweeps too, for an erasure that a crash came between. */
  committed(events: readonly Pick<LedgerEvent, 'kind'>[]): void {
    const nowMs = this.#init.clock.now();
    if (nowMs - this.#sweptAtMs < SWEEP_MS && !events.some(({ kind }) => kind === 'person.erase')) return;
    this.#sweptAtMs = nowMs;
    this.#store.sweep(this.#init.get, nowMs);
  }

  #take({ note, box }: RelayedNote, { grant, reader }: Parties): void {
    const { nodeId, clock } = this.#init;
    if (!equalBytes(reader.home, nodeId)) throw new ServiceError('forbidden', { what: 'advice' });
    const kept = { note, isOwn: false, box };
    this.#requireRoom(reader.id, grant, kept);
    if (this.#store.keep(reader.id, grant, kept, clock.now())) this.#init.onArrival(reader.id);
  }

  #requireRoom(reader: Uint8Array, grant: Grant, note: StoredConsultNote): void {
    if (!this.#store.hasRoom(reader, grant.id, note))
      throw new ServiceError('quota-reached', { what: 'advice' });
  }

  /**
   * Only while the grant runs, so that who takes it back hears no more; and not with researchers, who are not to reach the
   * people behind their data. `from` speaks for its own people alone.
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

  async #carry(posted: RelayedNote, home: Uint8Array, signal: AbortSignal): Promise<void> {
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

import { concatBytes, CryptoError, decode, encode, equalBytes, toHex, uint32, type Backend } from '#crypto';
import { evaluateIdentities, type IdentityEvaluation, type IdentityKeys } from '#crypto/identity';
import { readMove, readPerson, type Get, type LedgerState } from '#consensus/ledger';
import { HourlyRateLimit } from './hourly-rate-limit.ts';

export const IDENTITY_PROTOCOL = '/phr/identity/1.0.0';
export const IDENTITY_MESSAGE_BYTES_MAX = 512;
export const IDENTITY_LIMITS = {
  requestBytesMax: IDENTITY_MESSAGE_BYTES_MAX,
  responseBytesMax: IDENTITY_MESSAGE_BYTES_MAX,
  concurrentMax: 8,
};
/** Evaluations for one application, for good: three checks of two inputs. A guess more takes a registration more. */
export const IDENTITY_EVALUATIONS_MAX = 6;
/** Evaluations in a day for one doctor or auditor who looks for patients, and for all corrections of one institution. */
export const IDENTITY_SEARCHES_PER_DAY = 20;
const DAY_MS = 24 * 3_600_000;
/** Evaluations for one institution in an hour. */
export const IDENTITY_EVALUATIONS_PER_HOUR = 240;
/** Namespace of the private rows in the ledger database. */
const ROW_NAMESPACE = 'identity-evaluations';

/** Why an institution does not evaluate. Sent to the asking node as the code alone. */
export const IDENTITY_REFUSAL_CODES = ['malformed', 'applicant-unknown', 'limit-reached'] as const;
export type IdentityRefusalCode = (typeof IDENTITY_REFUSAL_CODES)[number];

class IdentityRefusal extends Error {
  override readonly name = 'IdentityRefusal';
  readonly code: IdentityRefusalCode;
  constructor(code: IdentityRefusalCode, options?: ErrorOptions) {
    super(code, options);
    this.code = code;
  }
}

export interface IdentityOracleInit {
  backend: Backend;
  identityKeys: IdentityKeys;
  clock: { now(): number };
  state(): LedgerState;
  /** Durable counters: a restart forgives nothing. */
  rows: {
    get(namespace: string, key: Uint8Array): Uint8Array | undefined;
    put(namespace: string, key: Uint8Array, value: Uint8Array): void;
  };
}

/** What is asked: for whom, and blinded inputs (32 bytes each). */
export interface IdentityQuery {
  /** A patient who applies at or belongs to the asking institution, or a doctor or auditor there who looks for a patient. */
  readonly applicant: Uint8Array;
  readonly blinded: readonly Uint8Array[];
}

/**
 * An institution's side of the oblivious PRF (SCHEME 9). It sees random points. Every evaluation counts against a small
 * allowance, so nobody gets through a list of names.
 */
export class IdentityOracle {
  readonly #init: IdentityOracleInit;
  readonly #hours: HourlyRateLimit;

  constructor(init: IdentityOracleInit) {
    this.#init = init;
    this.#hours = new HourlyRateLimit(IDENTITY_EVALUATIONS_PER_HOUR, init.clock);
  }

  /** Canonical bytes of a question. */
  static request({ applicant, blinded }: IdentityQuery): Uint8Array {
    return encode({ applicant, blinded: [...blinded] });
  }

  /** Answers a member: canonical `{ evaluated, proof }` or `{ refused: code }`. */
  answer(from: Uint8Array, request: Uint8Array): Uint8Array {
    try {
      const question = decodeQuery(request);
      this.#admit(from, question);
      const { evaluated, proof } = this.#evaluate(question);
      return encode({ evaluated: [...evaluated], proof });
    } catch (error) {
      if (!(error instanceof IdentityRefusal)) throw error;
      return encode({ refused: error.code });
    }
  }

  #admit(from: Uint8Array, { applicant, blinded }: IdentityQuery): void {
    const { clock, rows, state } = this.#init;
    const get: Get = (key) => state().get(key);
    const allowance = allowanceFor(get, applicant, from);
    if (allowance === undefined) throw new IdentityRefusal('applicant-unknown');
    const { owner, isDaily } = allowance;
    const most = isDaily ? IDENTITY_SEARCHES_PER_DAY : IDENTITY_EVALUATIONS_MAX;
    const day = isDaily ? uint32(Math.floor(clock.now() / DAY_MS)) : new Uint8Array(0);
    const row = rows.get(ROW_NAMESPACE, owner) ?? new Uint8Array(1);
    const used = equalBytes(row.subarray(1), day) ? (row[0] ?? 0) : 0;
    const count = blinded.length;
    if (used + count > most || !this.#hours.take(toHex(from), count))
      throw new IdentityRefusal('limit-reached');
    rows.put(ROW_NAMESPACE, owner, concatBytes(Uint8Array.of(used + count), day));
  }

  #evaluate({ blinded }: IdentityQuery): IdentityEvaluation {
    const { backend, identityKeys } = this.#init;
    try {
      return evaluateIdentities(backend, identityKeys, blinded);
    } catch (cause) {
      if (cause instanceof CryptoError) throw new IdentityRefusal('malformed', { cause });
      throw cause;
    }
  }
}

/**
 * Whose allowance a question draws on. Corrections share one daily allowance of the institution: with one for each patient, a
 * hospital would hold a stock of guesses that grows with its size and leaves no trace on the ledger.
 */
function allowanceFor(
  get: Get,
  about: Uint8Array,
  institution: Uint8Array,
): { owner: Uint8Array; isDaily: boolean } | undefined {
  if (maySearchPatientsAt(get, about, institution)) return { owner: about, isDaily: true };
  if (!isApplicantAt(get, about, institution)) return undefined;
  const person = readPerson(get, about);
  const isCorrection =
    person !== undefined && person.status !== 'pending' && equalBytes(person.home, institution);
  return isCorrection ? { owner: institution, isDaily: true } : { owner: about, isDaily: false };
}

/** A patient who applies at this institution, asks it to be her home, or belongs to it and may need a correction. */
export function isApplicantAt(get: Get, applicant: Uint8Array, institution: Uint8Array): boolean {
  const person = readPerson(get, applicant);
  if (person?.role !== 'patient') return false;
  if (person.status === 'pending') return equalBytes(person.home, institution);
  // Her details can be corrected during a suspension, but she cannot move.
  if (person.status === 'suspended') return equalBytes(person.home, institution);
  const homes = [person.home, readMove(get, applicant)?.home];
  return (
    person.status === 'active' && homes.some((home) => home !== undefined && equalBytes(home, institution))
  );
}

/** Who may look for a patient: a doctor or receptionist who has her before him, or an auditor to whom she turned. */
export function maySearchPatientsAt(get: Get, person: Uint8Array, institution: Uint8Array): boolean {
  const found = readPerson(get, person);
  const isSeeker = found?.role === 'doctor' || found?.role === 'staff' || found?.role === 'auditor';
  return isSeeker && found.status === 'active' && equalBytes(found.home, institution);
}

/** What an institution sent back; the client checks the proof. */
export function decodeIdentityReply(reply: Uint8Array): IdentityEvaluation | { refused: string } {
  const value = decode(reply, IDENTITY_MESSAGE_BYTES_MAX);
  if (typeof value === 'object' && value !== null) {
    if ('refused' in value && typeof value.refused === 'string')
      return { refused: value.refused.slice(0, 40) };
    const evaluated = 'evaluated' in value ? pointsOf(value.evaluated) : undefined;
    if (evaluated !== undefined && 'proof' in value && value.proof instanceof Uint8Array)
      return { evaluated, proof: value.proof };
  }
  return { refused: 'malformed' };
}

function decodeQuery(request: Uint8Array): IdentityQuery {
  try {
    const value = decode(request, IDENTITY_MESSAGE_BYTES_MAX);
    if (typeof value === 'object' && value !== null && 'applicant' in value && 'blinded' in value) {
      const blinded = pointsOf(value.blinded);
      const { applicant } = value;
      if (applicant instanceof Uint8Array && applicant.length === 32 && blinded !== undefined)
        return { applicant, blinded };
    }
  } catch (cause) {
    throw new IdentityRefusal('malformed', { cause });
  }
  throw new IdentityRefusal('malformed');
}

function pointsOf(value: unknown): Uint8Array[] | undefined {
  if (!Array.isArray(value)) return undefined;
  const points = value.filter((one): one is Uint8Array => one instanceof Uint8Array && one.length === 32);
  return points.length === value.length && points.length > 0 ? points : undefined;
}

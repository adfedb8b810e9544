/** The shares of a patient's record, as seen by the patient and the other key holders. */
import { equalBytes, toHex, type GrantCondition } from '#crypto';
import { isForFormerKeys, readRunningGrant, stateKeys, type Grant } from '#consensus/ledger';
import { CONSENT_CATEGORY, monthAt, PERIOD_ALL, readConsent, type RecordedConsent } from '#client/clinical';
import { ClientError } from '#node/api';
import { uniqueIds } from '../../network/collections.ts';
import type { StateReader } from '../../network/ledger/follow-state.ts';
import type { Connection } from '../../network/connection.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import { findErasedPatients } from '../store/find-erased.ts';
import type { Records } from '../store/records.ts';
import { tryParseResource } from '../store/resource-record.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { mapConcurrently } from '../../network/transport/concurrency.ts';
import { unvouchedLists } from './complete-lists.ts';
import { openPatientCopy, type PatientCopy } from './patient-copy.ts';
import { expandScope, scopeOf, WHOLE_HISTORY } from './scope.ts';
import { NOTES_CATEGORY, readTreatingGrants, withoutNotes } from './treating-scope.ts';

/**
 * Whether a share is in force, has expired or was revoked. `keys-changed`: it would be in force, but it was made for keys that its
 * delegate has since replaced or lost, so it opens nothing and must be given again.
 */
export type ShareState = 'running' | 'over' | 'revoked' | 'keys-changed';

/** A share's scope and purpose, as its issuer recorded them. */
export interface ShareTerms {
  readonly categories: readonly string[];
  /** The months of each category, as `YYYY-MM` and `all`. Categories with the same months are listed together. */
  readonly scope: readonly { readonly categories: readonly string[]; readonly months: readonly string[] }[];
  /** False if an earlier release recorded only the first and last month, without undated or older current entries. */
  readonly isExact: boolean;
  /** Empty if an earlier release did not record it. */
  readonly purpose: string;
  /** @internal The note of an accepted invitation, which `studies.joined` reads. */
  readonly enrolment?: string;
}

/** A share of a patient's record. */
export interface GivenShare extends Pick<
  Grant,
  'issuer' | 'delegate' | 'timeMs' | 'expiresAtMs' | 'request'
> {
  /** The id of its first grant, which names the share. */
  readonly grant: Uint8Array;
  /** The share's grants. There are several if it was too large for one. */
  readonly parts: readonly Grant[];
  readonly state: ShareState;
  /** Whether its delegate may write now; see `ShareInit.mayTreat`. */
  readonly mayTreat: boolean;
  /**
   * Whether its issuer chose the whole history. `terms` has only the months that it can open; see `Chart.lateEntries`.
   * Releases up to 0.5.0 did not record this choice, so it is known only while their shares permit treatment.
   */
  readonly isWholeHistory: boolean;
  /** Whether it covers the months until it ends, and follows the patient's keys. */
  readonly includesNew: boolean;
  /** The shared lists that may have a current entry in other months. For a share of 0.4.0 or earlier, all of them. */
  readonly incompleteLists: readonly string[];
  /** Undefined if the issuer recorded none, or if the caller cannot open them now. */
  readonly terms: ShareTerms | undefined;
  /** The hex id of the original share, if this one comes from `Chart.lengthenShare`. @internal */
  readonly lengthens?: string;
}

/** The hex id that a share has in common with its extensions. */
export const originalOf = (share: GivenShare): string => share.lengthens ?? toHex(share.grant);

interface KnownTerms extends PatientCopy {
  readonly isExact: boolean;
}

/**
 * Reads the ledger entries that determine these grants' states, and returns a function that gives the state
 * of each.
 */
export async function readShareStates(
  state: StateReader,
  grants: readonly Grant[],
  options: CallOptions,
  nowMs = Date.now(),
): Promise<(grant: Grant) => ShareState> {
  const inForce = grants.filter(
    ({ revokedHeight, expiresAtMs }) => revokedHeight === null && nowMs < expiresAtMs,
  );
  const keys = uniqueIds(inForce.map(({ delegate }) => delegate)).map(stateKeys.keyHistory);
  const patients = inForce.map(({ patient }) => patient);
  const [proven, erased] = await Promise.all([
    keys.length === 0 ? undefined : state.read(keys, options),
    findErasedPatients(state, patients, options),
  ]);
  return (grant) => {
    if (grant.revokedHeight !== null) return 'revoked';
    if (grant.expiresAtMs <= nowMs) return 'over';
    // The ledger keeps an erased patient's grants as they were, but nothing opens under them.
    if (erased.has(toHex(grant.patient))) return 'revoked';
    return proven && isForFormerKeys(proven.get, grant) ? 'keys-changed' : 'running';
  };
}

/** The grants that their delegates can open now. */
export async function usableGrants(
  state: StateReader,
  grants: readonly Grant[],
  options: CallOptions,
  nowMs = Date.now(),
): Promise<Grant[]> {
  const stateOf = await readShareStates(state, grants, options, nowMs);
  return grants.filter((grant) => stateOf(grant) === 'running');
}

/** Whether any of these grants is neither revoked nor expired. */
export const hasLiveGrants = (grants: readonly Grant[], nowMs: number): boolean =>
  grants.some(({ revokedHeight, expiresAtMs }) => revokedHeight === null && nowMs < expiresAtMs);

/** The part that determines a share's state: one that was not revoked, if there is any. */
export const leadingPart = (head: Grant, parts: readonly Grant[]): Grant =>
  parts.find(({ revokedHeight }) => revokedHeight === null) ?? head;

/** Whether two grants can be parts of one share, which requires the same parties and the same expiry. */
export const mayBeOneShare = (a: Grant, b: Grant): boolean =>
  a.expiresAtMs === b.expiresAtMs &&
  (['patient', 'issuer', 'delegate'] as const).every((party) => equalBytes(a[party], b[party]));

/** One grant for each share, judged by `mayBeOneShare`. Every recipient stays in the list. */
export const onePerShare = (grants: readonly Grant[]): Grant[] =>
  grants.filter((grant) => grants.find((first) => mayBeOneShare(first, grant)) === grant);

export class GivenShares {
  readonly #connection: Connection;
  readonly #keyrings: Keyrings;
  readonly #records: Records;
  /** Cached terms by the grant's hex id. Terms never change. */
  readonly #terms = new Map<string, KnownTerms>();

  constructor(connection: Connection, keyrings: Keyrings, records: Records) {
    this.#connection = connection;
    this.#keyrings = keyrings;
    this.#records = records;
  }

  /** Groups a patient's grants into shares, newest first. `running` lists the grants that follow her keys. */
  async list(
    patient: Uint8Array,
    grants: readonly Grant[],
    running: readonly Uint8Array[],
    options: CallOptions,
  ): Promise<GivenShare[]> {
    await this.#load(patient, grants, options).catch(ignoreUnreadable);
    const { state: proven, clock } = this.#connection;
    const [stateOf, treating] = await Promise.all([
      readShareStates(proven, grants, options, clock.now()),
      readTreatingGrants(proven, grants, options, clock.now()),
    ]);
    const byId = new Map(grants.map((grant) => [toHex(grant.id), grant]));
    const headOf = (grant: Grant): Grant => {
      const head = byId.get(this.#terms.get(toHex(grant.id))?.partOf ?? '');
      return head && mayBeOneShare(head, grant) ? head : grant;
    };
    return [...Map.groupBy(grants, headOf)].toReversed().map(([head, parts]) => {
      const { id, issuer, delegate, timeMs, expiresAtMs, request } = head;
      const state = stateOf(leadingPart(head, parts));
      const terms = this.#termsOf(parts);
      const includesNew =
        running.some((one) => equalBytes(one, id)) && (!terms || reaches(terms.scope, expiresAtMs));
      const notes = parts.flatMap((part) => this.#terms.get(toHex(part.id))?.lists ?? []);
      const isCut = state !== 'revoked' && parts.some(({ revokedHeight }) => revokedHeight !== null);
      const incompleteLists = unvouchedLists(
        expandScope(terms?.scope ?? []),
        isCut ? [] : notes,
        clock.now(),
      );
      const mayTreat = state === 'running' && treating.has(toHex(id));
      const { history, lengthens } = this.#terms.get(toHex(id)) ?? {};
      return {
        grant: id,
        parts,
        issuer,
        delegate,
        timeMs,
        expiresAtMs,
        request,
        state,
        mayTreat,
        isWholeHistory: mayTreat || history === WHOLE_HISTORY,
        includesNew,
        incompleteLists,
        terms,
        ...(lengthens && { lengthens }),
      };
    });
  }

  /** The conditions of those grants whose terms can be read. */
  async conditionsOf(
    patient: Uint8Array,
    grants: readonly Grant[],
    options: CallOptions,
  ): Promise<GrantCondition> {
    await this.#load(patient, grants, options).catch(ignoreUnreadable);
    return grants.flatMap(({ id }) => this.#terms.get(toHex(id))?.condition ?? []);
  }

  #termsOf(parts: readonly Grant[]): ShareTerms | undefined {
    const known = parts.flatMap(({ id }) => this.#terms.get(toHex(id)) ?? []);
    if (known.length < parts.length) return undefined;
    const conditions = known.flatMap(({ condition }) => condition);
    const all = expandScope(conditions);
    const shared = withoutNotes(all, (name) => name);
    const named = [...new Set(conditions.flatMap(({ categories }) => categories))];
    return {
      categories: named.filter((name) => name !== NOTES_CATEGORY || shared.length === all.length),
      scope: scopeOf(shared),
      isExact: known.every(({ isExact }) => isExact),
      purpose: known[0]?.purpose ?? '',
      ...(known[0]?.enrolment && { enrolment: known[0].enrolment }),
    };
  }

  async #load(patient: Uint8Array, all: readonly Grant[], options: CallOptions): Promise<void> {
    const { blocks, state } = this.#connection;
    const grants = all.filter(({ id }) => !this.#terms.has(toHex(id)));
    if (grants.length === 0) return;
    const [keyring, { get }] = await Promise.all([
      this.#keyrings.load(patient, options),
      state.read(
        grants.map(({ id }) => stateKeys.runningGrant(id)),
        options,
      ),
    ]);
    let consents: Promise<Map<Grant, RecordedConsent>> | undefined;
    const read = async (grant: Grant): Promise<KnownTerms | undefined> => {
      const link = readRunningGrant(get, grant.id)?.condition;
      const linked = link && openPatientCopy(keyring, grant.id, await blocks.get(link, options));
      if (linked && linked.purpose !== '') return { ...linked, isExact: true };
      const consent = (await (consents ??= this.#consents(patient, grants, options))).get(grant);
      if (consent === undefined || consent.sealed !== undefined) {
        const copy = linked ?? (consent?.sealed && openPatientCopy(keyring, grant.id, consent.sealed));
        return copy && { ...copy, isExact: true };
      }
      // The pages of releases up to 0.3.0 wrote one readable Consent for a whole share.
      const {
        purpose,
        grants: [partOf = ''],
      } = consent;
      return { condition: linked?.condition ?? [consent], purpose, partOf, isExact: linked !== undefined };
    };
    await mapConcurrently(grants, async (grant) => {
      const terms = await read(grant).catch(ignoreUnreadable);
      if (terms) this.#terms.set(toHex(grant.id), terms);
    });
  }

  /** For each grant, the first Consent that its issuer wrote about it. Imports and later versions do not count. */
  async #consents(
    patient: Uint8Array,
    grants: readonly Grant[],
    options: CallOptions,
  ): Promise<Map<Grant, RecordedConsent>> {
    const { hits } = await this.#records.search(
      {
        patient,
        categories: [CONSENT_CATEGORY],
        months: [PERIOD_ALL],
        keywords: 'type:Consent',
        isByPeople: true,
      },
      options,
    );
    const { records } = await this.#records.openAvailable(
      hits.filter(({ writer }) => grants.some(({ issuer }) => equalBytes(issuer, writer))),
      options,
    );
    const found = new Map<Grant, RecordedConsent>();
    for (const record of records.toSorted((a, b) => b.hit.sequence - a.hit.sequence)) {
      if (record.origin !== undefined) continue;
      const consent = readConsent(tryParseResource(record));
      for (const grant of grants)
        if (equalBytes(grant.issuer, record.hit.writer) && consent?.grants.includes(toHex(grant.id)))
          found.set(grant, consent);
    }
    return found;
  }
}

const reaches = (scope: GrantCondition, timeMs: number): boolean =>
  scope.some(({ months }) => months.includes(monthAt(timeMs)));

/** A share must be listed, so that it can be revoked, even if its terms cannot be read. */
function ignoreUnreadable(error: unknown): undefined {
  const codes = ['no-access', 'not-found', 'record-invalid', 'refused'];
  if (error instanceof ClientError && codes.includes(error.code)) return undefined;
  throw error;
}

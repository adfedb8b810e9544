/**
 * Reads the grants of a patient or to a delegate, without proving the ended ones again. A grant takes about 14 kB, and
 * these lists only grow.
 *
 * No rule changes an expiry or undoes a revocation, so a cursor holds until the network restarts. It has only what the
 * ledger shows to every node. A cursor that is lost or old costs only time.
 */
import { BoundedMap } from '#base';
import { fromHex, toHex } from '#crypto';
import {
  listCountKey,
  listItemKey,
  readCount,
  readItem,
  STATE,
  stateKeys,
  type Grant,
} from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { readNewest, type NewestItems } from '../../network/ledger/counted-list.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

type GrantListName = 'grants-of' | 'grants-to';

/** A list's first `count` grants are proven to have ended, except those in `current`. */
interface Cursor {
  readonly count: number;
  readonly current: readonly ListedGrant[];
  /** Those of the ended grants that have not expired yet. Releases up to 0.9.0 leave it out. */
  readonly revoked?: readonly ListedGrant[];
}

interface ListedGrant {
  readonly position: number;
  readonly id: string;
  readonly patient: string;
  readonly expiresAtMs: number;
}

interface SavedCursors {
  /** The chain and the term in which the cursors hold. */
  readonly history: string;
  readonly cursors: readonly (readonly [owner: string, cursor: Cursor])[];
}

const START: Cursor = { count: 0, current: [], revoked: [] };
/** Up to this many grants cost too little to save a cursor or to wait for one. */
const FEW_GRANTS = 2;
const CURSORS_MAX = 2_000;
const ENDED_GRANTS_MAX = 2_000;

const lists = new WeakMap<Connection, Partial<Record<GrantListName, GrantList>>>();

export function grantListFor(connection: Connection, name: GrantListName): GrantList {
  const known = lists.get(connection) ?? {};
  lists.set(connection, known);
  return (known[name] ??= new GrantList(connection, name));
}

/** The parties and the expiry, which all grants of one share have in common. */
export const shareKeyOf = ({ patient, issuer, delegate, expiresAtMs }: Grant): string =>
  [...[patient, issuer, delegate].map((id) => toHex(id)), expiresAtMs].join();

class GrantList {
  readonly #connection: Connection;
  readonly #name: GrantListName;
  /** By the owner's hex id, least recently used first. */
  readonly #cursors = new BoundedMap<string, Cursor>(CURSORS_MAX);
  /** The long readings in progress, by the owner's hex id. */
  readonly #catchingUp = new Map<string, Promise<unknown>>();
  /** The ended grants that were asked for, by owner and position. */
  readonly #ended = new BoundedMap<string, Grant>(ENDED_GRANTS_MAX);
  #isLoaded = false;
  #isSaved = false;

  constructor(connection: Connection, name: GrantListName) {
    this.#connection = connection;
    this.#name = name;
  }

  /**
   * The grants of the shares that have neither expired nor been revoked in all their parts, oldest first.
   * @param beside allows leaving out the grants of other patients than this grant's
   */
  async current(owner: Uint8Array, given: CallOptions, beside?: Uint8Array): Promise<Grant[]> {
    const [{ state, clock }, name] = [this.#connection, toHex(owner)];
    const options = { ...given, known: given.known ?? new Map() };
    const expected = wantedOf(this.#cursorOf(owner).current, clock.now(), beside);
    const { get, header } = await state.read(
      [listCountKey(this.#name, owner), ...expected.map(({ id }) => stateKeys.grant(fromHex(id)))],
      options,
    );
    const count = readCount(get, this.#name, owner);
    if (count === 0) return [];
    if (count > FEW_GRANTS && !this.#isLoaded) await this.#load();
    // A device whose clock is ahead must not end a grant for good.
    const timeMs = Math.min(header?.time ?? 0, clock.now());
    const isBehind = (): boolean => count - this.#cursorOf(owner).count > FEW_GRANTS;
    if (isBehind() && this.#catchingUp.has(name)) await this.#catchingUp.get(name);
    const reading = this.#advance(owner, { count, timeMs, beside }, options);
    if (isBehind())
      this.#catchingUp.set(
        name,
        Promise.allSettled([reading]).then(() => this.#catchingUp.delete(name)),
      );
    return await reading;
  }

  /** The grants that expire at this future time, revoked or not, oldest first; and the number of all grants. */
  async expiringAt(
    owner: Uint8Array,
    timeMs: number,
    given: CallOptions,
  ): Promise<{ grants: Grant[]; count: number }> {
    const { state } = this.#connection;
    const options = { ...given, known: given.known ?? new Map() };
    const { get } = await state.read([listCountKey(this.#name, owner)], options);
    const count = readCount(get, this.#name, owner);
    if (count === 0) return { grants: [], count };
    await this.current(owner, options);
    const cursor = this.#cursorOf(owner);
    const isWanted = ({ expiresAtMs }: Pick<Grant, 'expiresAtMs'>): boolean => expiresAtMs === timeMs;
    if (cursor.revoked === undefined || cursor.count < count) {
      // Replace the cursor with one that lists the revoked grants.
      this.#cursors.delete(toHex(owner));
      await this.current(owner, options);
      return { grants: (await this.#grantsAt(owner, range(0, count), options)).filter(isWanted), count };
    }
    const ids = [...cursor.current, ...cursor.revoked]
      .filter((one) => one.position < count && isWanted(one))
      .toSorted((a, b) => a.position - b.position)
      .map(({ id }) => fromHex(id));
    return { grants: await state.entries(STATE.grant, ids, options), count };
  }

  /** The newest `limit` grants that `current` leaves out, and the rest of the share at which they stop. */
  async ended(owner: Uint8Array, limit: number, options: CallOptions): Promise<NewestItems<Grant>> {
    await this.current(owner, options);
    const { count, current } = this.#cursorOf(owner);
    const skipped = new Set(current.map(({ position }) => position));
    const positions = range(0, count)
      .filter((position) => !skipped.has(position))
      .toReversed();
    const entries = await this.#endedAt(owner, positions.slice(0, limit), options);
    const shares = new Set(entries.map(shareKeyOf));
    for (const position of limit === 0 ? [] : positions.slice(limit)) {
      const [next] = await this.#endedAt(owner, [position], options);
      if (next === undefined || !shares.has(shareKeyOf(next))) break;
      entries.push(next);
    }
    return { entries, older: positions.length - entries.length };
  }

  /** The owner's grants that are also in one of these patients' lists, oldest first. Of the others, only ids are read. */
  async ofPatients(
    owner: Uint8Array,
    patients: readonly Uint8Array[],
    options: CallOptions,
  ): Promise<Grant[]> {
    const idsOf = async (list: GrantListName, owners: readonly Uint8Array[]) => {
      const owned = owners.map((one) => ({ list, owner: one }));
      return (await readNewest(this.#connection, owned, options)).entries;
    };
    if (patients.length === 0) return [];
    const { get } = await this.#connection.state.read([listCountKey(this.#name, owner)], options);
    if (readCount(get, this.#name, owner) === 0) return [];
    const theirs = new Set((await idsOf('grants-of', patients)).map((id) => toHex(id)));
    if (theirs.size === 0) return [];
    const ids = (await idsOf(this.#name, [owner])).filter((id) => theirs.has(toHex(id)));
    return await this.#connection.state.entries(STATE.grant, ids.toReversed(), options);
  }

  #cursorOf(owner: Uint8Array): Cursor {
    return this.#cursors.get(toHex(owner)) ?? START;
  }

  async #advance(
    owner: Uint8Array,
    { count, timeMs, beside }: { count: number; timeMs: number; beside: Uint8Array | undefined },
    options: CallOptions,
  ): Promise<Grant[]> {
    const last = this.#cursorOf(owner);
    // The caller's view may be older than the cursor.
    const wanted = wantedOf(last.current, timeMs, beside).filter(({ position }) => position < count);
    const ids = wanted.map(({ id }) => fromHex(id));
    const [known, added] = await Promise.all([
      this.#connection.state.entries(STATE.grant, ids, options),
      this.#grantsAt(owner, range(last.count, count), options),
    ]);
    const grants = [...known, ...added];
    const unrevoked = new Set(grants.filter(({ revokedHeight }) => revokedHeight === null).map(shareKeyOf));
    const { kept = [], ended = [] } = Object.groupBy(grants, (grant) =>
      timeMs < grant.expiresAtMs && unrevoked.has(shareKeyOf(grant)) ? 'kept' : 'ended',
    );
    const endedIds = new Set(ended.map(({ id }) => toHex(id)));
    const isUnexpired = ({ expiresAtMs }: ListedGrant): boolean => timeMs < expiresAtMs;
    const { current = [], revoked = [] } = Object.groupBy(
      [...last.current, ...added.map((grant, i) => listed(grant, last.count + i))].filter(isUnexpired),
      ({ id }) => (endedIds.has(id) ? 'revoked' : 'current'),
    );
    const earlier = last.revoked?.filter(isUnexpired);
    this.#keep(owner, { count, current, ...(earlier && { revoked: [...earlier, ...revoked] }) });
    return kept;
  }

  async #grantsAt(owner: Uint8Array, positions: readonly number[], options: CallOptions): Promise<Grant[]> {
    if (positions.length === 0) return [];
    const { state } = this.#connection;
    const keys = positions.map((position) => listItemKey(this.#name, owner, position));
    const { get } = await state.read(keys, options);
    const ids = positions.flatMap((position) => readItem(get, this.#name, owner, position) ?? []);
    const grants = await state.entries(STATE.grant, ids, options);
    // Nothing leaves these lists, so a gap means that the state is older than the count.
    if (grants.length < positions.length) throw new ClientError('stale-head', { height: state.newestHeight });
    return grants;
  }

  async #endedAt(owner: Uint8Array, positions: readonly number[], options: CallOptions): Promise<Grant[]> {
    const nameOf = (position: number | undefined): string => `${toHex(owner)}/${position}`;
    const grants = new Map(positions.map(nameOf).map((name) => [name, this.#ended.get(name)]));
    const missing = positions.filter((position) => grants.get(nameOf(position)) === undefined);
    for (const [i, grant] of (await this.#grantsAt(owner, missing, options)).entries()) {
      grants.set(nameOf(missing[i]), grant);
      this.#ended.set(nameOf(missing[i]), grant);
    }
    return [...grants.values()].filter((grant) => grant !== undefined);
  }

  get #history(): string {
    return `${toHex(this.#connection.chainId)}/${this.#connection.state.term}`;
  }

  async #load(): Promise<void> {
    const saved = await this.#connection.cachedViews?.load<SavedCursors>(`${this.#name} 1`);
    this.#isLoaded = true;
    if (saved?.history !== this.#history) return;
    for (const [owner, cursor] of saved.cursors)
      if (cursor.count > (this.#cursors.get(owner)?.count ?? 0)) this.#cursors.set(owner, cursor);
  }

  #keep(owner: Uint8Array, cursor: Cursor): void {
    const last = this.#cursorOf(owner);
    if (cursor.count < last.count) return;
    this.#cursors.delete(toHex(owner));
    this.#cursors.set(toHex(owner), cursor);
    const isSame = cursor.count === last.count && cursor.current.length === last.current.length;
    // Each sign-in offers the view once, because the node deletes one that is not saved for a month.
    if (cursor.count <= FEW_GRANTS || (isSame && this.#isSaved)) return;
    this.#isSaved = true;
    const cursors = [...this.#cursors].filter(([, { count }]) => count > FEW_GRANTS);
    const saved: SavedCursors = { history: this.#history, cursors };
    this.#connection.cachedViews?.save(`${this.#name} 1`, saved);
  }
}

const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

const listed = ({ id, patient, expiresAtMs }: Grant, position: number): ListedGrant => ({
  position,
  id: toHex(id),
  patient: toHex(patient),
  expiresAtMs,
});

function wantedOf(
  all: readonly ListedGrant[],
  timeMs: number,
  beside: Uint8Array | undefined,
): ListedGrant[] {
  const named = beside && toHex(beside);
  const only = all.find(({ id }) => id === named)?.patient;
  return all.filter(({ patient, expiresAtMs }) => timeMs < expiresAtMs && patient === (only ?? patient));
}

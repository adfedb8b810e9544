/**
 * Decides what a session may read of the ledger. Nodes and the in-memory network both ask here.
 *
 * 1. An account that was never approved reads only its own status and the network's public entries.
 * 2. A patient, a device or a suspended account also reads the professionals' public entries, and the entries, logs and
 *    blocks about its circle.
 * 3. An active professional reads everything, as members do.
 *
 * docs/security/LEAKAGE.md says what this cannot hide.
 */
import { toHex } from '#crypto';
import { readNetworkRestarts, readPerson, STATE, type Person } from '#consensus/ledger';
import { OUTSIDE_SCOPE } from '../../api/error-texts.ts';
import { decodeBlockCached } from '../../ledger/block-cache.ts';
import type { Clock } from '../../runtime/clock.ts';
import { ServiceError } from '../service-types.ts';
import { AccountScope, type ScopedLedger } from './account-scope.ts';
import { isProfessional } from './circle.ts';
import { PublicEntries } from './public-entries.ts';
import type { LedgerRead } from './route-classes.ts';

/** The keys and ids of all cached scopes together. Each takes about 100 bytes. */
export const CACHED_KEYS_MAX = 500_000;
/** What an empty scope counts as, which bounds their number. */
const SCOPE_OVERHEAD = 25;

export interface ReadScopesInit extends ScopedLedger {
  readonly clock: Clock;
  blockAt(height: number): { readonly block: Uint8Array } | undefined;
}

export class ReadScopes {
  readonly #init: ReadScopesInit;
  readonly #public: PublicEntries;
  /** By hex id, least recently used first, each with the size at which it was last counted. */
  readonly #scopes = new Map<string, { readonly scope: AccountScope; size: number }>();
  #cachedKeys = 0;

  constructor(init: ReadScopesInit) {
    this.#init = init;
    this.#public = new PublicEntries(init.get, () => init.head().height);
  }

  get cachedKeys(): number {
    return this.#cachedKeys;
  }

  /**
   * One forbidden key, patient or list fails the whole request.
   * @param isSuspended whether the session may only object, as that of an account that its provider has disabled
   * @throws ServiceError `forbidden`
   */
  async require(id: Uint8Array, read: LedgerRead, signal: AbortSignal, isSuspended = false): Promise<void> {
    const person = readPerson(this.#init.get, id);
    if (person === undefined) throw new ServiceError('unauthorized');
    const account: Person =
      isSuspended && person.status === 'active' ? { ...person, status: 'suspended' } : person;
    if (await this.#mayRead(account, read, signal)) return;
    const { status } = account;
    throw new ServiceError('forbidden', {
      reason: OUTSIDE_SCOPE,
      ...(status !== 'active' && { state: status }),
    });
  }

  async #mayRead(account: Person, read: LedgerRead, signal: AbortSignal): Promise<boolean> {
    // The status decides first, because an applicant chooses her own role.
    if (account.status !== 'active' && account.status !== 'suspended')
      return this.#mayApplicantRead(account, read);
    if (account.status === 'active' && isProfessional(account)) return true;
    const scope = this.#scopeOf(account);
    try {
      return await this.#mayReadInScope(scope, read, signal);
    } finally {
      this.#recount(toHex(account.id));
    }
  }

  /** A proof of absence shows a neighbour, and she chooses her id, so both keys that depend on it are present ones. */
  #mayApplicantRead({ id }: Person, read: LedgerRead): boolean {
    const own = [STATE.person.key(id), STATE.nonce.key(id)].map(toHex);
    return (
      read.kind === 'state' && read.keys.every((key) => own.includes(key) || this.#public.isForEverybody(key))
    );
  }

  async #mayReadInScope(scope: AccountScope, read: LedgerRead, signal: AbortSignal): Promise<boolean> {
    const isPrivate = (name: string): boolean => !this.#public.isForApproved(name);
    switch (read.kind) {
      case 'state':
        return await scope.mayReadKeys(read.keys.filter(isPrivate), signal);
      case 'logs':
        return await scope.mayReadLogs(read.patients, signal);
      case 'directory':
        return await scope.mayReadEvents(read.lists.filter(isPrivate), signal);
      case 'block':
        return await this.#mayReadBlock(scope, read.height, signal);
      case 'chain':
        return false;
    }
  }

  /** Clients verify a block's whole body, so the other transactions in it cannot be left out. */
  async #mayReadBlock(scope: AccountScope, height: number, signal: AbortSignal): Promise<boolean> {
    const found = Number.isSafeInteger(height) && height > 0 ? this.#init.blockAt(height) : undefined;
    // The route answers that there is no such block.
    if (found === undefined) return true;
    // A client checks a restart of the network with the last block before it and the first one after it.
    const isRestart = readNetworkRestarts(this.#init.get).some((one) => [0, 1].includes(height - one.height));
    return (
      isRestart ||
      (await scope.isConcernedBy(found.block, height, signal)) ||
      decodeBlockCached(found.block).transactions.length === 0
    );
  }

  #scopeOf(account: Person): AccountScope {
    const name = toHex(account.id);
    const cached = this.#scopes.get(name) ?? {
      scope: new AccountScope(account, this.#init, this.#init.clock),
      size: 0,
    };
    this.#scopes.delete(name);
    this.#scopes.set(name, cached);
    return cached.scope;
  }

  #recount(name: string): void {
    const cached = this.#scopes.get(name);
    if (cached === undefined) return;
    const size = cached.scope.size + SCOPE_OVERHEAD;
    this.#cachedKeys += size - cached.size;
    cached.size = size;
    for (const [oldest, dropped] of this.#scopes) {
      if (this.#cachedKeys <= CACHED_KEYS_MAX) break;
      this.#scopes.delete(oldest);
      this.#cachedKeys -= dropped.size;
    }
  }
}

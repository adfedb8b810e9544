/** Makes the list that this institution's stand-in gets: whom it vouches for, until when, and their wrapped roots. */
import { setImmediate as yieldToRequests } from 'node:timers/promises';
import { DAY_MS } from '#base';
import { equalBytes } from '#crypto';
import {
  GUEST_LIST_BYTES_MAX,
  GUESTS_MAX,
  hasGuestRole,
  type Clock,
  type Guest,
  type GuestListSource,
  type LedgerAccount,
  type NodeServices,
  type PreparedList,
} from '#node/services';
import type { OpenIdProvider } from '../openid/provider.ts';
import type { StaffOptions } from '../options.ts';
import type { WrapStore } from './wrap-store.ts';

/** A list that is no longer renewed stops opening accounts after this many days, less the part of today that has passed. */
const LEASE_DAYS = 8;
const PEOPLE_AT_ONCE = 100;
/** Upper bounds on the encoded size of a list without its guests, a guest without her wraps, and a wrap without its box. */
const OVERHEAD_BYTES = { list: 16 * 1024, guest: 200, wrap: 80 } as const;

interface GuestListsInit {
  readonly services: Pick<NodeServices, 'account' | 'lag' | 'nodeId' | 'ownStaff' | 'standInFeed' | 'status'>;
  readonly wraps: WrapStore;
  readonly provider: OpenIdProvider | undefined;
  readonly staff: StaffOptions | undefined;
  /** The origin of this node's pages. */
  readonly url: () => string;
  readonly clock: Pick<Clock, 'now'>;
}

export class GuestLists implements GuestListSource {
  readonly #init: GuestListsInit;

  constructor(init: GuestListsInit) {
    this.#init = init;
  }

  isOwnStaff(person: Uint8Array): boolean {
    const { services } = this.#init;
    const account = services.account(person);
    return account !== undefined && hasGuestRole(account) && equalBytes(account.home, services.nodeId);
  }

  /** Whether its owner's client should set this passphrase again, because the stand-in can be given no wrap of it. */
  wantsRenewal(lookup: Uint8Array): boolean {
    const { services, wraps } = this.#init;
    const evaluators = services.standInFeed.evaluators();
    const credential = evaluators.length > 0 ? wraps.describe(lookup) : undefined;
    if (credential?.kind !== 'passphrase' || !this.isOwnStaff(credential.person)) return false;
    if (
      wraps.countHardeners(lookup) === 0 ||
      wraps.listHardenedBy(lookup, evaluators).length === evaluators.length
    )
      return false;
    // A renewal keeps only the wraps of the members that answer.
    return services
      .status()
      .validators.every(({ connected, silence }) => connected && silence !== 'unresponsive');
  }

  async prepare(): Promise<PreparedList | undefined> {
    const { services, staff, url, clock } = this.#init;
    const { ledger, isFetchingAccounts } = services.lag();
    const people = ledger === 'none' && !isFetchingAccounts ? services.ownStaff() : undefined;
    if (people === undefined) return undefined;
    const secondFactor = staff?.secondFactor === true;
    const networks = staff?.standInNetworks?.slice() ?? (secondFactor ? [] : null);
    const evaluators = services.standInFeed.evaluators();
    const guests: Guest[] = [];
    const counts = { staff: 0, ready: 0, unrenewed: 0 };
    let bytes: number = OVERHEAD_BYTES.list;
    for (const [index, id] of people.entries()) {
      if (index % PEOPLE_AT_ONCE === PEOPLE_AT_ONCE - 1) await yieldToRequests();
      const account = services.account(id);
      if (account?.state !== 'active') continue;
      counts.staff += 1;
      const untilMs = this.#vouchedUntilMs(account);
      const mayType = untilMs > clock.now() && networks?.length !== 0;
      const { wraps, hasPassphrase } = this.#wrapsOf(id, mayType ? evaluators : []);
      const size =
        wraps.reduce((sum, { box }) => sum + box.length + OVERHEAD_BYTES.wrap, 0) + OVERHEAD_BYTES.guest;
      if (bytes + size > GUEST_LIST_BYTES_MAX || guests.length === GUESTS_MAX) continue;
      bytes += size;
      guests.push({ person: id, key: account.signPublicKey, login: account.login ?? null, untilMs, wraps });
      if (wraps.some(({ kind }) => kind === 'passphrase')) counts.ready += 1;
      else if (mayType && hasPassphrase) counts.unrenewed += 1;
    }
    return {
      list: { url: url(), secondFactor, logSignIns: staff?.logSignIns === true, networks, guests },
      ...counts,
    };
  }

  /** With the second factor, this institution vouches only for somebody whom its provider has admitted recently. */
  #vouchedUntilMs({ login }: LedgerAccount): number {
    const { provider, staff, clock } = this.#init;
    if (typeof login === 'string') return Math.floor(provider?.admittedUntilMs(login) ?? 0);
    return staff?.secondFactor === true ? 0 : (Math.floor(clock.now() / DAY_MS) + LEASE_DAYS) * DAY_MS;
  }

  /**
   * Wraps of the kind `recovery-code` go too. Only the root opens them, and after a change of keys they hold the
   * account's id and the former keys.
   */
  #wrapsOf(
    person: Uint8Array,
    evaluators: readonly Uint8Array[],
  ): Pick<Guest, 'wraps'> & { hasPassphrase: boolean } {
    const store = this.#init.wraps;
    const credentials = store.list(person);
    const wraps = credentials.flatMap(({ kind, lookup, box }): Guest['wraps'] => {
      if (kind === 'recovery-code') return [{ kind, lookup, box }];
      return kind === 'passphrase'
        ? store.listHardenedBy(lookup, evaluators).map((one) => ({ kind, ...one }))
        : [];
    });
    return { wraps, hasPassphrase: credentials.some(({ kind }) => kind === 'passphrase') };
  }
}

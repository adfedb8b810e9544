/**
 * Ends the passphrases and passkeys that people of other institutions have left at this node, which their own node
 * cannot list. They are deleted when their owner removes or changes one at home. A passphrase that a professional
 * sets while her node is away is deleted as soon as that node can sign her in, unless she already had a lasting one here.
 *
 * Wraps of the kind `recovery-code` stay: they hold former keys, and only the root opens them.
 */
import { setImmediate } from 'node:timers/promises';
import { HOUR_MS, MINUTE_MS } from '#base';
import { equalBytes, fromHex, toHex } from '#crypto';
import type { WrapKind } from '#node/api';
import {
  monotonicTime,
  PEOPLE_ASKED_MAX,
  throttle,
  type Clock,
  type LedgerAccount,
  type Logger,
  type NodeServices,
} from '#node/services';
import { describeFailure } from '../api/errors.ts';
import { isStaff } from '../security/authorize.ts';
import type { Sessions } from '../security/sessions.ts';
import { adoptCredentials, forgetCredential } from './replaced-credentials.ts';
import type { StoredWrap, WrapStore } from './wrap-store.ts';

/** The sweep after an announcement comes at once. This one makes up for an announcement that was missed. */
const SWEEP_MS = MINUTE_MS;
const SWEEP_PAUSE_MS = 1_000;
/** A patient who moves becomes a guest without any request to this node, so all owners are looked up this often. */
const CENSUS_MS = HOUR_MS;
const OWNERS_AT_ONCE = 200;

interface GuestCredentialsInit {
  readonly services: Pick<
    NodeServices,
    'account' | 'credentialChanges' | 'keyChangeTimes' | 'lag' | 'nodeId' | 'status'
  >;
  readonly wraps: WrapStore;
  readonly sessions: Pick<Sessions, 'endOthers'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class GuestCredentials {
  readonly #init: GuestCredentialsInit;
  /** The hex ids of the guests who may have a credential here. */
  readonly #guests = new Set<string>();
  #countedAtMs = -Infinity;
  #sweeping = Promise.resolve();
  #isSweepQueued = false;
  #cancel: (() => void) | undefined;
  #isStopped = false;

  constructor(init: GuestCredentialsInit) {
    this.#init = init;
  }

  start(): void {
    const { services, wraps, clock } = this.#init;
    const sweepSoon = throttle(clock, SWEEP_PAUSE_MS, () => this.#queueSweep());
    services.credentialChanges.serve({
      answer: (people) => ({
        isReady: this.#isCaughtUp(),
        ages: people.map((person) => ({
          passphrase: this.#ageOf(changeOf('passphrase', person)),
          passkey: this.#ageOf(changeOf('passkey', person)),
        })),
      }),
      findBox: (person, lookup) =>
        services.account(person)?.role === 'patient'
          ? wraps
              .list(person)
              .find((wrap) => wrap.kind === 'recovery-code' && equalBytes(wrap.lookup, lookup))?.box
          : undefined,
      onChange: () => sweepSoon(),
    });
    this.#queueSweep();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
    this.#init.services.credentialChanges.serve(undefined);
  }

  /** Empty unless she is a guest. */
  passphrasesOf(owner: LedgerAccount): StoredWrap[] {
    const held = this.#isGuest(owner) ? this.#init.wraps.list(owner.id) : [];
    return held.filter(({ kind }) => kind === 'passphrase');
  }

  /** @param earlier what `passphrasesOf` returned before this credential was stored */
  async added(
    owner: LedgerAccount,
    lookup: Uint8Array,
    kind: WrapKind,
    earlier: readonly StoredWrap[],
  ): Promise<void> {
    if (!this.#isGuest(owner) || kind === 'recovery-code') return;
    this.#guests.add(toHex(owner.id));
    if (kind !== 'passphrase') return;
    const { wraps, clock } = this.#init;
    // A patient's keys are replaced when she uses her code, so this may be the only passphrase that she has.
    const isTemporary =
      earlier.length > 0
        ? earlier.every((wrap) => this.isTemporary(wrap.lookup))
        : isStaff(owner) && (await this.#isHomeAway(owner));
    // A sign-in may harden a passphrase again, which stores it anew but must not make it younger than a change at home.
    const others = this.passphrasesOf(owner).filter((wrap) => !equalBytes(wrap.lookup, lookup));
    const renewed = earlier.find((wrap) => !others.some((other) => equalBytes(other.lookup, wrap.lookup)));
    const firstSetAtMs = renewed && this.#setAtMs(renewed);
    if (renewed !== undefined) this.#deleteNotes(renewed.lookup);
    wraps.noteNumber(firstSetOf(lookup), firstSetAtMs);
    wraps.noteNumber(temporaryOf(lookup), isTemporary ? clock.now() : undefined);
  }

  /** @param kind undefined if the removal is no change, as when a sign-in has stored the same passphrase anew */
  removed(owner: LedgerAccount, lookup: Uint8Array, kind: WrapKind | undefined): void {
    const { services, wraps, clock } = this.#init;
    this.#deleteNotes(lookup);
    forgetCredential(wraps, lookup);
    if (this.#isGuest(owner) || kind === undefined || kind === 'recovery-code') return;
    // A patient who has moved here may still have her only passphrase at her former institution.
    const endsPassphrases =
      kind === 'passphrase' ||
      isStaff(owner) ||
      wraps.list(owner.id).some((wrap) => wrap.kind === 'passphrase');
    if (endsPassphrases) wraps.noteNumber(changeOf('passphrase', owner.id), clock.now());
    wraps.noteNumber(changeOf('passkey', owner.id), clock.now());
    services.credentialChanges.announce();
  }

  /** Whether this passphrase is deleted when its owner's node is back. */
  isTemporary(lookup: Uint8Array): boolean {
    return this.#init.wraps.notedNumber(temporaryOf(lookup)) !== undefined;
  }

  /** Deletes the credential with this id if it has ended. Call it before the credential is used. */
  async review(lookup: Uint8Array): Promise<void> {
    const wrap = this.#init.wraps.describe(lookup);
    const owner = wrap && wrap.kind !== 'recovery-code' && this.#init.services.account(wrap.person);
    if (owner && this.#isGuest(owner)) await this.#reviewGuestsOf(owner.home, [owner.id]);
  }

  #queueSweep(): void {
    if (this.#isStopped) return;
    const { clock, logger } = this.#init;
    this.#cancel?.();
    this.#cancel = clock.setTimeout(() => this.#queueSweep(), SWEEP_MS);
    if (this.#isSweepQueued) return;
    this.#isSweepQueued = true;
    this.#sweeping = this.#sweeping
      .then(() => this.#sweep())
      .catch((error: unknown) => logger.error(describeFailure(error), 'guest-credentials-failed'));
  }

  async #sweep(): Promise<void> {
    const { services, clock } = this.#init;
    this.#isSweepQueued = false;
    if (!this.#isCaughtUp()) return;
    if (monotonicTime(clock) - this.#countedAtMs >= CENSUS_MS) await this.#findGuests();
    if (this.#isStopped) return;
    const guests = [...this.#guests].flatMap((id) => services.account(fromHex(id)) ?? []);
    for (const [home, own] of Map.groupBy(guests, (guest) => toHex(guest.home))) {
      for (let first = 0; first < own.length; first += PEOPLE_ASKED_MAX) {
        const people = own.slice(first, first + PEOPLE_ASKED_MAX).map(({ id }) => id);
        await this.#reviewGuestsOf(fromHex(home), people);
      }
    }
  }

  async #findGuests(): Promise<void> {
    const { services, wraps, clock } = this.#init;
    let after: Uint8Array | undefined = new Uint8Array(0);
    while (after !== undefined && !this.#isStopped) {
      const owners: Uint8Array[] = wraps.listOwners(after, OWNERS_AT_ONCE);
      wraps.together(() => {
        for (const id of owners) {
          const owner = services.account(id);
          if (owner) adoptCredentials(wraps, owner, wraps.list(id), () => services.keyChangeTimes(id));
          if (owner && this.#isGuest(owner)) this.#guests.add(toHex(id));
          else this.#guests.delete(toHex(id));
        }
      });
      after = owners[OWNERS_AT_ONCE - 1];
      if (after !== undefined) await setImmediate();
    }
    this.#countedAtMs = monotonicTime(clock);
  }

  async #reviewGuestsOf(home: Uint8Array, people: readonly Uint8Array[]): Promise<void> {
    const { services, wraps, sessions, clock, logger } = this.#init;
    if (this.#isStopped || this.#stateOf(home) === undefined) return;
    const askedAtMs = clock.now();
    const answer = await services.credentialChanges.ask(home, people);
    if (this.#isStopped) return;
    const isBack = this.#stateOf(home) === 'present' && answer?.isReady === true;
    for (const [index, person] of people.entries()) {
      const held = wraps.list(person).filter(({ kind }) => kind !== 'recovery-code');
      if (held.length === 0) this.#guests.delete(toHex(person));
      for (const wrap of held) {
        const { lookup, kind } = wrap;
        const ageMs = answer?.ages[index]?.[kind === 'passkey' ? kind : 'passphrase'] ?? Infinity;
        const isChanged = this.#setAtMs(wrap) < askedAtMs - ageMs;
        if (!isChanged && !(isBack && this.isTemporary(lookup))) continue;
        wraps.remove(person, lookup);
        this.#deleteNotes(lookup);
        forgetCredential(wraps, lookup);
        // She may have made the change because somebody else knew the credential.
        if (isChanged) sessions.endOthers(toHex(person), '');
        logger.info({ kind, isChangedAtHome: isChanged }, 'guest-credential-deleted');
      }
    }
  }

  #setAtMs({ lookup, createdAtMs }: StoredWrap): number {
    return this.#init.wraps.notedNumber(firstSetOf(lookup)) ?? createdAtMs;
  }

  #ageOf(note: string): number | null {
    const { wraps, clock } = this.#init;
    const atMs = wraps.notedNumber(note);
    if (atMs === undefined) return null;
    const nowMs = Math.floor(clock.now());
    // The clock was ahead. Left in the future, the change would also end every later credential.
    if (atMs > nowMs) wraps.noteNumber(note, nowMs);
    return Math.max(0, nowMs - atMs);
  }

  #isCaughtUp(): boolean {
    const { ledger, isFetchingAccounts } = this.#init.services.lag();
    return ledger === 'none' && !isFetchingAccounts;
  }

  async #isHomeAway({ id, home }: LedgerAccount): Promise<boolean> {
    const state = this.#stateOf(home);
    if (state !== 'present') return state === 'away';
    return (await this.#init.services.credentialChanges.ask(home, [id]))?.isReady !== true;
  }

  #deleteNotes(lookup: Uint8Array): void {
    for (const name of [firstSetOf(lookup), temporaryOf(lookup)])
      this.#init.wraps.noteNumber(name, undefined);
  }

  #isGuest({ home }: LedgerAccount): boolean {
    return !equalBytes(home, this.#init.services.nodeId);
  }

  /** Undefined unless it is another member. The people of one that has left keep what they have here. */
  #stateOf(institution: Uint8Array): 'present' | 'away' | undefined {
    const member = this.#init.services.status().validators.find(({ id }) => id === toHex(institution));
    if (member === undefined || member.self) return undefined;
    return member.connected && member.silence === undefined ? 'present' : 'away';
  }
}

const changeOf = (ended: WrapKind, person: Uint8Array): string => `${ended}-changed/${toHex(person)}`;
const firstSetOf = (lookup: Uint8Array): string => `first-set/${toHex(lookup)}`;
const temporaryOf = (lookup: Uint8Array): string => `until-home-is-back/${toHex(lookup)}`;

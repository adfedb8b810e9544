/**
 * The stand-in's side: it keeps the guest list of each member that has named it, and to which it consents. It only
 * stores and finds. `dashboard/accounts/second-factor.ts` decides who gets a wrapped root.
 */
import { MINUTE_MS } from '#base';
import { concatBytes, decode, encode, equalBytes, fromHex, sha256, toHex, uint32, uint64 } from '#crypto';
import type { NodeStatus } from '#node/api';
import { StorageError, type LedgerStore } from '#storage';
import type { Clock } from '../runtime/clock.ts';
import type { Logger } from '../runtime/logger.ts';
import type { Network } from './network.ts';
import type { StaffPolicies } from './staff-policies.ts';
import {
  GUEST_LIST_BYTES_MAX,
  guestListSchema,
  memberNamed,
  REPLY_BYTES_MAX,
  REQUEST_BYTES_MAX,
  requestSchema,
  STAND_IN_PROTOCOL,
  visitSchema,
  VISITS_AT_ONCE,
  type Guest,
  type GuestList,
  type Member,
  type StandInReply,
  type Visit,
} from './stand-in-messages.ts';

const LIMITS = { requestBytesMax: REQUEST_BYTES_MAX, responseBytesMax: REPLY_BYTES_MAX, concurrentMax: 8 };
/** member -> its guest list. */
const LISTS = 'guest-lists';
/** member, person, time, counter -> a visit. */
const VISITS = 'guest-visits';
/** The limit is for each person, so that nobody's visits can crowd out another's. */
const VISITS_PER_PERSON_MAX = 2_000;
/** A member that trails by this many blocks is rebuilding its ledger, and signs nobody in. */
const REBUILDING_BLOCKS = 1_000;

type Heights = Pick<NodeStatus, 'height' | 'validators'>;

/** Describes this node's pages to a member whose guests would come from these networks; undefined while they are down. */
type PagesSource = (networks: readonly string[]) => StandInReply['pages'];

/** A wrapped root in a guest list. */
export interface GuestWrap {
  readonly home: Uint8Array;
  readonly list: GuestList;
  readonly guest: Guest;
  readonly wrap: Guest['wraps'][number];
}

interface HeldList {
  readonly list: GuestList;
  /** Undefined if the list is not on the disk. */
  digest: Uint8Array | undefined;
  readonly guests: ReadonlyMap<string, Guest>;
  readonly wraps: ReadonlyMap<string, GuestWrap>;
  /** When the last of its passphrases lapses; 0 if it has none. */
  readonly untilMs: number;
}

interface StandInInit {
  readonly self: Uint8Array;
  /** The setting `standsInFor`. */
  readonly consents: readonly string[];
  readonly members: () => readonly Member[];
  readonly status: () => Heights;
  readonly policies: Pick<StaffPolicies, 'of'>;
  readonly network: Pick<Network, 'handle'>;
  readonly rows: Pick<LedgerStore, 'get' | 'range' | 'write'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class StandIn {
  readonly #init: StandInInit;
  /** By the member's hex id; undefined for a member that has no list here. */
  readonly #held = new Map<string, HeldList | undefined>();
  #pages: PagesSource | undefined;
  #visits = 0;
  #cancel: (() => void) | undefined;

  constructor(init: StandInInit) {
    this.#init = init;
    init.network.handle(
      STAND_IN_PROTOCOL,
      (from, bytes) => Promise.resolve(this.#answer(from, bytes)),
      LIMITS,
    );
  }

  /** Deletes the lists of ended arrangements, now and every minute. */
  start(): void {
    const { clock, rows } = this.#init;
    this.#cancel = clock.setTimeout(() => this.start(), MINUTE_MS);
    this.#tolerateFullDisk(() => {
      for (const [home] of rows.range(LISTS, new Uint8Array(0), -1)) {
        if (this.#isAgreed(home)) continue;
        this.#held.set(toHex(home), undefined);
        rows.write([[LISTS, home, null]]);
      }
    });
  }

  stop(): void {
    this.#cancel?.();
  }

  serve(pages: PagesSource | undefined): void {
    this.#pages = pages;
  }

  /** Whether `home` has named this node, with its consent, and has sent its list. */
  isStandInOf(home: Uint8Array): boolean {
    return this.#listOf(home) !== undefined;
  }

  /** Whether, in addition, `home` is away at present. */
  isStandingInFor(home: Uint8Array): boolean {
    return this.isStandInOf(home) && isAway(this.#init.status(), home);
  }

  /** Whether `home` has named another member, and is away as this node sees it. */
  mayAskFor(member: Uint8Array, home: Uint8Array): boolean {
    return this.#hasNamed(home, member) && isAway(this.#init.status(), home);
  }

  /** The wrap with this id, if its owner's node is away. */
  find(lookup: Uint8Array): GuestWrap | undefined {
    const found = this.#homes().flatMap(({ held }) => held.wraps.get(toHex(lookup)) ?? []);
    return found.find(({ home }) => this.isStandingInFor(home));
  }

  /** Whether the account's own institution still vouches for it under this login. */
  isVouchedFor({ id, home, login }: { id: Uint8Array; home: Uint8Array; login?: string | null }): boolean {
    const guest = this.#listOf(home)?.guests.get(toHex(id));
    return guest?.login === (login ?? null) && guest.untilMs > this.#init.clock.now();
  }

  /** Logs a waiver, and keeps it for the guest's own node. Any other visit is kept only if that node logs sign-ins. */
  record(home: Uint8Array, { event, person, ip }: Omit<Visit, 'timeMs'>): void {
    const { rows, clock, logger } = this.#init;
    if (event !== 'unlocked') logger.warn({ staff: toHex(person), ip, home: toHex(home) }, event);
    else if (this.#listOf(home)?.list.logSignIns !== true) return;
    const timeMs = Math.floor(clock.now());
    const prefix = concatBytes(home, person);
    if (rows.range(VISITS, prefix, VISITS_PER_PERSON_MAX).length === VISITS_PER_PERSON_MAX)
      return logger.error({ code: 'too-many-visits' }, 'stand-in-not-stored');
    this.#visits += 1;
    const key = concatBytes(prefix, uint64(timeMs), uint32(this.#visits));
    this.#tolerateFullDisk(() => rows.write([[VISITS, key, encode({ event, person, ip, timeMs })]]));
  }

  /** This node's part of the status, given the rest. */
  statusAt(status: Heights): Pick<NodeStatus, 'standsInFor'> {
    const standsInFor = this.#homes().map(({ member, held }) => ({
      member: toHex(member.id),
      name: member.name,
      url: held.list.url,
      isActive: isAway(status, member.id),
      hasPassphrases: held.untilMs > this.#init.clock.now(),
    }));
    return standsInFor.length === 0 ? {} : { standsInFor };
  }

  #answer(from: Uint8Array, bytes: Uint8Array): Uint8Array {
    const { rows } = this.#init;
    const { list, logged } = requestSchema.parse(decode(bytes, REQUEST_BYTES_MAX));
    const consents = this.#isAgreed(from);
    if (consents && list !== undefined) this.#keep(from, list);
    const kept = logged.map((id) => concatBytes(from, id)).filter((key) => rows.get(VISITS, key));
    if (kept.length > 0) rows.write(kept.map((key) => [VISITS, key, null] as const));
    const held = this.#listOf(from);
    const pages = consents ? this.#pages?.(held?.list.networks ?? []) : undefined;
    return encode({
      consents,
      ...(held?.digest && { digest: held.digest }),
      ...(pages && { pages }),
      visits: rows.range(VISITS, from, VISITS_AT_ONCE).map(([key, row]) => ({
        id: key.subarray(from.length),
        visit: visitSchema.parse(decode(row, row.length)),
      })),
    } satisfies StandInReply);
  }

  /** The new list applies even if the disk is full, because it may withdraw a passphrase. */
  #keep(home: Uint8Array, bytes: Uint8Array): void {
    const held = indexList(home, bytes);
    this.#held.set(toHex(home), held);
    held.digest = undefined;
    this.#tolerateFullDisk(() => {
      this.#init.rows.write([[LISTS, home, bytes]]);
      held.digest = sha256(bytes);
    });
  }

  #homes(): { member: Member; held: HeldList }[] {
    if (this.#init.consents.length === 0) return [];
    return this.#init.members().flatMap((member) => {
      const held = this.#listOf(member.id);
      return held ? { member, held } : [];
    });
  }

  #listOf(home: Uint8Array): HeldList | undefined {
    if (!this.#isAgreed(home)) return undefined;
    if (!this.#held.has(toHex(home))) {
      const stored = this.#init.rows.get(LISTS, home);
      this.#held.set(toHex(home), stored && indexList(home, stored));
    }
    return this.#held.get(toHex(home));
  }

  #isAgreed(home: Uint8Array): boolean {
    const { consents, self } = this.#init;
    return consents.some((name) => this.#isNameOf(name, home)) && this.#hasNamed(home, self);
  }

  #hasNamed(home: Uint8Array, member: Uint8Array): boolean {
    return !equalBytes(home, member) && this.#isNameOf(this.#init.policies.of(home)?.standIn, member);
  }

  #isNameOf(name: string | undefined, member: Uint8Array): boolean {
    const named = memberNamed(this.#init.members(), name);
    return named !== undefined && equalBytes(named.id, member);
  }

  #tolerateFullDisk(write: () => void): void {
    try {
      write();
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.#init.logger.error({ code: error.code }, 'stand-in-not-stored');
    }
  }
}

/** Whether another member's node is stopped, hung, cut off from this one, or still rebuilding its ledger. */
export function isAway({ height, validators }: Heights, member: Uint8Array): boolean {
  const seen = validators.find(({ id }) => id === toHex(member));
  if (seen === undefined || seen.self) return false;
  return (
    !seen.connected || seen.silence === 'unresponsive' || height - (seen.height ?? height) > REBUILDING_BLOCKS
  );
}

/** Whether the members that are away are enough to commit blocks, of which this node would not hear. */
export function isCutOffFromQuorum(status: Heights & Pick<NodeStatus, 'quorum'>): boolean {
  return status.validators.filter(({ id }) => isAway(status, fromHex(id))).length >= status.quorum;
}

function indexList(home: Uint8Array, bytes: Uint8Array): HeldList {
  const list = guestListSchema.parse(decode(bytes, GUEST_LIST_BYTES_MAX));
  const wraps = list.guests.flatMap((guest) => guest.wraps.map((wrap) => ({ home, list, guest, wrap })));
  return {
    list,
    digest: sha256(bytes),
    guests: new Map(list.guests.map((guest) => [toHex(guest.person), guest])),
    wraps: new Map(wraps.map((found) => [toHex(found.wrap.lookup), found])),
    untilMs: wraps
      .filter(({ wrap }) => wrap.kind === 'passphrase')
      .reduce((latestMs, { guest }) => Math.max(latestMs, guest.untilMs), 0),
  };
}

/**
 * The home node's side: it keeps its stand-in's guest list up to date, logs the visits that the stand-in hands over,
 * and knows whether the arrangement would work.
 */
import { MINUTE_MS } from '#base';
import { decode, encode, equalBytes, sha256, toHex } from '#crypto';
import type { NodeStatus } from '#node/api';
import type { StandInFault } from '../monitoring/stand-in-advice.ts';
import type { Clock } from '../runtime/clock.ts';
import type { Logger } from '../runtime/logger.ts';
import { HARDENERS_ASKED } from '../services/passphrase-hardening.ts';
import { NetworkError } from './network-error.ts';
import type { Network } from './network.ts';
import type { StaffPolicies } from './staff-policies.ts';
import {
  memberNamed,
  REPLY_BYTES_MAX,
  replySchema,
  STAND_IN_PROTOCOL,
  type GuestList,
  type Member,
  type StandInReply,
  type StandInRequest,
  type Visit,
} from './stand-in-messages.ts';
import { isAway } from './stand-in.ts';
import { Withdrawals, type WithdrawalsInit } from './withdrawals.ts';

const ROUND_MS = MINUTE_MS;
const RETRY_MS = 5_000;
/** Changes within this time share a round. A large institution waits longer, because its list takes longer to make. */
const SETTLE_MS = 1_000;
const SETTLE_MS_PER_PERSON = 2;
const TIMEOUT_MS = 20_000;
/** Bounds what a stand-in can write to this node's log in one round. */
const HAND_OVERS_MAX = 10;
/** The home node, its stand-in, and a third member that checks the passphrase. */
const MEMBERS_MIN = 3;

/** A guest list, and how many people it serves. */
export interface PreparedList {
  readonly list: GuestList;
  /** The active people who have a role that a stand-in serves. */
  readonly staff: number;
  /** Those whose passphrase would open their account there now. */
  readonly ready: number;
  /** Those who lack only one more sign-in with their passphrase at this node. */
  readonly unrenewed: number;
}

/** The node's accounts, which its HTTP server keeps. */
export interface GuestListSource {
  /** Undefined while the node may lack accounts, so that a restore does not empty the stand-in's list. */
  prepare(): Promise<PreparedList | undefined>;
  isOwnStaff(person: Uint8Array): boolean;
}

interface StandInFeedInit extends WithdrawalsInit {
  /** The setting `standIn`. */
  readonly name: string | undefined;
  readonly logSignIns: boolean;
  readonly members: () => readonly Member[];
  readonly policies: Pick<StaffPolicies, 'exchangeWith'>;
  readonly network: Pick<Network, 'request' | 'onPeer'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class StandInFeed {
  readonly #init: StandInFeedInit;
  readonly #withdrawals: Withdrawals;
  #source: GuestListSource | undefined;
  #fault: StandInFault | undefined = 'starting';
  #pages: StandInReply['pages'];
  #counts = { staff: 0, ready: 0, unrenewed: 0 };
  #refusesPassphrases = false;
  #rounds = Promise.resolve();
  #queued: Promise<void> | undefined;
  #timer: { readonly ms: number; readonly cancel: () => void } | undefined;

  constructor(init: StandInFeedInit) {
    this.#init = init;
    this.#withdrawals = new Withdrawals(init);
    init.network.onPeer((node, state) => {
      const standIn = this.#standIn();
      if (state === 'up' && typeof standIn === 'object' && equalBytes(standIn.id, node)) this.changed();
    });
  }

  /** Feeds the stand-in from this source, or stops. */
  serve(source: GuestListSource | undefined): void {
    this.#source = source;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.changed();
  }

  /** Sends the list soon, because a credential or a login has changed. */
  changed(): void {
    this.#schedule(SETTLE_MS + SETTLE_MS_PER_PERSON * this.#counts.staff);
  }

  /** Resolves when the members in reach know of these removed wraps, so that a stand-in which is down can ask them later. */
  async withdraw(boxes: readonly Uint8Array[]): Promise<void> {
    if (boxes.length > 0) await this.#withdrawals.remove(boxes);
  }

  /**
   * The members whose hardened wraps the stand-in may have, and will ask for. It gets none that it evaluated itself, or
   * it could test passphrases alone.
   */
  evaluators(): Uint8Array[] {
    const standIn = this.#standIn();
    if (typeof standIn !== 'object') return [];
    return this.#init
      .members()
      .filter((member) => member !== standIn)
      .toSorted((a, b) => a.index - b.index)
      .slice(0, HARDENERS_ASKED)
      .flatMap(({ id }) => (equalBytes(id, this.#init.self) ? [] : [id]));
  }

  /** This node's part of the status, given the rest. */
  statusAt(status: Pick<NodeStatus, 'height' | 'validators'>): Pick<NodeStatus, 'standIn'> {
    const { name } = this.#init;
    const standIn = this.#standIn();
    if (name === undefined) return {};
    const { staff, ready } = this.#counts;
    if (typeof standIn !== 'object') return { standIn: { name, fault: standIn, staff, ready: 0 } };
    const fault = isAway(status, standIn.id) ? 'silent' : this.#fault;
    const url = this.#pages?.url;
    return {
      standIn: {
        name: standIn.name,
        ...(url && { url }),
        ...(fault && { fault }),
        staff,
        ready: fault ? 0 : ready,
        ...(this.#refusesPassphrases && { refusesPassphrases: true }),
      },
    };
  }

  /** Runs a round now, and returns what `phr doctor` needs besides the status. */
  async check(): Promise<{ unrenewed: number; trustsNetworks: boolean }> {
    if (this.#init.name !== undefined) await this.#enqueue();
    return { unrenewed: this.#counts.unrenewed, trustsNetworks: this.#pages?.trustsNetworks ?? false };
  }

  #standIn(): Member | StandInFault {
    const { name, self } = this.#init;
    const members = this.#init.members();
    const named = memberNamed(members, name);
    if (named === undefined || equalBytes(named.id, self)) return 'not-a-member';
    return members.length < MEMBERS_MIN ? 'too-few-members' : named;
  }

  /** A timer is replaced only by a shorter one, so that a stream of changes cannot put a round off. */
  #schedule(ms: number): void {
    if (this.#source === undefined || this.#init.name === undefined) return;
    if (this.#timer !== undefined && this.#timer.ms <= ms) return;
    this.#timer?.cancel();
    const cancel = this.#init.clock.setTimeout(() => {
      this.#timer = undefined;
      void this.#enqueue();
    }, ms);
    this.#timer = { ms, cancel };
  }

  /** Rounds never overlap, so that an older list cannot overtake a newer one. */
  #enqueue(): Promise<void> {
    this.#queued ??= this.#rounds = this.#rounds.then(async () => {
      this.#queued = undefined;
      const fault = await this.#round().catch((error: unknown) => this.#faultOf(error));
      this.#fault = fault;
      const retryMs = RETRY_MS + SETTLE_MS_PER_PERSON * this.#counts.staff;
      this.#schedule(fault === 'starting' || fault === 'silent' ? retryMs : ROUND_MS);
    });
    return this.#queued;
  }

  async #round(): Promise<StandInFault | undefined> {
    const standIn = this.#standIn();
    if (typeof standIn !== 'object') return standIn;
    // The stand-in takes a list only from a member whose policy names it.
    const answer = await this.#init.policies.exchangeWith(standIn.id);
    const prepared = await this.#source?.prepare();
    if (prepared !== undefined) await this.#withdrawals.prepared(prepared.list);
    if (answer !== 'applies') return 'silent';
    if (prepared === undefined) return 'starting';
    const { list, ...counts } = prepared;
    this.#counts = counts;
    this.#refusesPassphrases = list.networks?.length === 0;
    const bytes = encode(list);
    const digest = sha256(bytes);
    const hasList = (reply: StandInReply): boolean =>
      reply.digest !== undefined && equalBytes(reply.digest, digest);
    let reply = await this.#ask(standIn, { logged: [] });
    if (reply.consents && !hasList(reply)) reply = await this.#ask(standIn, { list: bytes, logged: [] });
    for (let i = 0; i < HAND_OVERS_MAX && reply.visits.length > 0; i += 1) {
      if (this.#source === undefined) return 'starting';
      for (const { visit } of reply.visits) this.#log(standIn, visit);
      reply = await this.#ask(standIn, { logged: reply.visits.map(({ id }) => id) });
    }
    this.#pages = reply.pages;
    if (!reply.consents) return 'no-consent';
    if (!hasList(reply)) return 'not-stored';
    await this.#withdrawals.confirmed();
    if (reply.pages === undefined) return 'pages-down';
    // Any other origin is under `localhost`, which is of use only if this node's own staff work that way too.
    if (list.url.startsWith('https:') && !reply.pages.url.startsWith('https:')) return 'no-public-address';
    return list.networks?.length && !reply.pages.knowsAddresses ? 'addresses-unknown' : undefined;
  }

  async #ask({ id }: Member, request: StandInRequest): Promise<StandInReply> {
    const options = { bytesMax: REPLY_BYTES_MAX, timeoutMs: TIMEOUT_MS };
    const reply = await this.#init.network.request(id, STAND_IN_PROTOCOL, encode(request), options);
    return replySchema.parse(decode(reply, REPLY_BYTES_MAX));
  }

  #log({ name }: Member, { event, person, ip, timeMs }: Visit): void {
    const { logger, logSignIns } = this.#init;
    if (this.#source?.isOwnStaff(person) !== true) return;
    const line = { staff: toHex(person), ip, standIn: name, atMs: timeMs };
    if (event !== 'unlocked') logger.warn(line, event);
    else if (logSignIns) logger.info({ ...line, kind: 'passphrase' }, event);
  }

  #faultOf(error: unknown): StandInFault {
    if (error instanceof NetworkError && error.code !== 'remote-failed') return 'silent';
    if (this.#source !== undefined)
      this.#init.logger.error(
        { what: error instanceof Error ? error.name : 'unknown' },
        'stand-in-feed-failed',
      );
    return 'failed';
  }
}

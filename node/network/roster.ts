import { equalBytes, toHex } from '#crypto';
import {
  membersAt,
  readFormerNodeKeys,
  readInstitution,
  readSchedule,
  readsOf,
  type FormerNodeKey,
  type InstitutionEntry,
} from '#consensus/ledger';
import type { LedgerApplication } from '../ledger/ledger-application.ts';
import type { NodeContext } from '../startup/node-context.ts';

/** A node that this one may connect to. */
export interface RosterPeer {
  readonly id: Uint8Array;
  readonly peerId: string;
  readonly addresses: readonly string[];
}

/**
 * The network's members according to this node's ledger, at the next height. The returned lists are the same
 * objects until a block changes them.
 */
export class PeerRoster {
  readonly #context: NodeContext;
  readonly #application: LedgerApplication;
  #height = -1;
  #members: readonly InstitutionEntry[] = [];
  #peers: readonly RosterPeer[] = [];
  /**
   * The entries that the lists are derived from. An entry is the same object as long as its bytes are
   * unchanged.
   */
  #entries: readonly InstitutionEntry[] = [];
  /** Configured peers that the ledger does not know. */
  #strangers: readonly RosterPeer[] = [];

  constructor(member: NodeContext, application: LedgerApplication) {
    this.#context = member;
    this.#application = application;
  }

  /** The current members, sorted by id. */
  members(): readonly InstitutionEntry[] {
    this.#refresh();
    return this.#members;
  }

  /**
   * The peers that may connect. These are the current members, admitted members (so that they are up to date
   * when they start voting), and configured peers that this ledger does not know yet. A new node catches up
   * from the configured peers, and verifies every block that they send.
   */
  peers(): readonly RosterPeer[] {
    this.#refresh();
    return this.#peers;
  }

  /** A past, present or admitted member. */
  institution(id: Uint8Array): InstitutionEntry | undefined {
    return readInstitution(this.#get, id);
  }

  /** The node keys that an institution has replaced. */
  formerKeys(id: Uint8Array): FormerNodeKey[] {
    return readFormerNodeKeys(this.#get).filter(({ institution }) => equalBytes(institution, id));
  }

  /** True if this node's institution has left or was removed. */
  hasLeft(): boolean {
    const untilHeight = this.institution(this.#context.keys.id)?.untilHeight ?? null;
    return untilHeight !== null && untilHeight <= this.#application.height + 1;
  }

  readonly #get = (key: Uint8Array): Uint8Array | undefined => readsOf(this.#application.state)(key);

  #refresh(): void {
    const { height } = this.#application;
    if (height === this.#height) return;
    this.#height = height;
    const { last } = readSchedule(this.#get);
    const members = membersAt(this.#get, height + 1);
    const upcoming = membersAt(this.#get, last.fromHeight);
    const entries = [...members, ...upcoming];
    const isUnknown = ({ id }: RosterPeer): boolean => this.institution(id) === undefined;
    const isSame =
      entries.length === this.#entries.length && entries.every((entry, i) => entry === this.#entries[i]);
    // A snapshot can skip both the admission and the removal of a configured peer.
    if (isSame && this.#strangers.every(isUnknown)) return;
    this.#entries = entries;
    const fromConfig = this.#context.config.peers.map(({ node, peerId, addresses }) => ({
      id: new Uint8Array(Buffer.from(node, 'hex')),
      peerId,
      addresses,
    }));
    this.#strangers = fromConfig.filter(isUnknown);
    const peers = new Map(
      [...entries, ...this.#strangers].map((peer): [string, RosterPeer] => {
        // Configured addresses come first, in case the member has moved since the ledger recorded its
        // address.
        const configured = findById(fromConfig, peer.id) ?? peer;
        const addresses = [...new Set([...configured.addresses, ...peer.addresses])];
        // A lagging ledger may not have a member's new key yet, so prefer the configured one, unless the
        // ledger lists it as replaced.
        const isReplaced = this.formerKeys(peer.id).some(({ peerId }) => peerId === configured.peerId);
        return [toHex(peer.id), { ...peer, addresses, peerId: isReplaced ? peer.peerId : configured.peerId }];
      }),
    );
    this.#members = members;
    this.#peers = [...peers.values()];
  }
}

/** The entry of a list with this id. */
export function findById<T extends { readonly id: Uint8Array }>(
  list: readonly T[],
  id: Uint8Array,
): T | undefined {
  return list.find((one) => equalBytes(one.id, id));
}

import { DAY_MS } from '#base';
import {
  CryptoError,
  dealSubShares,
  equalBytes,
  linkOf,
  openSubShares,
  toHex,
  type Backend,
  type CID,
  type HeldPart,
  type NodeKeys,
} from '#crypto';
import {
  commitmentsOf,
  CONSORTIUM,
  epochAt,
  holdersAmong,
  isReshareDue,
  isReshareWindowOver,
  lockOf,
  membersAt,
  readCount,
  readDeal,
  readHeld,
  readItem,
  readNonce,
  readReshared,
  readResharing,
  readsOf,
  reshareThreshold,
  RULES,
  rulesAt,
  signTransaction,
  type Bodies,
  type Epoch,
  type Genesis,
  type Held,
  type LedgerState,
  type Resharing,
  type Transaction,
} from '#consensus/ledger';
import type { NetworkKeyDealer, NetworkKeyStep } from './network-key-dealer.ts';
import { ProxyRefusal } from './proxy-refusal.ts';
import { selectDeals } from './select-deals.ts';
import { ShareStore } from './share-store.ts';
import { Deadline } from '../network/deadline.ts';
import { BackgroundTask } from '../runtime/background-task.ts';
import { errorName } from '../runtime/logger.ts';
import { monotonicTime, type Clock } from '../runtime/clock.ts';

/**
 * Maximum grants and deposits that are re-shared concurrently. A block with few deals is quick to validate.
 */
export const RESHARE_CONCURRENCY = 8;
/** Maximum entries scanned in one round, so that a long list does not block the event loop. */
const SCAN_MAX = 256;
const LOOK_MAX = 64;
const RETRY_MS = 2_000;
/**
 * The polling interval before the first key is dealt. A new network has no blocks to wake its nodes, so they
 * poll until the others are online.
 */
const FIRST_BLOCK_RETRY_MS = 250;
/**
 * Delay before retrying a share that could not be opened because it is invalid or its block is unavailable.
 */
const LATER_MS = 60_000;
const ROUND_TIMEOUT_MS = 20_000;
const EXPIRY_HEIGHTS = 1_000;
/**
 * After this much block time since a membership change, shares that have still not been re-shared no longer
 * delay a member's departure. Their issuer is assumed to have dealt invalid shares.
 */
export const RESHARE_TIMEOUT_MS = 7 * DAY_MS;
/** Maximum number of deal verifications that are cached during a long re-sharing. */
const VERIFIED_DEALS_MAX = 4_096;

type Kind = 'reshare.deal' | 'reshare.confirm' | 'reshare.finish';
type Body = { [K in Kind]: { kind: K; body: Bodies[K] } }[Kind] | NetworkKeyStep;
type Box = { readonly cid: CID; readonly bytes: Uint8Array };

export interface ResharerInit {
  backend: Backend;
  keys: NodeKeys;
  formerKeys?: readonly NodeKeys[];
  chainId: Uint8Array;
  genesis: Genesis;
  /** The newest committed block. */
  head(): { state: LedgerState; height: number; timeMs: number };
  /** The time of the committed block at `height`; undefined if this node does not have it yet. */
  timeAt(height: number): number | undefined;
  fetchBlock(cid: CID, signal: AbortSignal): Promise<Uint8Array>;
  /** Stores the boxes here and at f+1 nodes. */
  spread(boxes: readonly Box[], signal: AbortSignal, onProgress?: (bytes: number) => void): Promise<void>;
  /** Resolves when the transaction is in a block or refused, or `signal` aborts. */
  submit(wire: Uint8Array, signal: AbortSignal): Promise<void>;
  /**
   * This class also sends the network keys' transactions, because a node has a single nonce sequence. They
   * wait for a fresh view, so that a node that is catching up does not deal a key that settled long ago.
   */
  networkKeys?: { dealer: NetworkKeyDealer; fresh(): boolean };
  clock: Clock;
  logger: { info(facts: Record<string, unknown>, event: string): void };
}

/**
 * Automatically moves the shares of grants and deposits to the current members after an institution has
 * joined, left or replaced its key (SCHEME 7). As a holder, the node deals its share; as a member, it
 * confirms the deals that it can use. Every step follows from the ledger, so the work resumes after a crash.
 */
export class Resharer {
  readonly #init: ResharerInit;
  readonly #task: BackgroundTask;
  readonly #shareStore: ShareStore;
  /** Grants and deposits that need re-sharing, by hex id. */
  readonly #due = new Map<string, Uint8Array>();
  /** When to retry opening this node's shares, by the hex id of the grant or deposit. */
  readonly #later = new Map<string, number>();
  /** Whether this node's box in a deal is valid, by the deal's hex id. */
  readonly #dealVerdicts = new Map<string, boolean>();
  /** The epoch and the position up to which the list of grants and deposits has been scanned. */
  #scanned = { epoch: 0, position: 0 };
  /**
   * Whether a block was committed after the last round's network key transaction, so that the next step may
   * be due.
   */
  #hasKeyProgress = false;

  constructor(init: ResharerInit) {
    this.#init = init;
    this.#task = new BackgroundTask(init.clock);
    this.#shareStore = new ShareStore({ ...init, state: () => init.head().state });
  }

  start(): void {
    this.wake();
  }

  async stop(): Promise<void> {
    await this.#task.stop();
  }

  /** Schedules a round if there is work. Call it after each commit. */
  wake(): void {
    if (this.#isIdle()) return;
    this.#schedule(0);
  }

  /** Whether the current members hold every live grant and deposit. */
  get hasMovedAll(): boolean {
    return this.#due.size === 0 && this.#scanned.epoch === this.#epoch().number && this.#isScanned();
  }

  #isIdle(): boolean {
    const { networkKeys, head } = this.#init;
    if (networkKeys?.dealer.isIdle(this.#get, head().height + 1) === false) return false;
    return this.hasMovedAll && this.#isFinished();
  }

  /** True if this node has declared the re-sharing finished, or is not required to. */
  #isFinished(): boolean {
    const { keys, head } = this.#init;
    const { number, members } = this.#epoch();
    const isAsked =
      number > 0 &&
      rulesAt(this.#get, head().height + 1) >= RULES.sharesMoveFirst &&
      members.some(({ id }) => equalBytes(id, keys.id));
    return !isAsked || readReshared(this.#get, number).some((id) => equalBytes(id, keys.id));
  }

  /**
   * True while a pending re-sharing can succeed: enough holders are still members, and it has not timed out.
   */
  #isMoving({ fromHeight, members }: Epoch): boolean {
    if (!this.#isScanned()) return true;
    const { head, timeAt } = this.#init;
    if (head().timeMs > (timeAt(fromHeight) ?? Infinity) + RESHARE_TIMEOUT_MS) return false;
    return [...this.#due.values()].some((id) => {
      const held = readHeld(this.#get, id);
      return held !== undefined && holdersAmong(this.#get, held, members) >= held.threshold;
    });
  }

  readonly #get = (key: Uint8Array): Uint8Array | undefined => readsOf(this.#init.head().state)(key);

  /** The epoch of the next block, against which a transaction sent now is validated. */
  #epoch(): ReturnType<typeof epochAt> {
    return epochAt(this.#get, this.#init.head().height + 1);
  }

  #isScanned(): boolean {
    return this.#scanned.epoch === 0 || this.#scanned.position >= readCount(this.#get, 'held', CONSORTIUM);
  }

  #schedule(delayMs: number): void {
    this.#task.schedule(delayMs, () => this.#round());
  }

  async #round(): Promise<void> {
    if (this.#task.isStopped) return;
    // A round that times out deals new boxes, so on a slow line it must be allowed to finish sending its own.
    const deadline = new Deadline(ROUND_TIMEOUT_MS, [this.#task.signal()]);
    try {
      await this.step(deadline.signal, (bytes) => deadline.advance(bytes));
    } catch (error) {
      this.#init.logger.info({ code: errorName(error) }, 'reshare-waits');
    } finally {
      deadline.clear();
    }
    if (this.#isIdle()) return;
    const retryMs = this.#init.head().height === 0 ? FIRST_BLOCK_RETRY_MS : RETRY_MS;
    this.#schedule(this.#isScanned() && !this.#hasKeyProgress ? retryMs : 0);
  }

  /** Scans the next part of the list, starting again in each epoch. Epoch 0 has nothing to re-share. */
  #scan(): void {
    const epoch = this.#epoch();
    if (this.#scanned.epoch !== epoch.number) this.#scanned = { epoch: epoch.number, position: 0 };
    if (epoch.number === 0) return;
    const count = readCount(this.#get, 'held', CONSORTIUM);
    const end = Math.min(count, this.#scanned.position + SCAN_MAX);
    const { timeMs } = this.#init.head();
    for (; this.#scanned.position < end; this.#scanned.position += 1) {
      const id = readItem(this.#get, 'held', CONSORTIUM, this.#scanned.position);
      const held = id === undefined ? undefined : readHeld(this.#get, id);
      if (held !== undefined && isReshareDue(this.#get, held, epoch, timeMs))
        this.#due.set(toHex(held.id), held.id);
    }
  }

  /** Finds pending re-sharings, and sends the next transaction for the first few. */
  async step(signal: AbortSignal, onProgress?: (bytes: number) => void): Promise<void> {
    await this.#stepNetworkKeys(signal);
    this.#scan();
    const { keys, height, timeMs, state } = { ...this.#init, ...this.#init.head() };
    const epoch = this.#epoch();
    if (!epoch.members.some(({ validatorKey }) => equalBytes(validatorKey, keys.validator.publicKey))) return;
    const bodies: Body[] = [];
    const boxes: Box[] = [];
    for (const [name, id] of [...this.#due].slice(0, LOOK_MAX)) {
      if (bodies.length >= RESHARE_CONCURRENCY) break;
      const held = readHeld((key) => state.get(key), id);
      if (held === undefined || !isReshareDue(this.#get, held, epoch, timeMs)) {
        this.#done(name, id);
        continue;
      }
      // Move the entry to the back, so that an entry waiting for other nodes does not block the rest.
      this.#due.delete(name);
      this.#due.set(name, id);
      const submitted = (await this.#deal(held, signal, boxes)) ?? (await this.#confirm(held, signal));
      if (submitted !== undefined) bodies.push(submitted);
    }
    if (bodies.length === 0 && !this.#isFinished() && !this.#isMoving(epoch))
      bodies.push({ kind: 'reshare.finish', body: { epoch: epoch.number } });
    if (bodies.length === 0) return;
    await this.#init.spread(boxes, signal, onProgress);
    await this.#send(bodies, height, signal);
  }

  /**
   * Sends one transaction at a time. A deal that arrives after its key has settled is refused, and would
   * block later nonces.
   */
  async #stepNetworkKeys(signal: AbortSignal): Promise<void> {
    const { networkKeys, head } = this.#init;
    const { height } = head();
    this.#hasKeyProgress = false;
    const step = networkKeys?.fresh() ? networkKeys.dealer.next(this.#get, height + 1) : undefined;
    if (step === undefined) return;
    await this.#send([step], height, signal);
    this.#hasKeyProgress = head().height > height;
  }

  #done(name: string, id: Uint8Array): void {
    this.#due.delete(name);
    this.#later.delete(name);
    this.#shareStore.forget(name);
    if (this.#due.size === 0) this.#dealVerdicts.clear();
    this.#init.logger.info({ owner: toHex(id) }, 'reshared');
  }

  async #send(bodies: readonly Body[], height: number, signal: AbortSignal): Promise<void> {
    const { backend, keys, chainId } = this.#init;
    const first = readNonce(this.#get, keys.id);
    const expiresAtHeight = height + EXPIRY_HEIGHTS;
    await Promise.all(
      bodies.map(async (submitted, i) => {
        const nonce = first + i;
        const envelope = { version: 1, chainId, sender: keys.id, nonce, expiresAtHeight } as const;
        const transaction: Transaction = { ...envelope, ...submitted };
        await this.#init.submit(signTransaction(backend, transaction, keys.validator.secretKey), signal);
      }),
    );
  }

  /** Deals this node's share of a grant or deposit, unless it holds none or has already dealt. */
  async #deal(held: Held, signal: AbortSignal, boxes: Box[]): Promise<Body | undefined> {
    const { backend, keys, genesis } = this.#init;
    const epoch = this.#epoch();
    if (!held.shares.some(({ node }) => equalBytes(node, keys.id))) return undefined;
    const known = this.#resharingInProgress(held);
    const dealers = (known?.deals ?? []).flatMap((id) => readDeal(this.#get, id)?.node ?? []);
    if (dealers.some((node) => equalBytes(node, keys.id))) return undefined;
    if ((this.#later.get(toHex(held.id)) ?? 0) > monotonicTime(this.#init.clock)) return undefined;
    const part = await this.#partOf(held, signal);
    if (part === undefined) {
      this.#later.set(toHex(held.id), monotonicTime(this.#init.clock) + LATER_MS);
      return undefined;
    }
    const members = membersAt(this.#get, epoch.fromHeight);
    const dealt = dealSubShares(backend, {
      owner: held.id,
      epoch: epoch.number,
      dealer: { id: keys.id, index: this.#shareStore.index(), secretKey: keys.validator.secretKey },
      ...part,
      threshold: reshareThreshold(genesis, held, members.length),
      holders: members.map(({ id, index, sealKey }) => ({ id, index, seal: sealKey })),
    });
    const links = dealt.boxes.map(({ id, box }) => ({ node: id, box: linkOf('raw', box), bytes: box }));
    boxes.push(...links.map(({ box: cid, bytes }) => ({ cid, bytes })));
    const body = {
      owner: held.id,
      epoch: epoch.number,
      commitments: dealt.commitments,
      boxes: links.map(({ node, box }) => ({ node, box })),
    };
    return { kind: 'reshare.deal', body };
  }

  /** Returns undefined if this node cannot open a valid share. The other holders then deal without it. */
  async #partOf(held: Held, signal: AbortSignal): Promise<HeldPart | undefined> {
    try {
      return await this.#shareStore.partOf(held, signal);
    } catch (error) {
      signal.throwIfAborted();
      const code = error instanceof ProxyRefusal ? error.code : errorName(error);
      this.#init.logger.info({ owner: toHex(held.id), code }, 'reshare-no-share');
      return undefined;
    }
  }

  async #confirm(held: Held, signal: AbortSignal): Promise<Body | undefined> {
    const { keys, head } = this.#init;
    const known = this.#resharingInProgress(held);
    if (known === undefined || known.deals.length < held.threshold) return undefined;
    const good = new Set<string>();
    for (const id of known.deals) if (await this.#isValidDeal(held, id, signal)) good.add(toHex(id));
    const deals = selectDeals(known, { self: keys.id, threshold: held.threshold, good });
    if (deals === undefined) return undefined;
    const confirmedDeals = known.confirmations.find(({ node }) => equalBytes(node, keys.id))?.deals;
    const isConfirmed =
      confirmedDeals !== undefined && confirmedDeals.map(toHex).join() === deals.map(toHex).join();
    if (isConfirmed && !isReshareWindowOver(this.#get, deals, head().timeMs)) return undefined;
    return { kind: 'reshare.confirm', body: { owner: held.id, epoch: known.epoch, deals } };
  }

  #resharingInProgress(held: Held): Resharing | undefined {
    const known = readResharing(this.#get, held.id);
    return known?.epoch === this.#epoch().number ? known : undefined;
  }

  /**
   * Verifies this node's box in a deal, and caches the result. An unavailable box is requested again next
   * time.
   */
  async #isValidDeal(held: Held, id: Uint8Array, signal: AbortSignal): Promise<boolean> {
    const name = toHex(id);
    const known = this.#dealVerdicts.get(name);
    if (known !== undefined) return known;
    const { backend, keys, fetchBlock } = this.#init;
    const deal = readDeal(this.#get, id);
    const { members } = this.#epoch();
    const at = members.findIndex((member) => equalBytes(member.id, keys.id));
    const [cid, dealer] = [
      deal?.boxes[at],
      deal && members.find((member) => equalBytes(member.id, deal.node)),
    ];
    if (deal === undefined || cid === undefined || dealer === undefined) return false;
    let isGood = true;
    try {
      const { commitments, index } = deal;
      openSubShares(backend, {
        owner: held.id,
        epoch: deal.epoch,
        dealer: { id: dealer.id, index, signPublicKey: dealer.validatorKey },
        holder: { id: keys.id, index: this.#shareStore.index(), seal: keys.seal },
        count: commitmentsOf(held).length,
        commitments,
        lock: lockOf(held),
        box: await fetchBlock(cid, signal),
      });
    } catch (error) {
      // A failed fetch says nothing about the box, so it is not cached.
      if (!(error instanceof CryptoError)) return false;
      isGood = false;
      this.#init.logger.info({ dealer: toHex(dealer.id), owner: toHex(held.id) }, 'reshare-box-false');
    }
    if (this.#dealVerdicts.size < VERIFIED_DEALS_MAX) this.#dealVerdicts.set(name, isGood);
    return isGood;
  }
}

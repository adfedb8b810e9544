/**
 * Opens boxes with two locks. Each opening is a `key.request` on the ledger, and so a line in the patient's
 * audit log. Concurrent openings share one request, so a ward list opens in one block.
 */
import {
  equalBytes,
  fitsCommitment,
  openInnerLock,
  openLockedBox,
  toHex,
  type CardKeys,
  type Generation,
  type SealKeyPair,
} from '#crypto';
import {
  EMERGENCY_READER,
  KEY_REQUEST_ITEMS_MAX,
  readFormerKeys,
  stateKeys,
  type LockedBox,
} from '#consensus/ledger';
import { ClientError, errorFor, ledgerRefusalOf } from '#node/api';
import { chunks } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import { fetchIfStored } from '../keyring/stored-block.ts';
import { unlock } from '../threshold/unlock.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { mapConcurrently } from '../../network/transport/concurrency.ts';
import { TeamKeys } from './team-keys.ts';
import { viewOf, type ProvenView } from '../../network/ledger/proven-view.ts';

type Outcome = Uint8Array | ClientError | undefined;

interface Opening extends PromiseWithResolvers<Outcome> {
  readonly generation: Generation;
  readonly entry: LockedBox;
  readonly position: number;
  readonly signal: AbortSignal | undefined;
  readonly view: ProvenView | undefined;
}

const keyName = ({ entry }: Opening): string => `${toHex(entry.reader)}/${entry.keyNumber}`;

/** One action's view must not serve another, which may have begun later. */
function sharedView([first, ...others]: readonly Opening[]): CallOptions {
  return first?.view && others.every(({ view }) => view === first.view) ? { known: first.view } : {};
}

/** Adds the fact `needs` to an outage's error, so that a front end can say why the chart does not open. */
function namingKeys(error: unknown): unknown {
  if (!(error instanceof ClientError) || error.api?.code !== 'no-quorum') return error;
  return new ClientError(error.code, { ...error.facts, needs: 'keys' }, { api: error.api, cause: error });
}

export class BoxUnlocker {
  readonly teamKeys: TeamKeys;
  readonly #connection: Connection;
  readonly #cards = new Set<CardKeys>();
  /** Links of boxes that were unavailable. They are fetched before the next request, so that retries add no audit lines. */
  readonly #unavailable = new Set<string>();
  #waiting: Opening[] = [];

  constructor(connection: Connection) {
    this.#connection = connection;
    this.teamKeys = new TeamKeys(connection);
  }

  get hasCard(): boolean {
    return this.#cards.size > 0;
  }

  /** Lets `run` open the card's boxes, and forgets the card afterwards. */
  async withCard<T>(card: CardKeys, run: () => Promise<T>): Promise<T> {
    this.#cards.add(card);
    try {
      return await run();
    } finally {
      this.#cards.delete(card);
    }
  }

  /**
   * Returns the secret in the box at `position` of a generation's locked boxes. Returns undefined if the box
   * is invalid, or is for a card that was not presented. Returns an error if a required box is unavailable,
   * or this member lacks the team's key.
   * @throws ClientError when the ledger refuses, or too few nodes answer
   */
  async open(
    generation: Generation,
    entry: LockedBox,
    position: number,
    options: CallOptions,
  ): Promise<Outcome> {
    if (this.#unavailable.has(entry.box.toString())) {
      const box = await fetchIfStored(this.#connection, entry.box, options);
      if (box instanceof ClientError) return box;
      this.#unavailable.delete(entry.box.toString());
    }
    const opening = {
      ...Promise.withResolvers<Outcome>(),
      generation,
      entry,
      position,
      signal: options.signal,
      view: viewOf(options),
    };
    if (this.#waiting.push(opening) === 1) setTimeout(() => this.#flush(), 0);
    return await opening.promise;
  }

  #flush(): void {
    const bySignal = Map.groupBy(this.#waiting, ({ signal }) => signal);
    this.#waiting = [];
    for (const [signal, openings] of bySignal)
      for (const [networkKey, same] of Map.groupBy(openings, ({ entry }) => entry.networkKey))
        for (const batch of chunks(same, KEY_REQUEST_ITEMS_MAX))
          void this.#settle(networkKey, batch, { ...(signal && { signal }), ...sharedView(batch) });
  }

  async #settle(networkKey: number, batch: Opening[], options: CallOptions): Promise<void> {
    try {
      const secrets = await this.#request(networkKey, batch, options);
      for (const opening of batch) opening.resolve(secrets.get(opening));
    } catch (error) {
      // One patient who was just discharged or erased must not block the others.
      if (batch.length > 1 && ledgerRefusalOf(error) !== undefined)
        await Promise.all(batch.map((opening) => this.#settle(networkKey, [opening], options)));
      else for (const opening of batch) opening.reject(namingKeys(error));
    }
  }

  async #request(networkKey: number, batch: Opening[], options: CallOptions): Promise<Map<Opening, Outcome>> {
    const outages = new Map<Opening, ClientError>();
    const keys = new Map<string, SealKeyPair | undefined>();
    for (const [name, same] of Map.groupBy(batch, keyName)) {
      const key = same[0] && (await this.#firstKey(same[0].entry, options));
      if (key instanceof ClientError) for (const one of same) outages.set(one, key);
      else keys.set(name, key);
    }
    // The emergency service's boxes need no key on this client, because the nodes open their first lock too.
    const asked = batch.filter(
      (one) => keys.get(keyName(one)) !== undefined || equalBytes(one.entry.reader, EMERGENCY_READER),
    );
    if (asked.length === 0) return outages;
    const items = asked.map(({ generation: { patient, serial }, position }) => ({
      patient,
      serial,
      position,
    }));
    const blocks = this.#connection.blocks.readAhead(asked.map(({ entry }) => entry.box));
    const [{ hash }, boxes] = await Promise.all([
      this.#connection.submission.submit('key.request', { networkKey, items }, options),
      mapConcurrently(asked, async (one) => {
        const box = await fetchIfStored({ blocks }, one.entry.box, options).catch(one.reject);
        if (box === undefined) return undefined;
        if (box instanceof Uint8Array) return { ...one, box, key: keys.get(keyName(one)) };
        this.#unavailable.add(one.entry.box.toString());
        outages.set(one, box);
        return undefined;
      }),
    ]);
    let innerKeys: (Uint8Array | undefined)[] = [];
    const openInnerLocks = async (): Promise<void> => {
      innerKeys = await mapConcurrently(
        boxes,
        async (one) => one?.key && (await openInnerLock(one.key, one.entry.label, one.box)),
      );
    };
    const openItem = (
      item: number,
      point: Uint8Array,
      fromNodes: Uint8Array | undefined,
    ): Uint8Array | undefined => {
      const one = boxes[item];
      const innerKey = innerKeys[item] ?? fromNodes;
      if (one === undefined || innerKey === undefined) return undefined;
      const secret = openLockedBox({ ...one.entry, box: one.box, innerKey, point });
      return fitsCommitment(one.generation, one.entry.scope, secret) ? secret : undefined;
    };
    const secrets = await unlock(this.#connection, hash, openItem, options, openInnerLocks);
    return new Map<Opening, Outcome>([...asked.map((one, i) => [one, secrets[i]] as const), ...outages]);
  }

  /**
   * This person's key with that number; see `personalLockOf`. It may have been replaced since the person's
   * reinstatement.
   */
  async #ownKey(keyNumber: number, options: CallOptions): Promise<SealKeyPair | undefined> {
    const { id, seal } = this.#connection.keys;
    const { get } = await this.#connection.state.read([stateKeys.keyHistory(id)], options);
    return [seal, ...(seal.former ?? [])][readFormerKeys(get, id).length + 1 - keyNumber];
  }

  async #firstKey(
    { reader, keyNumber }: LockedBox,
    options: CallOptions,
  ): Promise<SealKeyPair | ClientError | undefined> {
    if (keyNumber > 0 && equalBytes(reader, this.#connection.keys.id))
      return await this.#ownKey(keyNumber, options);
    if (keyNumber === 0) return [...this.#cards].find(({ id }) => equalBytes(id, reader))?.seal;
    const key = await this.teamKeys.open(reader, keyNumber, options);
    return key instanceof ClientError ? key : (key?.keys ?? errorFor('team-key'));
  }
}

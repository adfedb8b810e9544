/**
 * Opens boxes with two locks. Each opening is a `key.request` on the ledger, and so a line in the patient's audit list.
 * Openings that are asked for together share one request, which is how a ward list opens in one block.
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
import { EMERGENCY_READER, KEY_REQUEST_ITEMS_MAX, type LockedBox } from '#consensus/ledger';
import { isLedgerRefusal } from '#node/api';
import { chunks, uniqueBy } from '../collections.ts';
import type { Connection } from '../connection.ts';
import { fetchIfStored } from '../keyring/stored-block.ts';
import { unlock } from '../threshold/unlock.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { mapConcurrently } from '../transport/concurrency.ts';
import { TeamKeys } from './team-keys.ts';

interface Opening extends PromiseWithResolvers<Uint8Array | undefined> {
  readonly generation: Generation;
  readonly entry: LockedBox;
  readonly position: number;
  readonly signal: AbortSignal | undefined;
}

const keyName = ({ entry }: Opening): string => `${toHex(entry.reader)}/${entry.keyNumber}`;

export class BoxUnlocker {
  readonly teamKeys: TeamKeys;
  readonly #connection: Connection;
  readonly #cards = new Set<CardKeys>();
  #waiting: Opening[] = [];

  constructor(connection: Connection) {
    this.#connection = connection;
    this.teamKeys = new TeamKeys(connection);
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
   * The secret in the box at `position` of a generation's locked boxes. Undefined if the box is false, or this client lacks
   * the key of its first lock. @throws ClientError when the ledger refuses, or too few nodes answer
   */
  open(
    generation: Generation,
    entry: LockedBox,
    position: number,
    { signal }: CallOptions,
  ): Promise<Uint8Array | undefined> {
    const opening = {
      ...Promise.withResolvers<Uint8Array | undefined>(),
      generation,
      entry,
      position,
      signal,
    };
    if (this.#waiting.push(opening) === 1) setTimeout(() => this.#flush(), 0);
    return opening.promise;
  }

  #flush(): void {
    const bySignal = Map.groupBy(this.#waiting, ({ signal }) => signal);
    this.#waiting = [];
    for (const [signal, openings] of bySignal)
      for (const [networkKey, same] of Map.groupBy(openings, ({ entry }) => entry.networkKey))
        for (const batch of chunks(same, KEY_REQUEST_ITEMS_MAX))
          void this.#settle(networkKey, batch, signal ? { signal } : {});
  }

  async #settle(networkKey: number, batch: Opening[], options: CallOptions): Promise<void> {
    try {
      const secrets = await this.#request(networkKey, batch, options);
      for (const opening of batch) opening.resolve(secrets.get(opening));
    } catch (error) {
      // One patient who was just discharged must not keep the others shut.
      if (batch.length > 1 && isLedgerRefusal(error, 'not-in-care'))
        await Promise.all(batch.map((opening) => this.#settle(networkKey, [opening], options)));
      else for (const opening of batch) opening.reject(error);
    }
  }

  async #request(
    networkKey: number,
    batch: Opening[],
    options: CallOptions,
  ): Promise<Map<Opening, Uint8Array | undefined>> {
    const keys = new Map<string, SealKeyPair | undefined>();
    for (const one of uniqueBy(batch, keyName))
      keys.set(keyName(one), await this.#firstKey(one.entry, options));
    // The nodes open the first lock of the emergency service's boxes.
    const asked = batch.filter(
      (one) => keys.get(keyName(one)) !== undefined || equalBytes(one.entry.reader, EMERGENCY_READER),
    );
    if (asked.length === 0) return new Map();
    const items = asked.map(({ generation: { patient, serial }, position }) => ({
      patient,
      serial,
      position,
    }));
    const blocks = this.#connection.blocks.readAhead(asked.map(({ entry }) => entry.box));
    const [{ hash }, boxes] = await Promise.all([
      this.#connection.submission.submit('key.request', { networkKey, items }, options),
      mapConcurrently(asked, async (one) => {
        const box = await fetchIfStored({ blocks }, one.entry.box, options);
        return box instanceof Uint8Array ? { ...one, box, key: keys.get(keyName(one)) } : undefined;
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
    return new Map(asked.map((one, i) => [one, secrets[i]]));
  }

  async #firstKey({ reader, keyNumber }: LockedBox, options: CallOptions): Promise<SealKeyPair | undefined> {
    if (keyNumber > 0) return (await this.teamKeys.open(reader, keyNumber, options))?.keys;
    return [...this.#cards].find(({ id }) => equalBytes(id, reader))?.seal;
  }
}

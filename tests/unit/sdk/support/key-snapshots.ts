import {
  decodeRecordHeader,
  deriveCompartment,
  keywordKey,
  laneIndexKey,
  openRecord,
  searchTag,
  toHex,
  type Compartment,
  type DelegateCompartment,
  type RecordHeader,
} from '#crypto';
import { decodeBlock } from '#consensus';
import { decodeTransaction, type AnchoredRecord } from '#consensus/ledger';
import type { PhrClient } from '#client/sdk';
import type { FakeNetwork } from './fake-network.ts';

/** The number of tag positions that an attacker with a keyword's key tries in a lane. */
const PLACES = 64;

/** A record as every node stores it. */
interface Anchored {
  readonly writer: Uint8Array;
  readonly record: AnchoredRecord;
  readonly header: RecordHeader;
}

/** The records anchored above a height, read directly from the blocks. */
export function anchoredSince(network: FakeNetwork, height: number): Anchored[] {
  return network.chain.slice(height).flatMap(({ block }) =>
    decodeBlock(block).transactions.flatMap((wire) => {
      const { transaction } = decodeTransaction(wire);
      if (transaction.kind !== 'record.anchor') return [];
      return transaction.body.records.map((record) => ({
        writer: transaction.sender,
        record,
        header: decodeRecordHeader(network.everStored(record.header)!),
      }));
    }),
  );
}

/** Copies all of a client's keys, so that later updates do not change them. */
export function snapshotKeys({ backend, vault }: PhrClient, months: readonly string[]): Compartment[] {
  return vault.keyrings.flatMap(({ seeds }) =>
    seeds.flatMap(({ category, generation, seed }) =>
      months.map((period) =>
        deriveCompartment(backend, Uint8Array.from(seed), { category, generation, period }),
      ),
    ),
  );
}

/** The records that these index keys can find by a keyword, by default the one that every record has. */
export function findableWith(
  compartments: readonly DelegateCompartment[],
  records: readonly Anchored[],
  word = '*',
): Anchored[] {
  return records.filter(({ writer, record }) => {
    const tags = new Set(record.tags.map(toHex));
    return compartments.some(({ ix }) => {
      const key = keywordKey(laneIndexKey(ix, writer), word);
      return Array.from({ length: PLACES }, (_, n) => searchTag(key, n)).some((tag) => tags.has(toHex(tag)));
    });
  });
}

/** The records that these keys can open offline. */
export async function openableWith(
  network: FakeNetwork,
  compartments: readonly Compartment[],
  records: readonly Anchored[],
): Promise<Anchored[]> {
  const open: Anchored[] = [];
  for (const one of records) {
    for (const compartment of compartments) {
      try {
        const key = { kind: 'owner', compartment } as const;
        const fetch = async (cid: { toString(): string }) => network.everStored(cid)!;
        await openRecord(network.backend, { header: one.header, key, fetch });
        open.push(one);
        break;
      } catch {
        // This compartment's key does not open the record.
      }
    }
  }
  return open;
}

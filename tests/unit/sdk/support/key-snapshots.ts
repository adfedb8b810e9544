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

/** Places of a keyword's lane that somebody who has its key tries. */
const PLACES = 64;

/** A record as every node has it. */
interface Anchored {
  readonly writer: Uint8Array;
  readonly record: AnchoredRecord;
  readonly header: RecordHeader;
}

/** What was anchored above a height, out of the blocks: nobody has to be asked for it. */
export function anchoredSince(network: FakeNetwork, height: number): Anchored[] {
  return network.chain.slice(height).flatMap(({ block }) =>
    decodeBlock(block).transactions.flatMap((wire) => {
      const { transaction } = decodeTransaction(wire);
      if (transaction.kind !== 'record.anchor') return [];
      return transaction.body.records.map((record) => ({
        writer: transaction.sender,
        record,
        header: decodeRecordHeader(network.blocks.get(record.header.toString())!),
      }));
    }),
  );
}

/** All that a client has keys of, as copies: what it is told later does not change them. */
export function snapshotKeys({ backend, vault }: PhrClient, months: readonly string[]): Compartment[] {
  return vault.keyrings.flatMap(({ seeds }) =>
    seeds.flatMap(({ category, generation, seed }) =>
      months.map((period) =>
        deriveCompartment(backend, Uint8Array.from(seed), { category, generation, period }),
      ),
    ),
  );
}

/** Which of the records somebody with these index keys finds, by a word that every record has. */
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

/** Which of the records open with these keys, without a word to anybody. */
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
        const fetch = async (cid: { toString(): string }) => network.blocks.get(cid.toString())!;
        await openRecord(network.backend, { header: one.header, key, fetch });
        open.push(one);
        break;
      } catch {
        // Shut for this one.
      }
    }
  }
  return open;
}

import { equalBytes, recordIdOf, toHex } from '#crypto';
import { wordsOf } from '#crypto/words';
import type { DecodedTransaction, RecordEntry } from '#consensus/ledger';
import {
  assertProof,
  LOG_STRETCHES_MAX,
  TagTable,
  type CommittedTransaction,
  type LaneRange,
} from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import { fetchInclusionProof } from '../../network/ledger/inclusion-proof.ts';
import { fetchAnchors, verifyLogTransaction, type VerifiedHeadCache } from './fetch-anchors.ts';
import { isLogUnavailable } from './record-log.ts';

interface Lane {
  readonly tags: TagTable;
  /** Record ids by sequence. */
  readonly ids: Map<number, Uint8Array>;
}

/**
 * Tags taken from the anchors of selected records, for a client that reads a few compartments instead of the
 * whole log. The node sees which records these are, but no keyword.
 */
export class AnchorTagCache {
  readonly #lanes = new Map<string, Lane>();

  /** The id of this writer's record that has the tag. */
  find(writer: Uint8Array, tag: Uint8Array): Uint8Array | undefined {
    const lane = this.#lanes.get(toHex(writer));
    return lane?.ids.get(lane.tags.find(wordsOf(tag), 0));
  }

  /**
   * Fetches the anchors of all these records; the node cannot omit any.
   * @throws ClientError `proof-invalid`
   */
  async take(
    connection: Connection,
    patient: Uint8Array,
    records: readonly RecordEntry[],
    options: CallOptions,
  ): Promise<void> {
    const missing = new Map(records.map((record) => [toHex(record.id), record]));
    const heads: VerifiedHeadCache = new Map();
    while (missing.size > 0) {
      throwIfAborted(options);
      const wanted = [...missing.values()];
      for (const anchor of await fetchSomeAnchors(connection, patient, wanted, options)) {
        const { transaction } = await verifyLogTransaction(connection, anchor, heads, options);
        assertProof(transaction.kind === 'record.anchor', 'no anchor');
        const { sender, body } = transaction;
        for (const { nonce, sequence, tags } of body.records) {
          const id = recordIdOf(body.patient, sender, nonce);
          if (missing.delete(toHex(id))) this.#add(sender, { id, sequence, tags });
        }
      }
      assertProof(missing.size < wanted.length, 'an anchor is missing');
    }
  }

  #add(
    writer: Uint8Array,
    { id, sequence, tags }: { id: Uint8Array; sequence: number; tags: readonly Uint8Array[] },
  ): void {
    const lane = this.#lanes.get(toHex(writer)) ?? { tags: new TagTable(), ids: new Map() };
    this.#lanes.set(toHex(writer), lane);
    lane.ids.set(sequence, id);
    for (const tag of tags) lane.tags.add(wordsOf(tag), 0, sequence);
  }
}

/**
 * Fetches the anchors of some of these records. If the node has no log yet, it takes one anchor from its
 * block.
 */
async function fetchSomeAnchors(
  connection: Connection,
  patient: Uint8Array,
  records: readonly RecordEntry[],
  options: CallOptions,
): Promise<readonly CommittedTransaction[]> {
  try {
    const ranges = toRanges(records).slice(0, LOG_STRETCHES_MAX);
    return await fetchAnchors(connection, patient, ranges, options);
  } catch (error) {
    const [first] = records;
    if (first === undefined || !isLogUnavailable(error)) throw error;
    const { height, writer, sequence } = first;
    const isIt = ({ transaction: { kind, sender, body } }: DecodedTransaction): boolean =>
      kind === 'record.anchor' &&
      equalBytes(sender, writer) &&
      equalBytes(body.patient, patient) &&
      body.records.some((one) => one.sequence === sequence);
    return [await fetchInclusionProof(connection, height, isIt, options)];
  }
}

/** Groups records into ranges of consecutive sequences in each lane. */
function toRanges(records: readonly RecordEntry[]): LaneRange[] {
  const lanes = Map.groupBy(records, ({ writer }) => toHex(writer));
  return [...lanes.values()].flatMap((lane) => {
    const ranges: { writer: Uint8Array; from: number; to: number }[] = [];
    for (const { writer, sequence } of lane.toSorted((a, b) => a.sequence - b.sequence)) {
      const last = ranges.at(-1);
      if (last?.to === sequence) last.to += 1;
      else ranges.push({ writer, from: sequence, to: sequence + 1 });
    }
    return ranges;
  });
}

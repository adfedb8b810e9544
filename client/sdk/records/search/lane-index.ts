/** The compartments that one writer's lane was probed for, and the records that each of them lists. */
import type { CompartmentName } from '#crypto';
import { keywordKeysOf, LANE_KEY_WORDS } from '#crypto/words';
import type { TagTable } from '#node/api';
import type { LogRecord } from './lane-log.ts';
import { LISTING_KEYWORD, lookUpTagRows, type LaneMatch } from './tag-match.ts';

/** The part of a lane's log that is needed to find its compartments. */
export interface LaneHistory {
  readonly writer: Uint8Array;
  readonly isDevice: boolean;
  readonly tags: TagTable;
  readonly records: readonly Pick<LogRecord, 'timeMs' | 'kitSerial' | 'slotsMax'>[];
}

/**
 * One writer's records in one compartment. The object is replaced whenever it may have gained a record, so an answer that
 * is remembered for it cannot be stale.
 */
export interface CompartmentLane {
  readonly name: CompartmentName;
  /** The lane's search key, 8 words. */
  readonly key: Int32Array;
  readonly tags: TagTable;
  /** The sequences of its listed records, by the position of their listing tags. */
  readonly listed: readonly number[];
}

export function keysOf(lanes: readonly CompartmentLane[]): Int32Array {
  const keys = new Int32Array(lanes.length * LANE_KEY_WORDS);
  for (const [i, { key }] of lanes.entries()) keys.set(key, i * LANE_KEY_WORDS);
  return keys;
}

/** It serves one `TagTable`, and must be updated only while the whole lane is fetched. */
export class LaneIndex {
  readonly #lanes = new Map<string, CompartmentLane>();
  readonly #unlisted = new Set<number>();
  readonly #slotsLeft = new Map<number, number>();
  #through = 0;

  /** The compartments, by the ids that `add` was given. */
  get lanes(): ReadonlyMap<string, CompartmentLane> {
    return this.#lanes;
  }

  /** The sequences of the records that none of these compartments lists. */
  get unlisted(): ReadonlySet<number> {
    return this.#unlisted;
  }

  /** The records that may be in a further compartment, with the number of their slots that are not found yet. */
  get slotsLeft(): ReadonlyMap<number, number> {
    return this.#slotsLeft;
  }

  /**
   * Takes in the lane's new records.
   * @param discover adds compartments; it gets the new sequences, and their listings in the known compartments
   */
  update(
    { records, tags }: LaneHistory,
    discover: (fresh: readonly number[], known: readonly LaneMatch[]) => void,
  ): void {
    const fresh: number[] = [];
    for (; this.#through < records.length; this.#through++) {
      const record = records[this.#through];
      if (record === undefined) continue;
      fresh.push(this.#through);
      this.#unlisted.add(this.#through);
      this.#slotsLeft.set(this.#through, record.slotsMax ?? Number.POSITIVE_INFINITY);
    }
    discover(fresh, fresh.length === 0 ? [] : this.#extendListings(tags));
    // An unlisted record may be in any compartment.
    if (fresh.some((sequence) => this.#unlisted.has(sequence)))
      for (const [id, lane] of this.#lanes) this.#lanes.set(id, { ...lane });
  }

  add(id: string, lane: CompartmentLane): void {
    if (this.#lanes.has(id)) return;
    this.#lanes.set(id, lane);
    this.#noteListed(lane.listed);
  }

  /** Looks for the listing tags that follow the known ones. */
  #extendListings(tags: TagTable): LaneMatch[] {
    const added: LaneMatch[] = [];
    for (const [position, group] of Map.groupBy(this.#lanes, ([, { listed }]) => listed.length)) {
      const keys = keywordKeysOf(keysOf(group.map(([, lane]) => lane)), LISTING_KEYWORD);
      const rows = lookUpTagRows(keys, tags, position);
      for (const [i, [id, lane]] of group.entries()) {
        const row = rows.get(i);
        if (row === undefined) continue;
        this.#lanes.set(id, { ...lane, listed: [...lane.listed, ...row] });
        this.#noteListed(row);
        for (const sequence of row) added.push({ compartment: lane.name, sequence });
      }
    }
    return added;
  }

  #noteListed(sequences: readonly number[]): void {
    for (const sequence of sequences) {
      this.#unlisted.delete(sequence);
      const left = this.#slotsLeft.get(sequence) ?? 0;
      if (left > 1) this.#slotsLeft.set(sequence, left - 1);
      else this.#slotsLeft.delete(sequence);
    }
  }
}

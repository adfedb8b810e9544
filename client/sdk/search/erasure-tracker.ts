import { assertProof, ERASURE_LANE, erasurePosition, type LaneRange } from '#node/api';

/**
 * Which erasures of a patient's records are not here yet. No count proves them: of a node that keeps one back a search lists
 * the record, and opening says that it is gone.
 */
export class ErasureTracker {
  #from = 0;
  #to = 0;
  #end = 0;
  #auditLines = 0;

  /** Every erasure is a line in the patient's list: as long as that does not grow there is nothing to ask for. */
  growTo(height: number, auditLines: number): void {
    if (auditLines === this.#auditLines) return;
    this.#auditLines = auditLines;
    this.#end = erasurePosition(height + 1, 0);
    this.#to = this.#end;
  }

  missing(): LaneRange[] {
    return this.#from < this.#to ? [{ writer: ERASURE_LANE, from: this.#from, to: this.#to }] : [];
  }

  /** The places of an answer, which come from the end; none: there is no other. */
  take(places: readonly number[]): void {
    if (places.length === 0) this.#from = this.#end;
    else {
      const first = Math.min(...places);
      assertProof(first >= this.#from && first < this.#to, 'lane not whole');
      this.#to = first;
    }
  }
}

import { toHex } from '#crypto';
import { maskBefore, RecordBitmap, sectionCount } from './record-bitmap.ts';
import { SECTION_DIGEST_BYTES, type InventorySummary } from './repair-messages.ts';

/** Proofs that are remembered, and how many of them may fail before nothing of a member counts. */
const PROOFS_KEPT = 16;
const FAILED_MAX = 4;
const REFUTED_MAX = 10_000;

/** What one other member holds, as it says, and how far its word is good. */
export class PeerInventory {
  readonly id: Uint8Array;
  readonly #held = new RecordBitmap();
  #through = 0;
  /** The mark of each section when it was fetched, so that a poll that timed out continues where it stopped. */
  #marks: string[] = [];
  #proofs: boolean[] = [];
  #isDoubted = false;
  /** Records that it says to hold and could not prove. */
  readonly #refuted = new Set<number>();
  readonly #refutedBits = new RecordBitmap();
  /** When it last said all that it holds; before that, when this node began to listen. */
  #confirmedAtMs: number;
  /** Full, or not willing for another reason: not asked to take copies before this time. */
  unwillingUntilMs = 0;

  constructor(id: Uint8Array, confirmedAtMs: number) {
    this.id = id;
    this.#confirmedAtMs = confirmedAtMs;
  }

  get through(): number {
    return this.#through;
  }

  get confirmedAtMs(): number {
    return this.#confirmedAtMs;
  }

  /** True when proofs fail so often that its word is worth nothing. */
  get isDoubted(): boolean {
    return this.#isDoubted;
  }

  /** Sections that differ from what is known here. */
  changed(summary: InventorySummary): number[] {
    const sections = Array.from({ length: sectionCount(summary.through) }, (_, i) => i);
    return sections.filter((i) => markOf(summary, i) !== this.#marks[i]);
  }

  /** `expected`: how many records a member that is up to date has looked at. */
  take({ through }: InventorySummary, expected: number, nowMs: number): void {
    this.#marks.splice(sectionCount(through));
    this.#through = through;
    this.#told(expected, nowMs);
  }

  takeSection(index: number, bits: Uint8Array, summary: InventorySummary): void {
    this.#marks[index] = markOf(summary, index);
    this.#held.replace(index, bits);
  }

  /** What a member of an earlier release was found to hold, of the records from `through` on. */
  looked(held: readonly boolean[], expected: number, nowMs: number): void {
    for (const isHeld of held) {
      this.#held.set(this.#through, isHeld);
      this.#through += 1;
    }
    this.#told(expected, nowMs);
  }

  #told(expected: number, nowMs: number): void {
    if (this.#through >= expected) this.#confirmedAtMs = nowMs;
    // It says so itself now, and may get them again.
    for (const number of this.#refuted) if (!this.claims(number)) this.#refute(number, false);
  }

  /** It went away, and may come back with another disk. */
  forget(): void {
    this.#through = 0;
    this.#marks = [];
  }

  /** It has signed for a record: this node saw the receipt. */
  signed(number: number): void {
    this.#held.set(number, true);
  }

  /** Whether it could prove to have a record that it says to hold. */
  proved(number: number, isGood: boolean): void {
    this.#proofs = [...this.#proofs, isGood].slice(-PROOFS_KEPT);
    this.#isDoubted = this.#proofs.filter((one) => !one).length > FAILED_MAX;
    if (isGood ? this.#refuted.has(number) : this.#refuted.size < REFUTED_MAX) this.#refute(number, !isGood);
  }

  #refute(number: number, isRefuted: boolean): void {
    this.#refutedBits.set(number, isRefuted);
    if (isRefuted) this.#refuted.add(number);
    else this.#refuted.delete(number);
  }

  /** A record that it could not prove to have when it was asked last. */
  get refuted(): number | undefined {
    return this.#refuted.values().next().value;
  }

  /** Whether it says that it holds a record; who says so in vain is not asked to take a copy. */
  claims(number: number): boolean {
    return number < this.#through && this.#held.has(number);
  }

  holds(number: number): boolean {
    return this.claims(number) && !this.isDoubted && !this.#refuted.has(number);
  }

  /** As `holds`, of the word of records that begins at `from`. */
  holding(from: number): number {
    if (this.#isDoubted) return 0;
    return this.#held.word(from) & maskBefore(this.#through, from) & ~this.#refutedBits.word(from);
  }

  /**
   * Of such a word, the copies that are to be counted: of a member that is away, or has just begun to look at its disk, what
   * it had. `awayMs`: after so long without its word nothing of that counts.
   */
  counted(from: number, nowMs: number, awayMs: number): number {
    const isGood = nowMs - this.#confirmedAtMs < awayMs && !this.#isDoubted;
    return isGood ? this.holding(from) | ~maskBefore(this.#through, from) : 0;
  }
}

const markOf = ({ marks }: InventorySummary, section: number): string =>
  toHex(marks.subarray(section * SECTION_DIGEST_BYTES, (section + 1) * SECTION_DIGEST_BYTES));

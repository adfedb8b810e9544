/**
 * Tells apart the equal readings of one day or time. Two rows that agree in every cell are a repeat. If
 * they differ elsewhere, only the user knows whether the value was measured twice or merely written twice.
 */
export class EqualReadings {
  /** The number of each reading at each of its places, and how many places it has. */
  readonly #numbers = new Map<string, number>();
  readonly #counts = new Map<string, number>();

  /** @returns 0 for a reading's first place, 1 for its second, and so on */
  numberOf(reading: string, cells: readonly (string | number)[]): number {
    const place = [reading, ...cells].join('\0').replace(/\0+$/, '');
    const number = this.#numbers.get(place) ?? this.#counts.get(reading) ?? 0;
    if (!this.#numbers.has(place)) this.#counts.set(reading, number + 1);
    this.#numbers.set(place, number);
    return number;
  }
}

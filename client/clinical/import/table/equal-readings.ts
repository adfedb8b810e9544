import type { TableRow } from './table-row.ts';

/**
 * Tells apart the equal readings of one day in a file without times. Two rows that agree in every cell are a repeat. If
 * they differ elsewhere, only the user knows whether the value was measured twice or merely written twice.
 */
export class EqualReadings {
  /** The places at which each reading stands, with their numbers. */
  readonly #places = new Map<string, string | Map<string, number>>();

  /** @returns 0 for a reading's first place, 1 for its second, and so on */
  numberOf(reading: string, { occasion, cells }: TableRow, column: number): number {
    const place = `${column} ${occasion} ${cells.join('\0').replace(/\0+$/, '')}`;
    const known = this.#places.get(reading) ?? place;
    if (known === place) {
      this.#places.set(reading, place);
      return 0;
    }
    const places = typeof known === 'string' ? new Map([[known, 0]]) : known;
    const number = places.get(place) ?? places.size;
    this.#places.set(reading, places.set(place, number));
    return number;
  }
}

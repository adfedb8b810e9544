import { parseAccountNumber } from '../common/account-number.ts';

/** Maximum patients asked at once; each request takes a signature and a block. */
export const CARDS_MAX = 200;

/**
 * Parses scanned or pasted text into distinct hex account numbers, in order, and the lines (from 1) that
 * contain none.
 */
export function parseScannedCards(text: string): { patients: string[]; wrongLines: number[] } {
  const patients = new Set<string>();
  const wrongLines: number[] = [];
  for (const [at, line] of text.split('\n').entries()) {
    // A table row may have several numbers, or a name beside one. A number copied from paper may be written
    // in groups.
    const words = line.split(/[\s,;]+/).map(parseAccountNumber);
    const found = [...words, parseAccountNumber(line)].filter((id) => id !== '');
    for (const id of found) patients.add(id);
    if (found.length === 0 && line.trim() !== '') wrongLines.push(at + 1);
  }
  return { patients: [...patients], wrongLines };
}

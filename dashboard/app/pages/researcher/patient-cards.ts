import { parseAccountNumber } from '../common/account-number.ts';

/** Patients who are asked at one go: each is a signature and a block. */
export const CARDS_MAX = 200;

/** What was scanned or pasted: the accounts (hex) in their order, each once, and the lines (from 1) that name none. */
export function parseScannedCards(text: string): { patients: string[]; wrongLines: number[] } {
  const patients = new Set<string>();
  const wrongLines: number[] = [];
  for (const [at, line] of text.split('\n').entries()) {
    // A row of a table may have several, or a name beside one; a number from paper may be written in groups.
    const words = line.split(/[\s,;]+/).map(parseAccountNumber);
    const found = [...words, parseAccountNumber(line)].filter((id) => id !== '');
    for (const id of found) patients.add(id);
    if (found.length === 0 && line.trim() !== '') wrongLines.push(at + 1);
  }
  return { patients: [...patients], wrongLines };
}

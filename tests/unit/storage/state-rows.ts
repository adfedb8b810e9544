import type { LedgerStore } from '#storage';

/** The state rows that a store holds, in order of key. */
export function storedStateRows({ stateRows }: LedgerStore): [Uint8Array, Uint8Array][] {
  const blocks = Array.from(stateRows.after(stateRows.baseHeight), ({ rows }) => rows);
  const rows = [...stateRows.base(new Uint8Array(0)), ...blocks.flat()];
  return [...new Map(rows.map((row) => [Buffer.from(row[0]).toString('hex'), row])).values()]
    .flatMap(([key, value]): [Uint8Array, Uint8Array][] => (value === null ? [] : [[key, value]]))
    .toSorted(([a], [b]) => Buffer.compare(a, b));
}

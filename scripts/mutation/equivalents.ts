/**
 * Equivalent mutants, which no test can distinguish from the original. Each is listed with a reason, and
 * checked to still exist.
 */
import { z } from 'zod';
import type { Mutant } from './instrument.ts';
import { readSource } from './sources.ts';

const PATH = 'scripts/mutation/equivalents.json';

const ENTRIES = z.array(
  z.strictObject({
    file: z.string(),
    /** The trimmed line. */
    line: z.string(),
    /**
     * One or more entries of the form `original => replacement`. An operator name (`statement`) means all its
     * mutants in the line.
     */
    mutants: z.array(z.string()).min(1),
    reason: z.string().min(20),
  }),
);

function matches(mutant: Mutant, written: string): boolean {
  return written === mutant.operator || written === `${mutant.original} => ${mutant.replacement}`;
}

/** The ids of all listed mutants, and the list entries that no longer match any mutant. */
export function classifyEquivalents(mutants: readonly Mutant[]): {
  readonly equivalents: ReadonlyMap<number, string>;
  readonly problems: readonly string[];
} {
  const equivalents = new Map<number, string>();
  const problems: string[] = [];
  for (const entry of ENTRIES.parse(JSON.parse(readSource(PATH)))) {
    for (const written of entry.mutants) {
      const found = mutants.filter(
        (mutant) => mutant.file === entry.file && mutant.lineText === entry.line && matches(mutant, written),
      );
      if (found.length === 0) problems.push(`no mutant "${written}" in ${entry.file}: ${entry.line}`);
      for (const { id } of found) equivalents.set(id, entry.reason);
    }
  }
  return { equivalents, problems };
}

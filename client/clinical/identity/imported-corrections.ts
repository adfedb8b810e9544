import type { Resource } from '../resource.ts';
import { originOf } from './origin.ts';

/** Pairs each imported correction with the clinician's entry that it was attached to in the exported chart. */
export function importedCorrections(all: readonly Resource[]): [Resource, Resource][] {
  const corrections = all.filter((one) => originOf(one).correctionOf !== undefined);
  if (corrections.length === 0) return [];
  const entries = all.filter((one) => originOf(one).correctionOf === undefined);
  const byKey = new Map(entries.map((one) => [originOf(one).corrected, one]));
  return corrections.flatMap((one): [Resource, Resource][] => {
    const entry = byKey.get(originOf(one).correctionOf);
    return entry?.resourceType === one.resourceType ? [[one, entry]] : [];
  });
}

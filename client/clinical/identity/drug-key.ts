/** Ties a prescription to the drug that its own file named, because `Medication/1` means another one in the next file. */
import { at, codingsOf, objectsOf, textOf, type JsonObject } from '../resource.ts';
import { digest64, digestHex } from './digest-set.ts';
import type { Origin } from './origin.ts';

const NAMES_MAX = 8;

/** The value of `Origin.drug` for a Medication: a digest of each of its codes and names. */
export function drugKeyOf({ code, ingredient }: JsonObject): string | undefined {
  const concepts = [code ?? objectsOf(ingredient).map((one) => one['itemCodeableConcept'])].flat();
  const names = concepts.flatMap((concept) => [
    textOf(at(concept, 'text')),
    ...codingsOf(concept).flatMap((coding) => [`${coding.system}|${coding.code}`, coding.display]),
  ]);
  const digests = names.flatMap((name) => (name ? digestHex(digest64(name.toLowerCase())).slice(0, 8) : []));
  return [...new Set(digests)].slice(0, NAMES_MAX).join(' ') || undefined;
}

/** Whether two keys have no code or name in common. A source may add one to a drug without changing it. */
export const namesOtherDrug = (
  { drug: a }: Pick<Origin, 'drug'>,
  { drug: b }: Pick<Origin, 'drug'>,
): boolean => a !== undefined && b !== undefined && !a.split(' ').some((digest) => b.includes(digest));

/** Compares the names of medicines. It knows only common brands, so a match may add a warning and nothing more. */
import { MEDICINE_NAMES } from '../codes/clinical-terms.ts';

/** Words that many different medicines share. */
const FAMILIES =
  /^(?:vitamin|insulin|sodium|potassium|calcium|magnesium|chloride|oral|tablets?|actuat|فيتامين)$/;

const spaced = (name: string): string =>
  ` ${name
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{M}]+/gu, ' ')
    .trim()} `;

let synonyms: string[][] | undefined;

/** The known substances in a medicine's name, each with the synonyms that the name uses for it. */
export function substancesIn(name: string): Map<number, string[]> {
  synonyms ??= MEDICINE_NAMES.map((names) => names.split('; ').map(spaced));
  const text = spaced(name);
  const used = synonyms.map((names) => names.filter((one) => text.includes(one)));
  return new Map([...used.entries()].filter(([, names]) => names.length > 0));
}

/** Whether two names may be those of one drug, in any strength. */
export function isSameDrug(one: string, other: string): boolean {
  const known = substancesIn(other);
  if ([...substancesIn(one).keys()].some((substance) => known.has(substance))) return true;
  return drugKey(one) === drugKey(other);
}

/** The first distinctive word before the strength, or else all the words there. Only B vitamins differ by number. */
export function drugKey(name: string): string {
  const [head = ''] = name.toLowerCase().split(/(?<=\p{L}{4}.{0,40}) \d/u);
  const words: string[] = head.match(/\bb\d+|[\p{L}\p{M}]+/gu) ?? [];
  return words.find((word) => word.length > 3 && !FAMILIES.test(word)) ?? words.join(' ');
}

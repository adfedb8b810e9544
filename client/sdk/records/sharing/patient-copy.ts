/**
 * The patient's copy of a grant's terms (SCHEME 5): its condition, sealed at a fixed size for the holders of
 * her keys. A running grant links the copy on the ledger. Other grants have no field for it, so their issuer
 * stores it in a record before signing the grant.
 */
import { openCondition, sealCondition, type Backend, type GrantCondition } from '#crypto';
import type { VaultKeyring } from '../../network/vault/vault.ts';
import { newestSeed } from '../../keys/keyring/seeds.ts';

/** The category whose seed seals conditions. Delegates get compartments of it, never the seed. */
const CONDITION_CATEGORY = 'administrative';
const NOTES = ['purpose', 'partOf', 'lists', 'enrolment', 'history', 'lengthens'] as const;
/** With its prefix, a piece fits the 64 UTF-16 units of a category's name. */
const PIECE = /.{1,28}/gsu;

export interface PatientCopy {
  readonly condition: GrantCondition;
  /** Empty in the conditions of releases up to 0.3.0. */
  readonly purpose: string;
  /** The hex id of the share's first grant, or empty. */
  readonly partOf: string;
  /** The note of `encodeCompleteLists` in the delegate's terms. Releases up to 0.4.0 did not copy it. */
  readonly lists?: string;
  /** The note of an accepted invitation; see `../studies/enrolment.ts`. */
  readonly enrolment?: string | undefined;
  /** `WHOLE_HISTORY` if the issuer chose all months. Releases up to 0.5.0 did not record that. */
  readonly history?: string;
  /** The hex id of the original share, if this one repeats it until a later time. */
  readonly lengthens?: string;
}

export const conditionSeed = ({ seeds }: VaultKeyring): Uint8Array | undefined =>
  newestSeed(seeds, CONDITION_CATEGORY)?.seed;

/**
 * The notes are encoded as a selection without months, so they select nothing for a client that does not know
 * them.
 */
export function sealPatientCopy(
  backend: Backend,
  key: { readonly seed: Uint8Array; readonly grantId: Uint8Array },
  copy: PatientCopy & { readonly isRunning: boolean },
): Uint8Array {
  const notes = NOTES.flatMap((name) => copy[name]?.match(PIECE)?.map((piece) => `${name}:${piece}`) ?? []);
  const selections = [...copy.condition, { categories: notes, months: [] }];
  return sealCondition(backend, key, selections, { isShort: !copy.isRunning });
}

/** Undefined if no seed of the keyring opens it. */
export function openPatientCopy(
  { seeds }: VaultKeyring,
  grantId: Uint8Array,
  box: Uint8Array,
): PatientCopy | undefined {
  const selections = seeds
    .filter(({ category }) => category === CONDITION_CATEGORY)
    .map(({ seed }) => openCondition({ seed, grantId }, box))
    .find((opened) => opened !== undefined);
  if (selections === undefined) return undefined;
  const notes = selections.flatMap(({ categories, months }) => (months.length === 0 ? categories : []));
  const [purpose = '', partOf = '', lists = '', enrolment = '', history = '', lengthens = ''] = NOTES.map(
    (name) =>
      notes.flatMap((note) => (note.startsWith(`${name}:`) ? note.slice(name.length + 1) : [])).join(''),
  );
  return {
    condition: selections.filter(({ months }) => months.length > 0),
    purpose,
    partOf,
    ...(lists && { lists }),
    ...(enrolment && { enrolment }),
    ...(history && { history }),
    ...(lengthens && { lengthens }),
  };
}

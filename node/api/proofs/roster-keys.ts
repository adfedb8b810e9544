import { equalBytes, personIdOf, type PublicKeys } from '#crypto';
import {
  CONSORTIUM,
  listCountKey,
  listItemKey,
  readAdministratorChanges,
  readApplicant,
  readFormerKeys,
  readProposal,
  stateKeys,
  type Genesis,
  type Get,
} from '#consensus/ledger';

/**
 * The state keys that prove the roster: the list and its length, each institution, and the admission
 * proposals.
 */
export function rosterKeys(
  institutions: readonly Uint8Array[],
  admissions: readonly Uint8Array[],
): Uint8Array[] {
  return [
    stateKeys.schedule(),
    listCountKey('institutions', CONSORTIUM),
    ...institutions.map((_, i) => listItemKey('institutions', CONSORTIUM, i)),
    ...institutions.map(stateKeys.institution),
    ...admissions.flatMap((id) => [stateKeys.proposal(id), stateKeys.applicant(id)]),
  ];
}

/** The additional state keys that prove replaced node keys and changed administrators. */
export const rosterUpdateKeys = (institutions: readonly Uint8Array[]): Uint8Array[] => [
  stateKeys.formerNodeKeys(),
  ...institutions.map(stateKeys.administrators),
];

/**
 * The state keys of administrators who have replaced their keys. An applicant needs them to seal a profile to
 * the current keys.
 */
export function changedAdministratorKeys(
  genesis: Genesis,
  get: Get,
  institutions: readonly Uint8Array[],
  admissions: readonly Uint8Array[],
): Uint8Array[] {
  return institutions
    .flatMap((id) => administratorIds(genesis, get, id, admissions))
    .filter((id) => readFormerKeys(get, id).length > 0)
    .map(stateKeys.person);
}

/** An institution's founding administrators and those added since, in any state. Some of them never registered. */
export function administratorIds(
  genesis: Genesis,
  get: Get,
  institution: Uint8Array,
  admissions: readonly Uint8Array[],
): Uint8Array[] {
  const founders = foundingAdministrators(genesis, get, institution, admissions) ?? [];
  return [...founders, ...readAdministratorChanges(get, institution).added].map(personIdOf);
}

/**
 * The original keys of an institution's founding administrators, or undefined if none of `admissions`
 * admitted it.
 */
export function foundingAdministrators(
  genesis: Genesis,
  get: Get,
  institution: Uint8Array,
  admissions: readonly Uint8Array[],
): readonly PublicKeys[] | undefined {
  const first = genesis.institutions.find(({ id }) => equalBytes(id, institution));
  if (first !== undefined) return first.administrators;
  const admission = admissions.find((id) => {
    const proposal = readProposal(get, id);
    return (
      proposal?.kind === 'admit' &&
      proposal.status === 'decided' &&
      equalBytes(proposal.institution, institution)
    );
  });
  return admission && (readApplicant(get, admission)?.administrators ?? []);
}

import { CONSORTIUM, listCountKey, listItemKey, stateKeys } from '#consensus/ledger';

/** What proves the roster: the list and its length, every institution, and the proposals that admitted some. */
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

/** What the same proof shows about replaced node keys and changed administrators. */
export const rosterUpdateKeys = (institutions: readonly Uint8Array[]): Uint8Array[] => [
  stateKeys.formerNodeKeys(),
  ...institutions.map(stateKeys.administrators),
];

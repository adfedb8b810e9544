import { equalBytes, toHex } from '#crypto';
import { genesisRoster, type CallOptions, type PhrClient, type RosterEntry } from '#client/sdk';

/** The proven member list that each client has loaded since it signed in. */
const learned = new WeakMap<PhrClient, readonly RosterEntry[]>();

/**
 * Loads the current and former members, once per sign-in, since they change only a few times a year.
 * @throws ClientError
 */
export async function loadInstitutions(client: PhrClient, options: CallOptions): Promise<void> {
  learned.set(client, await client.consortium.roster(options));
}

/** All current and former members; those of the genesis until a newer list is loaded. */
export function allInstitutions(client: PhrClient): readonly RosterEntry[] {
  return learned.get(client) ?? genesisRoster(client.genesis);
}

/** The current voting members. */
export function currentInstitutions(client: PhrClient): readonly RosterEntry[] {
  return allInstitutions(client).filter(({ isMember }) => isMember);
}

export function findInstitution(client: PhrClient, id: Uint8Array): RosterEntry | undefined {
  return allInstitutions(client).find((one) => equalBytes(one.id, id));
}

export function isCurrentInstitution(client: PhrClient, id: Uint8Array): boolean {
  return currentInstitutions(client).some((one) => equalBytes(one.id, id));
}

/** A current member, as a form offers it. The id is hex. */
export interface InstitutionChoice {
  id: string;
  name: string;
}

export const institutionChoices = (client: PhrClient): InstitutionChoice[] =>
  currentInstitutions(client).map(({ id, name }) => ({ id: toHex(id), name }));

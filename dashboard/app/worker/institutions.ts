import { equalBytes } from '#crypto';
import { genesisRoster, type CallOptions, type PhrClient, type RosterEntry } from '#client/sdk';

/** What each client has learned, proven, since it signed in. */
const learned = new WeakMap<PhrClient, readonly RosterEntry[]>();

/** Reads who belongs, and did: once for a sign-in, since members change a few times a year. @throws ClientError */
export async function loadInstitutions(client: PhrClient, options: CallOptions): Promise<void> {
  learned.set(client, await client.consortium.roster(options));
}

/** Every institution that ever belonged; those of the genesis while nothing newer was learned. */
export function allInstitutions(client: PhrClient): readonly RosterEntry[] {
  return learned.get(client) ?? genesisRoster(client.genesis);
}

/** The institutions that decide now. */
export function currentInstitutions(client: PhrClient): readonly RosterEntry[] {
  return allInstitutions(client).filter(({ isMember }) => isMember);
}

export function findInstitution(client: PhrClient, id: Uint8Array): RosterEntry | undefined {
  return allInstitutions(client).find((one) => equalBytes(one.id, id));
}

export function isCurrentInstitution(client: PhrClient, id: Uint8Array): boolean {
  return currentInstitutions(client).some((one) => equalBytes(one.id, id));
}

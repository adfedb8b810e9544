import { readCount, readItem, type Get } from '#consensus/ledger';

/** The id of each team that a person has joined, once for each time. */
export const readJoinedTeams = (get: Get, person: Uint8Array): Uint8Array[] =>
  Array.from({ length: readCount(get, 'teams-of', person) }, (_, i) =>
    readItem(get, 'teams-of', person, i),
  ).filter((id) => id !== undefined);

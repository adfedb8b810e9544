import { equalBytes } from '#crypto';
import { findMember, readTeam, readTeamKey, type Get } from '#consensus/ledger';
import { readJoinedTeams } from '#node/api';
import { uniqueIds } from '../../network/collections.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { TeamworkClient } from '../teamwork-client.ts';

/**
 * The teams that the signed-in person may have left after this block time. The state has no time of a departure, but the
 * team's next key follows it.
 */
export async function readTeamsLeftSince(
  client: TeamworkClient,
  sinceMs: number,
  options: CallOptions,
): Promise<Uint8Array[]> {
  const { id } = client.keys;
  const former = await followState(
    client,
    (get) =>
      uniqueIds(readJoinedTeams(get, id))
        .filter((team) => findMember(get, team, id) === undefined)
        .map((team) => ({ team, height: heightOfNextKey(get, team, id) })),
    options,
  );
  const left: Uint8Array[] = [];
  for (const { team, height } of former)
    if (height === undefined || (await client.chain.block(height, options)).header.time > sinceMs)
      left.push(team);
  return left;
}

/** The height of the team's first key after the last that this person got. Undefined if there is none yet. */
function heightOfNextKey(get: Get, team: Uint8Array, id: Uint8Array): number | undefined {
  const keys = Array.from({ length: readTeam(get, team)?.keyNumber ?? 0 }, (_, i) =>
    readTeamKey(get, team, i + 1),
  );
  return keys[keys.findLastIndex((key) => key?.boxes.some(({ person }) => equalBytes(person, id))) + 1]
    ?.height;
}

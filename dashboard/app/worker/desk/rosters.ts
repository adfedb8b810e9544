import { ClientError, mapConcurrently, type CallOptions, type PhrClient } from '#client/sdk';

/** The patients whom the rosters of the caller's teams name. One who is in two teams' care appears twice. */
export async function listRosterEntries(
  client: PhrClient,
  options: CallOptions,
): Promise<Awaited<ReturnType<PhrClient['roster']['list']>>['entries']> {
  const rosters = await mapConcurrently(await client.teams.mine(options), ({ id }) =>
    client.roster.list(id, options).catch((error: unknown) => {
      // Rules before version 5 have no roster.
      if (error instanceof ClientError && ['input-invalid', 'no-access'].includes(error.code))
        return undefined;
      throw error;
    }),
  );
  return rosters.flatMap((roster) => roster?.entries ?? []);
}

/** The patients who depend on somebody without an assignment or a team: as cover, through a share, or as their guardian. */
import { toHex } from '#crypto';
import { readGrant, standing, type Ground } from '#consensus/ledger';
import { followState } from '#client/sdk';
import { lookUpPeople, parseHexId, type DirectoryPerson } from '../directory.ts';
import { newestIds } from '../people/lists.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

const LISTS = ['covered-by', 'grants-to', 'wards-of'] as const;
const GROUNDS: readonly Ground[] = ['cover', 'treating', 'guardian'];
const CHECKED_MAX = 100;

/** `older` counts the earlier covers, shares and wards that were not checked. */
export async function listOtherDependants(
  context: WorkerContext,
  input: { id: string },
): Promise<{ patients: DirectoryPerson[]; older: number }> {
  const { client, options } = callerOf(context);
  const id = parseHexId(input.id);
  const { patients, older } = await followState(
    client,
    (get, { timeMs, height }) => {
      const now = { timeMs: Math.max(timeMs, Date.now()), height };
      const lists = LISTS.map((list) => ({ list, ...newestIds(get, list, id, CHECKED_MAX) }));
      const named = lists.flatMap(({ list, ids }) =>
        list === 'grants-to' ? ids.flatMap((grant) => readGrant(get, grant)?.patient ?? []) : ids,
      );
      return {
        patients: [...new Map(named.map((one) => [toHex(one), one])).values()].filter((patient) =>
          standing(get, patient, id, now).grounds.some((ground) => GROUNDS.includes(ground)),
        ),
        older: lists.reduce((sum, list) => sum + list.older, 0),
      };
    },
    options,
  );
  const who = await lookUpPeople(client, patients, options);
  return { patients: patients.map((patient) => who(patient)), older };
}

/** Which of her teams' patients a clinician's worklist opens. Opening needs their keys, so it needs a reason. */
import { toHex } from '#crypto';
import { readNotices, stateKeys } from '#consensus/ledger';
import type { WorkerContext } from '../rpc/context.ts';

/**
 * Every admission and referral with the full record is watched. So is a home patient once alerts have been turned on or off
 * for her, which cannot be undone. Ids are hex.
 *
 * Open notices only decide who comes first, because an urgent value can lack one: it may predate the consent, a withdrawal
 * deletes all notices, and a full list drops some.
 */
export async function watchedTeamPatients({
  signedIn,
  signal,
}: WorkerContext): Promise<{ watched: string[]; unwatched: string[] }> {
  const { client } = signedIn();
  const teams = (await client.teams.mine({ signal })).filter(({ job }) => job !== 'receptionist');
  const lists = await Promise.all(teams.map(({ id }) => client.carePeriods.patients(id, { signal })));
  const periods = lists.flat();
  if (periods.length === 0) return { watched: [], unwatched: [] };
  const { get } = await client.read(
    periods.map(({ patient }) => stateKeys.notices(patient)),
    { signal },
  );
  const readable = periods.filter(({ scope }) => scope === 'full');
  const noticed = readable.filter(({ patient }) => readNotices(get, patient).open.length > 0);
  const admitted = readable
    .filter(({ untilMs }) => untilMs !== null)
    .toSorted((a, b) => b.consentedAtMs - a.consentedAtMs);
  const chosen = readable.filter(({ patient }) => get(stateKeys.notices(patient)) !== undefined);
  const watched = idsOf([...noticed, ...admitted, ...chosen]);
  return { watched, unwatched: idsOf(periods).filter((id) => !watched.includes(id)) };
}

const idsOf = (periods: readonly { patient: Uint8Array }[]): string[] => [
  ...new Set(periods.map(({ patient }) => toHex(patient))),
];

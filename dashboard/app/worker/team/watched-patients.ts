/** Which of her teams' patients a clinician's worklist opens. Opening needs their keys, so it needs a reason. */
import { toHex } from '#crypto';
import { readNotices, stateKeys } from '#consensus/ledger';
import type { WorkerContext } from '../rpc/context.ts';

/**
 * A patient who agreed to notices is opened only while one is open. Without notices, only the record itself shows an urgent
 * value: every admission and referral is opened, the newest first, and a practice's home patients are `unwatched`. Ids are hex.
 */
export async function watchedTeamPatients({
  signedIn,
  signal,
}: WorkerContext): Promise<{ watched: string[]; unwatched: string[] }> {
  const { client } = signedIn();
  const teams = await client.teams.mine({ signal });
  const lists = await Promise.all(teams.map(({ id }) => client.carePeriods.patients(id, { signal })));
  const periods = lists.flat().filter(({ scope }) => scope === 'full');
  if (periods.length === 0) return { watched: [], unwatched: [] };
  const { get } = await client.read(
    periods.map(({ patient }) => stateKeys.notices(patient)),
    { signal },
  );
  const noticed = periods.filter(({ patient }) => readNotices(get, patient).open.length > 0);
  const withoutNotices = periods.filter(({ patient }) => !readNotices(get, patient).isOn);
  const admitted = withoutNotices
    .filter(({ untilMs }) => untilMs !== null)
    .toSorted((a, b) => b.consentedAtMs - a.consentedAtMs);
  const watched = idsOf([...noticed, ...admitted]);
  return { watched, unwatched: idsOf(withoutNotices).filter((id) => !watched.includes(id)) };
}

const idsOf = (periods: readonly { patient: Uint8Array }[]): string[] => [
  ...new Set(periods.map(({ patient }) => toHex(patient))),
];

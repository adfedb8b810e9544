/** Which of her teams' patients a clinician's worklist opens. Opening needs their keys, so it needs a reason. */
import { toHex } from '#crypto';
import { listCountKey, readCount, readNotices, stateKeys } from '#consensus/ledger';
import type { PhrClient } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import { mapPerClient } from '../cache/per-client.ts';

/** The worklist is refreshed after every block, but a practice's patients are checked for new devices only this often. */
const DEVICE_CHECK_INTERVAL_MS = 5 * 60_000;

const deviceChecks = mapPerClient<{ hasDevice: boolean; atMs: number }>();

/**
 * Every admission and referral with the full record is watched. So is a home patient once alerts have been turned on or off
 * for her, or a device has been connected, neither of which can be undone. Ids are hex.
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
  const undecided = readable.filter(
    ({ patient, untilMs }) => untilMs === null && get(stateKeys.notices(patient)) === undefined,
  );
  const monitored = await withDevices(client, undecided, signal);
  const watched = idsOf([...noticed, ...admitted, ...monitored, ...chosen]);
  return { watched, unwatched: idsOf(periods).filter((id) => !watched.includes(id)) };
}

/** Puts a patient on this user's worklist at once, after she has connected a device. */
export const noteNewDevice = (client: PhrClient, patient: Uint8Array): void =>
  void deviceChecks(client).delete(toHex(patient));

async function withDevices<T extends { patient: Uint8Array }>(
  client: PhrClient,
  periods: readonly T[],
  signal: AbortSignal,
): Promise<T[]> {
  const [checks, atMs] = [deviceChecks(client), Date.now()];
  const due = periods.filter(({ patient }) => {
    const last = checks.get(toHex(patient));
    return last === undefined || (!last.hasDevice && atMs - last.atMs > DEVICE_CHECK_INTERVAL_MS);
  });
  if (due.length > 0) {
    const { get } = await client.read(
      due.map(({ patient }) => listCountKey('devices-of', patient)),
      { signal },
    );
    for (const { patient } of due)
      checks.set(toHex(patient), { hasDevice: readCount(get, 'devices-of', patient) > 0, atMs });
  }
  return periods.filter(({ patient }) => checks.get(toHex(patient))?.hasDevice);
}

const idsOf = (periods: readonly { patient: Uint8Array }[]): string[] => [
  ...new Set(periods.map(({ patient }) => toHex(patient))),
];

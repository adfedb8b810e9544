import { equalBytes, fromHex, toHex } from '#crypto';
import { KEYRING_PLACES, readKeyring, readKitSerial, standing, type GuardianshipAt } from '#consensus/ledger';
import { followState } from '#client/sdk';
import { parseHexId } from '../directory.ts';
import { guardianshipRows, type GuardianshipRow } from '../guardianships.ts';
import { departure, transaction, type WorkerContext } from '../rpc/context.ts';
import { ownChartAccess, type ChartAccess } from '../record/chart-access.ts';

/** One of the user's guardians. */
export interface GuardianRow extends GuardianshipRow {
  guardianName: string;
  /**
   * The guardian's keys: `none` were given, `newest` open new records, and `older` open only earlier ones.
   */
  keys: 'none' | 'newest' | 'older';
}

/** One of the user's wards. */
export interface DependantRow extends GuardianshipRow {
  patientName: string;
  /** Whether the guardian has the ward's keys, which are needed to open any record. */
  hasKeys: boolean;
}

export interface GuardiansView {
  guardians: GuardianRow[];
  wards: DependantRow[];
}

/**
 * The names of the patient's guardians, keyed by hex id. Their applications are encrypted for the
 * administrators, who passed the names on to the patient.
 */
export async function guardianNames({ client, patient, options }: ChartAccess): Promise<Map<string, string>> {
  const names = new Map<string, string>();
  for (const one of await client.guardians.of(patient, options))
    names.set(toHex(one.guardian), await client.guardians.otherName(one, options));
  return names;
}

export async function listGuardians(context: WorkerContext): Promise<GuardiansView> {
  const chart = ownChartAccess(context);
  const { client, patient, options } = chart;
  const [mine, wards, head] = await Promise.all([
    client.guardians.of(patient, options),
    client.guardians.wards(patient, options),
    client.head(options),
  ]);
  const distinct = [...new Map(wards.map((id) => [toHex(id), id])).values()];
  const theirs = await Promise.all(
    distinct.map(async (ward) => ({ ward, all: await client.guardians.of(ward, options) })),
  );
  const nameIn = async (all: readonly GuardianshipAt[], guardian: string): Promise<string> => {
    const found = all.find((one) => toHex(one.guardian) === guardian);
    return found === undefined ? '' : await client.guardians.otherName(found, options);
  };
  return {
    guardians: await Promise.all(
      guardianshipRows(patient, mine, head.time).map(async (row) => ({
        ...row,
        guardianName: await nameIn(mine, row.guardian),
        keys: await keysOf(chart, row),
      })),
    ),
    wards: await Promise.all(
      theirs.flatMap(({ ward, all }) =>
        guardianshipRows(
          ward,
          all.filter(({ guardian }) => equalBytes(guardian, patient)),
          head.time,
        ).map(async (row) => ({
          ...row,
          patientName: await nameIn(all, row.guardian),
          hasKeys: (await keysOf(chart, row)) !== 'none',
        })),
      ),
    ),
  };
}

const isRunning = ({ state }: GuardianshipRow): boolean => state !== 'ended' && state !== 'over';

/**
 * Which of a patient's keys a guardian holds. Each new generation increments the serial and excludes anybody
 * who is no longer in charge.
 */
async function keysOf({ client, options }: ChartAccess, row: GuardianshipRow): Promise<GuardianRow['keys']> {
  const [patient, holder] = [fromHex(row.patient), fromHex(row.guardian)];
  return await followState(
    client,
    (get, block) => {
      const serials = KEYRING_PLACES.flatMap((place) => {
        const entry = readKeyring(get, patient, holder, place);
        return entry === undefined ? [] : [entry.kitSerial ?? 0];
      });
      const isNewest = Math.max(...serials) >= readKitSerial(get, patient);
      // Keys from an earlier guardianship do not count for this one.
      const isGiven = !isRunning(row) || standing(get, patient, holder, block).hasKeys;
      return serials.length === 0 || !isGiven ? 'none' : isNewest ? 'newest' : 'older';
    },
    options,
  );
}

/** Ends the user's own guardianship. */
export const resignAsGuardian = departure(({ client, options }, { patient }: { patient: string }) =>
  client.guardians.end(parseHexId(patient), client.keys.id, options),
);

/** Starts a new key generation, which former guardians cannot open. It adds no readers. */
export const renewKeys = transaction(({ client, options }) =>
  client.care.startGeneration(client.keys.id, undefined, options),
);

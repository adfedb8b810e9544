/**
 * A row of the combined patient list, which covers the user's care relationships, shares and emergency
 * requests.
 */
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import type { RunningEmergency } from '../../worker/doctor/emergency.ts';
import type { PatientRow } from '../../worker/doctor/patients.ts';
import type { SharedGrant } from '../../worker/doctor/shared-with-me.ts';

export interface ListedPatient extends PatientRow {
  /** The current shares and then the ended ones that are loaded, each newest first. */
  shares: SharedGrant[];
  emergency?: RunningEmergency;
}

/** A team's hex id, or one of the named filters. */
export type PatientFilter = 'all' | 'own' | 'shared' | 'former' | (string & {});

const { compare } = new Intl.Collator();

/** One row for each patient, in name order with the unnamed last. */
export function mergePatients(
  inCare: readonly PatientRow[],
  shares: readonly SharedGrant[],
  emergencies: readonly RunningEmergency[],
): ListedPatient[] {
  const rows = new Map(inCare.map((row): [string, ListedPatient] => [row.id, { ...row, shares: [] }]));
  const rowFor = ({ patient: id, person }: SharedGrant | RunningEmergency): ListedPatient => {
    const row = rows.get(id) ?? {
      id,
      person,
      state: null,
      isCovering: false,
      isSealedOut: false,
      teams: [],
      shares: [],
    };
    if (row.person.name === '') row.person = person;
    rows.set(id, row);
    return row;
  };
  for (const share of shares) rowFor(share).shares.push(share);
  for (const emergency of emergencies) rowFor(emergency).emergency = emergency;
  return [...rows.values()].toSorted(
    ({ person: a }, { person: b }) =>
      Number(a.name === '') - Number(b.name === '') || compare(a.name, b.name),
  );
}

export const hasChart = ({ state, teams }: PatientRow): boolean => state === 'in-charge' || teams.length > 0;

const runningShare = ({ shares }: ListedPatient): SharedGrant | undefined =>
  shares.find(({ state }) => state === 'running');

const isOwn = ({ state }: ListedPatient): boolean => state !== null && state !== 'ended';

export const isCurrent = (row: ListedPatient): boolean =>
  isOwn(row) || row.teams.length > 0 || runningShare(row) !== undefined || row.emergency !== undefined;

export function isInFilter(row: ListedPatient, filter: PatientFilter): boolean {
  if (filter === 'all') return isCurrent(row);
  if (filter === 'own') return isOwn(row);
  if (filter === 'shared') return row.shares.length > 0;
  if (filter === 'former') return !isCurrent(row);
  return row.teams.some(({ team }) => team === filter);
}

/** The patient's date of birth and number, where known. */
export const identityText = ({ born, number, former }: PatientRow['person']): string =>
  listText(
    [
      born && formatPhrase({ date: born }),
      number,
      former && t('doctor.patients.formerly', { names: former }),
    ].flatMap((one) => one || []),
  );

/** The path of the fullest view of the record that the user can open; undefined if there is none. */
export function recordPath(row: ListedPatient): string | undefined {
  if (hasChart(row)) return `/doctor/patients/${row.id}`;
  const share = runningShare(row);
  if (share !== undefined) return `/doctor/shared/${share.id}`;
  return row.emergency && '/doctor/emergency';
}

/**
 * The team that cares for all of these patients, if most of them are inpatients. Its ward list is then the
 * default view.
 */
export function onlyWard(rows: readonly ListedPatient[]): string | undefined {
  const current = rows.filter(isCurrent);
  const team = current[0]?.teams[0]?.team;
  const periods = current.flatMap(({ teams }) => teams.filter((one) => one.team === team));
  const stays = periods.filter(({ untilMs }) => untilMs !== null);
  return periods.length === current.length && 2 * stays.length > current.length ? team : undefined;
}

/** A team's patients by its sealed roster. Reading it opens no record, so receptionists can. */
import { ClientError, type PatientDetails } from '#client/sdk';
import { careIndex } from '../care/care-index.ts';
import { loadRosterNames } from '../care/patient-names.ts';
import { parseHexId } from '../directory.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { isEndingSoon } from './care.ts';

export interface RosterRow {
  id: string;
  /** Null if the entry is missing. */
  details: PatientDetails | null;
  untilMs: number | null;
  isEnding: boolean;
}

const { compare } = new Intl.Collator();

const byFamilyName = ({ details: a }: RosterRow, { details: b }: RosterRow): number =>
  a && b ? compare(a.family, b.family) || compare(a.given, b.given) : Number(a === null) - Number(b === null);

/** The patients of one team, or of all her teams, by family name. Those without a name follow, newest first. */
export async function getRoster(context: WorkerContext, { team }: { team?: string }): Promise<RosterRow[]> {
  const index = await careIndex(context);
  if (team !== undefined && !index.teams.some(({ id }) => id === team))
    throw new ClientError('no-access', { what: 'not in the team' });
  const listed = index.patients.flatMap((patient) =>
    patient.facts.periods.flatMap((period) =>
      period.team === (team ?? period.team) ? { patient, period } : [],
    ),
  );
  await loadRosterNames(context, index, [...new Set(listed.map(({ patient }) => patient))]);
  return listed
    .toSorted((a, b) => b.period.sinceMs - a.period.sinceMs)
    .map(({ patient: { id, rosters }, period }) => ({
      id,
      details: rosters?.[period.team]?.details ?? null,
      untilMs: period.untilMs,
      isEnding: isEndingSoon(period),
    }))
    .toSorted(byFamilyName);
}

export function fillRoster(context: WorkerContext, input: { team: string }) {
  const { client, options } = callerOf(context);
  return client.roster.fill(parseHexId(input.team), options);
}

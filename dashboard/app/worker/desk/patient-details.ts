import { toHex } from '#crypto';
import { loadRosterNames, personOf, tolerateFailure, UNNAMED_PATIENT, type PatientName } from '#client/sdk';
import { careIndex } from '../care-index.ts';
import { parseHexId } from '../directory.ts';
import { searchedPatient } from '../doctor/known-patients.ts';
import { patientRow, type PatientRow } from '../doctor/patients.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

interface DeskDetails extends Pick<PatientRow, 'person' | 'teams'> {
  closure: { reason: 'death' | 'duplicate'; survivor: string | null } | null;
}

/**
 * The patient details available to the desk without opening the record: the roster entry, or the name that
 * was searched for.
 */
export async function getPatientDetails(
  context: WorkerContext,
  { patient }: { patient: string },
): Promise<DeskDetails> {
  const { client, options } = callerOf(context);
  const id = parseHexId(patient);
  const [index, { closure, periods }] = await Promise.all([
    careIndex(context),
    client.carePeriods.of(id, options),
  ]);
  const entry = index.find(patient);
  if (entry) await loadRosterNames(index, [entry], options);
  const { person, teams } = entry ? patientRow(entry) : { person: UNNAMED_PATIENT, teams: [] };
  const survivor = closure?.survivor ? toHex(closure.survivor) : null;
  // A merged duplicate is on no list, but the rosters of its teams still name it.
  const inRoster = async (): Promise<PatientName | undefined> => {
    const team = periods.find((period) => index.teamIds.includes(toHex(period.team)))?.team;
    const [details] =
      (team && (await client.roster.details(team, [id], options).catch(tolerateFailure(options)))) ?? [];
    return typeof details === 'object' ? personOf({ rosters: { own: { link: '', details } } }) : undefined;
  };
  return {
    person: person.name === '' ? ((await inRoster()) ?? searchedPatient(client, patient) ?? person) : person,
    teams,
    closure: closure && { reason: closure.reason, survivor },
  };
}

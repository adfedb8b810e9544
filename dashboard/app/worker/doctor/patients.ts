/** Everybody in a clinician's or receptionist's care, from the care index. The pages add shares and emergencies. */
import {
  byPersonName,
  ClientError,
  lastSeenIdentities,
  loadNames,
  loadRosterNames,
  personOf,
  savedCareIndex,
  type CareIndex,
  type CarePatient,
  type TeamPeriod,
} from '#client/sdk';
import { careIndex } from '../care-index.ts';
import { requireInCharge, type ClinicianRights } from '../record/chart-access.ts';
import type { BannerView } from '../record/key-information.ts';
import { identityBanner, loadPatientIdentity, type PatientIdentityView } from '../record/patient-identity.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { isEndingSoon } from '../team/care.ts';
import { namesOfPatients } from './known-patients.ts';

/** The care that one of the user's teams gives a patient. */
export interface TeamCare extends Pick<TeamPeriod, 'team' | 'scope' | 'untilMs' | 'ground'> {
  isEnding: boolean;
}

export interface PatientRow {
  id: string;
  person: PatientIdentityView;
  /**
   * The doctor's own relationship to the patient, if any. `waiting` means that the patient has accepted but
   * the keys have not arrived yet.
   */
  state: 'in-charge' | 'waiting' | 'proposed' | 'ended' | null;
  isCovering: boolean;
  /** The patient's account was recovered, and a doctor has yet to give the keys to its new holder. */
  isSealedOut: boolean;
  teams: TeamCare[];
  /** The patient's name is still loading, so a search may miss this row. */
  isLoading?: true;
}

/**
 * The user's own, covered, former and team patients, in name order. No team patient is unlocked.
 * @param isHurried skips opening records for names, so that the first load does not delay an emergency
 */
export async function listPatients(
  context: WorkerContext,
  { isHurried = false } = {},
): Promise<PatientRow[]> {
  const saved = await savedCareIndex(context.signedIn().client);
  const showPart = (): void => {
    const rows = patientRows(saved).map((row) =>
      row.person.name === '' && (row.state === 'in-charge' || row.teams.length > 0)
        ? { ...row, isLoading: true }
        : row,
    );
    if (rows.length > 0) context.part(rows);
  };
  showPart();
  const index = await careIndex(context);
  const patients = index.patients.filter(isListed);
  await (isHurried ? loadRosterNames : loadNames)(index, patients, { signal: context.signal }, showPart);
  // A former patient's record is closed, but a share or a request may still supply the name.
  const former = patients.filter(
    ({ facts, named }) => facts.own?.status === 'ended' && facts.periods.length === 0 && !named,
  );
  if (former.length > 0) {
    const ids = former.map(({ id }) => id);
    const names = await namesOfPatients(context, ids);
    for (const patient of former) {
      const person = names.get(patient.id);
      if (person) patient.named = { version: '', person };
    }
  }
  return patientRows(index);
}

const isListed = ({ facts }: CarePatient): boolean => facts.own !== undefined || facts.periods.length > 0;

const patientRows = ({ patients }: CareIndex): PatientRow[] =>
  patients
    .filter(isListed)
    .map(patientRow)
    .toSorted((a, b) => byPersonName(a.person, b.person));

export function patientRow(patient: CarePatient): PatientRow {
  const { own, periods } = patient.facts;
  const active = own?.hasKeys ? 'in-charge' : 'waiting';
  const inactive = own?.status === 'ended' ? 'ended' : 'proposed';
  return {
    id: patient.id,
    person: personOf(patient),
    state: own === undefined ? null : own.status === 'active' ? active : inactive,
    isCovering: own?.isCovering === true,
    isSealedOut: own?.isSealedOut === true,
    teams: periods.map(({ team, scope, untilMs, ground }) => ({
      team,
      scope,
      untilMs,
      ...(ground && { ground }),
      isEnding: isEndingSoon({ untilMs }),
    })),
  };
}

/**
 * The patient's identity, shown while the record is loading. It comes from the clinician's list or the
 * identity record. With `rightsFirst`, a part without the identity comes first.
 */
export async function getPatientBanner(
  context: WorkerContext,
  input: { patient: string; rightsFirst?: boolean },
): Promise<BannerView & ClinicianRights> {
  const chart = await requireInCharge(context, input.patient);
  const { grounds, acts, isSummary } = chart;
  if (input.rightsFirst)
    context.part({ ...identityBanner({ name: '', born: '' }), grounds, acts, isSummary });
  const indexed = (await savedCareIndex(chart.client)).find(input.patient);
  // The list stops refreshing this name once the patient is in a roster.
  const listed = indexed?.facts.periods.some(({ roster }) => roster) ? undefined : indexed?.named?.person;
  // In an outage, the team's roster names a patient whose record does not open.
  const fromRoster = (error: unknown): PatientIdentityView => {
    if (indexed === undefined || !(error instanceof ClientError) || error.reason !== 'no-quorum') throw error;
    return personOf(indexed);
  };
  const person = listed?.name ? listed : await loadPatientIdentity(chart).catch(fromRoster);
  lastSeenIdentities(chart.client).set(input.patient, person);
  return { ...identityBanner(person), grounds, acts, isSummary };
}

/**
 * Gives the keys of the whole record to the holder of the patient's recovered account. It is never called
 * automatically.
 */
export async function giveKeys(
  context: WorkerContext,
  input: { patient: string },
): Promise<{ height: number }> {
  const { client, patient, options } = await requireInCharge(context, input.patient);
  const { height } = await client.care.giveKeys(patient, patient, options);
  return { height };
}

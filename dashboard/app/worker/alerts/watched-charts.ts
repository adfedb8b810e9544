/** The patients on a clinician's worklist: her own, her teams', those she covers for, and those of her running shares. */
import { toHex } from '#crypto';
import { readRunningGrants, stateKeys } from '#consensus/ledger';
import { receivedShares } from '#client/sdk';
import { doctorAssignments } from '../record/chart-access.ts';
import { UNNAMED_PATIENT } from '../record/patient-identity.ts';
import type { WorkerContext } from '../rpc/context.ts';
import type { WatchedChart } from './scan-chart.ts';
import { watchedTeamPatients } from '../team/watched-patients.ts';

/** A share of neither has no values to watch, and searching it would only fill the patient's audit log. */
const WATCHED_CATEGORIES: ReadonlySet<string> = new Set(['vital-signs', 'laboratory']);

/** `isReadable`: the doctor has the keys, or a share that can hold values. */
type Candidate = WatchedChart & { isReadable: boolean };

export async function watchedCharts(
  context: WorkerContext,
): Promise<{ watched: Candidate[]; unwatched: number }> {
  const [assignments, shared, team] = await Promise.all([
    doctorAssignments(context),
    sharedCharts(context),
    watchedTeamPatients(context),
  ]);
  const own = assignments
    .filter(({ status }) => status === 'active')
    .map(({ patient, hasKeys, isCovering = false }) => ({
      patient: toHex(patient),
      grant: null,
      person: UNNAMED_PATIENT,
      isCovering,
      isReadable: hasKeys,
    }));
  const withKeys = new Set(own.filter(({ isReadable }) => isReadable).map(({ patient }) => patient));
  const cared = team.watched
    .filter((patient) => !withKeys.has(patient))
    .map((patient) => ({ patient, grant: null, person: UNNAMED_PATIENT, isCarer: true, isReadable: true }));
  for (const { patient } of cared) withKeys.add(patient);
  const inCare = new Set([...team.unwatched, ...own.map(({ patient }) => patient)]);
  return {
    watched: [...own, ...cared, ...shared.filter(({ patient }) => !withKeys.has(patient))],
    unwatched: [...inCare].filter((patient) => !withKeys.has(patient)).length,
  };
}

async function sharedCharts({ signedIn, signal }: WorkerContext): Promise<Candidate[]> {
  const { client } = signedIn();
  const shares = (await receivedShares(client, { signal })).filter(({ state }) => state === 'running');
  if (shares.length === 0) return [];
  const patients = shares.map(({ grant }) => grant.patient);
  const { get } = await client.read(patients.map(stateKeys.runningGrants), { signal });
  const running = new Set(
    patients
      .flatMap((patient) => readRunningGrants(get, patient, Date.now()))
      .map(({ grant }) => toHex(grant)),
  );
  return shares
    .filter(({ grant }) => running.has(toHex(grant.id)))
    .map(({ grant, letter, terms }) => ({
      patient: toHex(grant.patient),
      grant: toHex(grant.id),
      person: { name: letter.patient, born: letter.born },
      isReadable:
        terms?.compartments.some(({ compartment }) => WATCHED_CATEGORIES.has(compartment.name.category)) ??
        true,
    }));
}

import { fromHex } from '#crypto';
import { careIndex, savedCareIndex, type CareIndex } from '../care/care-index.ts';
import { byPersonName, loadNames, personOf } from '../care/patient-names.ts';
import { institutionDisplayName } from '../directory.ts';
import { requireInCharge, type ClinicianRights } from '../record/chart-access.ts';
import type { BannerView } from '../record/key-information.ts';
import { identityBanner, loadPatientIdentity, type PatientIdentityView } from '../record/patient-identity.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { namesOfPatients } from './known-patients.ts';

export interface PatientRow {
  id: string;
  person: PatientIdentityView;
  home: string;
  /** `waiting`: the patient has accepted, and her keys are still on the way. */
  state: 'in-charge' | 'waiting' | 'proposed' | 'ended';
  isCovering: boolean;
  sinceHeight: number;
  /** The patient's account was recovered, and waits for a doctor to give the keys to whoever holds it now. */
  isSealedOut: boolean;
  /** Her name is still being read, so a search may miss her. */
  isLoading?: true;
}

/** All patients of the doctor in name order, followed by her former ones. */
export async function listPatients(context: WorkerContext): Promise<PatientRow[]> {
  const saved = await savedCareIndex(context.signedIn().client);
  const showPart = (): void => {
    const rows = patientRows(context, saved).map((row) =>
      row.state === 'in-charge' && row.person.name === '' ? { ...row, isLoading: true } : row,
    );
    if (rows.length > 0) context.part(rows);
  };
  showPart();
  const index = await careIndex(context);
  const patients = index.patients.filter(({ facts }) => facts.own !== undefined);
  await loadNames(context, index, patients, showPart);
  // A former patient's record is closed, but a share or a request may still name her.
  const former = patients.filter(
    (one) => one.facts.own?.status === 'ended' && !one.facts.isErased && !one.named,
  );
  if (former.length > 0) {
    const ids = former.map(({ id }) => id);
    const names = await namesOfPatients(context, ids);
    for (const patient of former) {
      const person = names.get(patient.id);
      if (person) patient.named = { version: '', person };
    }
  }
  return patientRows(context, index);
}

function patientRows(context: WorkerContext, { patients }: CareIndex): PatientRow[] {
  const { client } = context.signedIn();
  const rows = patients.flatMap((patient): PatientRow[] => {
    if (patient.facts.own === undefined) return [];
    const { status, hasKeys, home, sinceHeight, isCovering = false, isSealedOut = false } = patient.facts.own;
    const active = hasKeys ? 'in-charge' : 'waiting';
    const state = status === 'active' ? active : status === 'ended' ? status : 'proposed';
    const [person, homeName] = [personOf(patient), institutionDisplayName(client, fromHex(home))];
    return [{ id: patient.id, person, home: homeName, state, isCovering, sinceHeight, isSealedOut }];
  });
  const isFormer = ({ state }: PatientRow): number => Number(state === 'ended');
  return rows.toSorted((a, b) => isFormer(a) - isFormer(b) || byPersonName(a.person, b.person));
}

/** Whose record it is, while that is being read: by the clinician's own list, or by the one record that says it. */
export async function getPatientBanner(
  context: WorkerContext,
  input: { patient: string },
): Promise<BannerView & ClinicianRights> {
  const chart = await requireInCharge(context, input.patient);
  const listed = (await savedCareIndex(chart.client)).find(input.patient)?.named?.person;
  const person = listed?.name ? listed : await loadPatientIdentity(chart);
  const { grounds, acts, isSummary } = chart;
  return { ...identityBanner(person), grounds, acts, isSummary };
}

/** Gives the keys of the whole record to whoever holds the patient's recovered account. Only a button calls this. */
export async function giveKeys(
  context: WorkerContext,
  input: { patient: string },
): Promise<{ height: number }> {
  const { client, patient, options } = await requireInCharge(context, input.patient);
  const { height } = await client.care.giveKeys(patient, patient, options);
  return { height };
}

import { toHex } from '#crypto';
import { lookUpPeople } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import {
  groupGrantsIntoShares,
  loadRecordedTerms,
  revokeShare,
  type GivenShare,
} from '../sharing/given-shares.ts';
import { grantAndRecordShare, type ShareInput } from '../sharing/grant-share.ts';
import { doctorAssignments, patientChartAccess, requireInCharge } from '../record/chart-access.ts';
import { tryLoadPatientIdentity, UNNAMED_PATIENT } from '../record/patient-identity.ts';

/** A grant that this doctor gave for one of her patients. */
export interface Delegation extends GivenShare {
  patient: string;
  patientName: string;
}

export async function listDelegations(context: WorkerContext): Promise<Delegation[]> {
  const { client } = context.signedIn();
  const own = toHex(client.keys.id);
  const assignments = (await doctorAssignments(context)).filter(({ status }) => status === 'active');
  const perPatient = await Promise.all(
    assignments.map(async ({ patient, hasKeys }): Promise<Delegation[]> => {
      const chart = patientChartAccess(context, toHex(patient));
      const grants = (await client.sharing.grantsOf(patient, chart.options)).filter(
        ({ issuer }) => toHex(issuer) === own,
      );
      if (grants.length === 0) return [];
      const delegates = grants.map(({ delegate }) => delegate);
      const [running, person, terms, who] = await Promise.all([
        client.sharing.running(patient, chart.options),
        hasKeys ? tryLoadPatientIdentity(chart) : UNNAMED_PATIENT,
        hasKeys ? loadRecordedTerms(chart) : new Map<string, never>(),
        lookUpPeople(client, delegates, chart.options),
      ]);
      return groupGrantsIntoShares(grants, terms, who, running).map((share) => ({
        ...share,
        patient: toHex(patient),
        patientName: person.name,
      }));
    }),
  );
  return perPatient.flat().toSorted((a, b) => b.createdMs - a.createdMs);
}

export interface DelegateInput extends ShareInput {
  patient: string;
}

/** Signs a grant for a patient of the doctor, and puts a copy of its terms into the patient's record. */
export async function createDelegation(
  context: WorkerContext,
  input: DelegateInput,
): Promise<{ grant: string; height: number; isOnRecord: boolean }> {
  return grantAndRecordShare(await requireInCharge(context, input.patient), input);
}

export async function revokeDelegation(
  context: WorkerContext,
  input: { patient: string; grant: string },
): Promise<{ height: number }> {
  return revokeShare(patientChartAccess(context, input.patient), input.grant);
}

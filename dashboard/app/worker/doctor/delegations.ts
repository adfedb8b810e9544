import { toHex } from '#crypto';
import { namesOf } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { revokeShare, sharesIn, termsOnRecord } from '../sharing/given-shares.ts';
import type { GivenShare } from '../sharing/given-shares.ts';
import { grantOnRecord } from '../sharing/grant-share.ts';
import type { ShareInput } from '../sharing/grant-share.ts';
import { assignmentsOf, requireInCharge, wardOf } from '../record/doctor-access.ts';
import { personOrNothing, UNNAMED } from '../record/patient-identity.ts';

/** A grant that this doctor gave for one of her patients. */
export interface Delegation extends GivenShare {
  patient: string;
  patientName: string;
}

export async function delegations(context: WorkerContext): Promise<Delegation[]> {
  const { client } = context.signedIn();
  const own = toHex(client.keys.id);
  const assignments = (await assignmentsOf(context)).filter(({ status }) => status === 'active');
  const perPatient = await Promise.all(
    assignments.map(async ({ patient, hasKeys }): Promise<Delegation[]> => {
      const self = wardOf(context, toHex(patient));
      const grants = (await client.sharing.grantsOf(patient, self.options)).filter(
        ({ issuer }) => toHex(issuer) === own,
      );
      if (grants.length === 0) return [];
      const [running, person, terms, names] = await Promise.all([
        client.sharing.running(patient, self.options),
        hasKeys ? personOrNothing(self) : UNNAMED,
        hasKeys ? termsOnRecord(self) : new Map<string, never>(),
        namesOf(
          client,
          grants.map(({ delegate }) => toHex(delegate)),
          self.options,
        ),
      ]);
      return sharesIn(grants, terms, names, running).map((share) => ({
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
export async function delegate(
  context: WorkerContext,
  input: DelegateInput,
): Promise<{ grant: string; height: number; isOnRecord: boolean }> {
  return grantOnRecord(await requireInCharge(context, input.patient), input);
}

export async function revoke(
  context: WorkerContext,
  input: { patient: string; grant: string },
): Promise<{ height: number }> {
  return revokeShare(wardOf(context, input.patient), input.grant);
}

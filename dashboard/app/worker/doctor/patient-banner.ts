import type { WorkerContext } from '../rpc/context.ts';
import type { BannerView } from '../record/key-information.ts';
import { identityBanner, loadPatientIdentity } from '../record/patient-identity.ts';
import { cachedPatientIdentity } from './work-list.ts';
import { requireInCharge } from '../record/doctor-access.ts';

/** Whose record it is, while that is being read: by the doctor's own list, or by the one record that says it. */
export async function getPatientBanner(
  context: WorkerContext,
  input: { patient: string },
): Promise<BannerView> {
  const self = await requireInCharge(context, input.patient);
  return identityBanner((await cachedPatientIdentity(self)) ?? (await loadPatientIdentity(self)));
}

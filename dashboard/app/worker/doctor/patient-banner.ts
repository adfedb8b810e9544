import type { WorkerContext } from '../rpc/context.ts';
import type { BannerView } from '../record/key-information.ts';
import { bannerFor, personFor } from '../record/patient-identity.ts';
import { listedPerson } from './work-list.ts';
import { requireInCharge } from '../record/doctor-access.ts';

/** Whose record it is, while that is being read: by the doctor's own list, or by the one record that says it. */
export async function whose(context: WorkerContext, input: { patient: string }): Promise<BannerView> {
  const self = await requireInCharge(context, input.patient);
  return bannerFor((await listedPerson(self)) ?? (await personFor(self)));
}

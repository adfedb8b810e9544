import type { WorkerContext } from '../context.ts';
import type { BannerView } from '../record/holding.ts';
import { bannerFor, personFor } from '../record/person.ts';
import { listedPerson } from './work-list.ts';
import { requireInCharge } from './ward.ts';

/** Whose record it is, while that is being read: by the doctor's own list, or by the one record that says it. */
export async function whose(context: WorkerContext, input: { patient: string }): Promise<BannerView> {
  const self = await requireInCharge(context, input.patient);
  return bannerFor((await listedPerson(self)) ?? (await personFor(self)));
}

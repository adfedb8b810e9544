/** A team's patients with names and allergies. Every patient is told who got her keys, so only one page is unlocked. */
import { rosterPerson } from '../care/patient-names.ts';
import { UNNAMED_PATIENT } from '../record/patient-identity.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { getRoster } from './roster.ts';
import { withWardBanners } from './ward-banners.ts';

const PATIENTS_PER_PAGE = 30;

/** Pages count from 1. Care that ends soon comes first, and the rest is in name order. */
export async function getWardList(context: WorkerContext, input: { team: string; page: number }) {
  const patients = (await getRoster(context, input)).toSorted(
    (a, b) => Number(b.isEnding) - Number(a.isEnding),
  );
  const pages = Math.max(1, Math.ceil(patients.length / PATIENTS_PER_PAGE));
  const page = Math.min(input.page, pages);
  const shown = patients
    .slice((page - 1) * PATIENTS_PER_PAGE, page * PATIENTS_PER_PAGE)
    .map(({ id, untilMs, isEnding, details }) => ({
      id,
      untilMs,
      isEnding,
      person: details ? rosterPerson(details) : UNNAMED_PATIENT,
    }));
  const frame = { page, pages, ending: patients.filter(({ isEnding }) => isEnding).length };
  const rows = await withWardBanners(context, shown, (some) => context.part({ ...frame, rows: some }));
  return { ...frame, rows };
}

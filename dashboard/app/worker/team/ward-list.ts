/** A team's patients with names and allergies. Every patient is told who got her keys, so only one page is unlocked. */
import { toHex } from '#crypto';
import { parseHexId } from '../directory.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { isEndingSoon } from './care.ts';
import { withWardBanners } from './ward-banners.ts';

const PATIENTS_PER_PAGE = 30;

/** Pages count from 1. Care that ends soon comes first, then the newest. */
export async function getWardList(context: WorkerContext, input: { team: string; page: number }) {
  const { client, options } = callerOf(context);
  const periods = (await client.carePeriods.patients(parseHexId(input.team), options)).toSorted(
    (a, b) => Number(isEndingSoon(b)) - Number(isEndingSoon(a)) || b.consentedAtMs - a.consentedAtMs,
  );
  const pages = Math.max(1, Math.ceil(periods.length / PATIENTS_PER_PAGE));
  const page = Math.min(input.page, pages);
  const shown = periods.slice((page - 1) * PATIENTS_PER_PAGE, page * PATIENTS_PER_PAGE).map((period) => ({
    id: toHex(period.patient),
    untilMs: period.untilMs,
    isEnding: isEndingSoon(period),
  }));
  const rows = await withWardBanners(context, shown);
  return { rows, page, pages, ending: periods.filter(isEndingSoon).length };
}

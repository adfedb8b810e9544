import { toHex } from '#crypto';
import { ClientError, isReplaced, type Hit, type PhrClient } from '#client/sdk';
import { CATEGORIES } from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import { loadCachedView, saveCachedView } from '../cache/view-cache.ts';
import { recentMonths } from '../record/find-and-open.ts';
import {
  identityBanner,
  loadPatientIdentity,
  tryLoadPatientIdentity,
  type PatientIdentityView,
} from '../record/patient-identity.ts';
import {
  buildRowsIncrementally,
  isRowCurrent,
  PATIENT_LIST_CACHE_KEY,
  patientRows,
  type PatientRow,
} from './patients.ts';
import type { BannerView } from '../record/key-information.ts';
import { requireInCharge, type ClinicianRights, type ChartAccess } from '../record/chart-access.ts';

const DAY_MS = 24 * 3_600_000;
/** What counts as new. */
const NEW_MS = 7 * DAY_MS;
const LISTED_MS = 62 * DAY_MS;

/** Cache key of the last list. Increase its number when the shape of a row changes. */
const WORK = 'work 5';

interface News {
  /** Records of the last seven days. */
  fresh: number;
  newestMs: number | null;
  /** Sharing categories of the new ones. */
  categories: string[];
  /** Until then what is new stays new. */
  untilMs: number | null;
  /** There may be more than was counted. */
  isIncomplete: boolean;
}

export type WorkListRow = PatientRow & News;

/** As the lists had her last. */
async function cachedPatientIdentity({
  client,
  patient,
}: ChartAccess): Promise<PatientIdentityView | undefined> {
  const lists = await Promise.all(
    [WORK, PATIENT_LIST_CACHE_KEY].map((name) => loadCachedView<PatientRow[]>(client, name)),
  );
  const rows = lists.flatMap((list) => list ?? []);
  return rows.find(({ id, person }) => id === toHex(patient) && person.name !== '')?.person;
}

/** What the list said last. */
export const cachedWorkList = (client: PhrClient): Promise<WorkListRow[] | undefined> =>
  loadCachedView(client, WORK);

/**
 * What is new of whom. It is made of searches: nothing but the name is opened for it, so that a look at the list is no look
 * into the records. `show` gets the list as it grows beyond `last`.
 */
export async function workList(
  context: WorkerContext,
  last: WorkListRow[] | undefined,
  show: (rows: WorkListRow[]) => void,
): Promise<WorkListRow[]> {
  const { client } = context.signedIn();
  const known = new Map(last?.map((row) => [row.id, row]));
  const rows = (await patientRows(context)).filter(({ state }) => state === 'in-charge');
  const made = await buildRowsIncrementally(
    context,
    rows,
    (chart, row) => workListRow(chart, row, known.get(row.id)),
    (some) => {
      // The last visit may have ended before its list was whole.
      if (some.length <= (last?.length ?? 0)) return;
      saveCachedView(client, WORK, byNews(some));
      show(byNews(some));
    },
  );
  const work = byNews(made);
  saveCachedView(client, WORK, work);
  return work;
}

/** Whose record it is, while that is being read: by the doctor's own list, or by the one record that says it. */
export async function getPatientBanner(
  context: WorkerContext,
  input: { patient: string },
): Promise<BannerView & ClinicianRights> {
  const chart = await requireInCharge(context, input.patient);
  const person = (await cachedPatientIdentity(chart)) ?? (await loadPatientIdentity(chart));
  const { grounds, acts, isSummary } = chart;
  return { ...identityBanner(person), grounds, acts, isSummary };
}

const byNews = (rows: readonly WorkListRow[]): WorkListRow[] =>
  rows.toSorted((a, b) => (b.newestMs ?? 0) - (a.newestMs ?? 0));

/** @param known as it was last time: it stands where nothing has changed */
async function workListRow(
  chart: ChartAccess,
  row: PatientRow,
  known: WorkListRow | undefined,
): Promise<WorkListRow> {
  if (isRowCurrent(row, known) && Date.now() < (known.untilMs ?? Number.POSITIVE_INFINITY))
    return { ...known, ...row, person: known.person };
  const news = await newsOf(chart);
  return { ...row, ...news, person: await tryLoadPatientIdentity(chart) };
}

async function newsOf({ client, patient, options }: ChartAccess): Promise<News> {
  const months = recentMonths(2, Date.now());
  const newMs = Date.now() - NEW_MS;
  const isNew = (hit: Hit): boolean => hit.timeMs >= newMs && !isReplaced(hit);
  // Of a long life the newest part is enough: nothing of these months was anchored before them.
  const init = { patient, categories: CATEGORIES, sinceMs: Date.now() - LISTED_MS } as const;
  let isIncomplete = false;
  const find = async (keywords: string): Promise<Hit[]> => {
    const { hits, complete } = await client.records.search({ ...init, keywords }, options);
    isIncomplete ||= !complete;
    return hits.filter(({ compartment }) => months.includes(compartment.period));
  };
  try {
    const all = await find('*');
    const fresh = all.filter(isNew);
    return {
      isIncomplete,
      fresh: fresh.length,
      newestMs: all.reduce<number | null>((max, { timeMs }) => Math.max(max ?? 0, timeMs), null),
      categories: [...new Set(fresh.map(({ compartment }) => compartment.category))],
      untilMs: fresh.reduce<number | null>(
        (least, { timeMs }) => Math.min(least ?? timeMs + NEW_MS, timeMs + NEW_MS),
        null,
      ),
    };
  } catch (error) {
    // `record-invalid`: the keys lie there, sealed to those that this doctor had before. One patient hides no other.
    const isClosed = error instanceof ClientError && ['no-access', 'record-invalid'].includes(error.code);
    if (!isClosed) throw error;
    return { fresh: 0, newestMs: null, categories: [], untilMs: null, isIncomplete: true };
  }
}

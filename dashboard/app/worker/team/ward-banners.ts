/** The names and allergies of many patients, read in steps that all of them share: keys and logs, then records. */
import { toHex } from '#crypto';
import { ALLERGY_KEYWORDS, buildPatientBanner } from '#client/clinical';
import {
  buildDisplayContext,
  ClientError,
  KEY_INFORMATION_QUERY,
  openKeyInformation,
  type Chart,
  type FoundRecords,
  type Hit,
  type KnownValue,
} from '#client/sdk';
import { chartOf, listChartAccess, type ChartAccess } from '../record/chart-access.ts';
import { findHits } from '../record/find-and-open.ts';
import { identityOnlyView, patientIdentity, type BannerView } from '../record/key-information.ts';
import type { WorkerContext } from '../rpc/context.ts';

/** The parts of a banner that `ALLERGY_KEYWORDS` cover. */
export type WardBanner = Pick<
  BannerView,
  'name' | 'identity' | 'allergies' | 'allergyNotes' | 'noAllergies' | 'omittedAllergies' | 'gap'
>;

const QUERY = { ...KEY_INFORMATION_QUERY, anyOf: ALLERGY_KEYWORDS };

/** Adds a banner to each row. One record that cannot be read says so, and holds up no other. */
export async function withWardBanners<Row extends { id: string }>(
  context: WorkerContext,
  rows: readonly Row[],
): Promise<(Row & { banner: WardBanner })[]> {
  const known = new Map<string, KnownValue>();
  const charts = rows.map((row) => ({ row, chart: listChartAccess(context, row.id, known) }));
  const first = charts[0]?.chart;
  if (first === undefined) return [];
  const tolerate = (error: unknown): undefined => {
    if (error instanceof ClientError && !context.signal.aborted) return undefined;
    throw error;
  };
  const patients = charts.map(({ chart }) => chart.patient);
  await first.client.records.prepareSearches(patients, { ...first.options, known });
  const results = await Promise.all(charts.map(({ chart }) => findHits(chart, QUERY).catch(tolerate)));
  await openTogether(
    first,
    results.flatMap((found) => found?.hits ?? []),
  ).catch(tolerate);
  return await Promise.all(
    charts.map(async ({ row, chart }, i) => {
      const found = results[i];
      const { name, identity, allergies, allergyNotes, noAllergies, omittedAllergies, gap } =
        (found && (await readBanner(chart, found).catch(tolerate))) ??
        (await identityOnlyView(chart, 'unread')).banner;
      return {
        ...row,
        banner: { name, identity, allergies, allergyNotes, noAllergies, omittedAllergies, gap },
      };
    }),
  );
}

/** Decrypts while the audit lines are being committed. No record enters the cache before its line is secured. */
async function openTogether(chart: ChartAccess, hits: readonly Hit[]): Promise<void> {
  const { client, options } = chart;
  const recordsOf = ({ patient }: Hit): Chart['records'] => chartOf({ client, patient }).records;
  const fresh = hits.filter((hit) => !recordsOf(hit).opened.has(toHex(hit.recordId)));
  const [{ records }] = await Promise.all([
    client.records.openAvailable(fresh, { ...options, reports: 'on-disclosure' }),
    client.records.reopened(hits, options),
  ]);
  for (const record of records) recordsOf(record.hit).remember([record]);
}

async function readBanner(chart: ChartAccess, found: FoundRecords): Promise<BannerView> {
  const { records, complete } = await openKeyInformation(chartOf(chart).records, found, chart.options);
  const banner = buildPatientBanner(buildDisplayContext(records, await patientIdentity(chart, records)));
  return { ...banner, gap: complete ? null : 'incomplete' };
}

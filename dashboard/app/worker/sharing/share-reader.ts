import { toHex } from '#crypto';
import {
  ClientError,
  lastSeenIdentities,
  mapPerTerm,
  MEASUREMENT_CATEGORIES,
  type CallOptions,
  type Chart,
  type Hit,
  type PhrClient,
  type ShareCoverage,
} from '#client/sdk';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { parseHexId } from '../directory.ts';
import type { ChartAccess } from '../record/chart-access.ts';
import type { BannerView } from '../record/key-information.ts';
import { identityBanner } from '../record/patient-identity.ts';

export type SharedChartAccess = ChartAccess & { share: ShareReader };

/** The shared charts of this sign-in, by grant. */
const charts = mapPerTerm<Chart>();

/**
 * @throws ClientError `not-found`; `no-access` once the share has ended, in which case its opened records are
 * discarded
 */
export async function sharedChartAccess(context: WorkerContext, grant: string): Promise<SharedChartAccess> {
  const { client, options } = callerOf(context);
  const access = await shareAccess({ client, options }, sharedChart(client, grant));
  const { letter, writable } = access.share.coverage;
  // The notices about unsaved work must name the patient while the node is unreachable.
  const [seen, patient] = [lastSeenIdentities(client), toHex(access.patient)];
  if (writable && !seen.get(patient)) seen.set(patient, { name: letter.patient, born: letter.born });
  return access;
}

/** The pages show a doctor's treatment shares of one patient as one chart. */
export const shareTarget = (grant: string): { grant: Uint8Array; withOtherShares: true } => ({
  grant: parseHexId(grant),
  withOtherShares: true,
});

export function sharedChart(client: PhrClient, grant: string): Chart {
  const chart = charts(client).get(grant) ?? client.chart(shareTarget(grant));
  charts(client).set(grant, chart);
  return chart;
}

/** Checks that the chart's share is still active. */
export async function shareAccess(
  { client, options }: Pick<ChartAccess, 'client' | 'options'>,
  chart: Chart,
): Promise<SharedChartAccess> {
  await chart.receivedShare(options);
  const coverage = await chart.records.share?.coverage(options);
  if (coverage === undefined) throw new ClientError('not-found', { what: 'grant' });
  return { client, patient: coverage.patient, options, share: new ShareReader(client, chart, coverage) };
}

/** A shared chart, with what the pages need to present it. */
export class ShareReader {
  readonly chart: Chart;
  readonly coverage: ShareCoverage;
  readonly #client: PhrClient;

  constructor(client: PhrClient, chart: Chart, coverage: ShareCoverage) {
    this.#client = client;
    this.chart = chart;
    this.coverage = coverage;
  }

  /** The current time, or the last shared month of measurements if that is earlier. */
  get newestMs(): number {
    const starts = this.coverage.compartments
      .filter(({ category }) => MEASUREMENT_CATEGORIES.includes(category))
      .map(({ period }) => Date.parse(period) || 0);
    return Math.min(Date.now(), Math.max(0, ...starts) || Infinity);
  }

  /**
   * Adds the patient's identity as the issuer gave it, which is available even if personal details are not
   * shared.
   */
  withPatientName(banner: BannerView): BannerView {
    if (banner.name !== '') return banner;
    const { patient: name, born, sex } = this.coverage.letter;
    return { ...banner, name, identity: identityBanner({ name, born }, sex).identity };
  }

  /**
   * Keeps only the newest `count` device records, since opening each involves all institutions and a wearable
   * writes hundreds.
   *
   * @param hits newest first
   */
  async limitDeviceHits(hits: readonly Hit[], count: number, options: CallOptions): Promise<Hit[]> {
    const lanes = Map.groupBy(hits, ({ writer }) => toHex(writer));
    const kept = await Promise.all(
      [...lanes].map(async ([writer, lane]) => {
        const person = await this.#client.people.find(parseHexId(writer), options);
        return person?.role === 'device' ? lane.slice(0, count) : lane;
      }),
    );
    return kept.flat();
  }
}

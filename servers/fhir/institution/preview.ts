/** Reads who a patient is before her long record is indexed, so that requests about other patients need not wait for it. */
import { equalBytes } from '#crypto';
import type { Hit } from '#client/sdk';
import type { ChartReading, ChartView, ViewOptions } from '../account/chart-cache.ts';
import { buildResourceViews } from '../account/resource-view.ts';
import { chainsOf } from './part-builder.ts';
import { chartTerms } from './terms.ts';

/** A shorter record is indexed about as quickly as it is previewed. */
const PREVIEWED_RECORDS_MIN = 64;

export interface Preview {
  /** Her details, and what this server has written since her record was last indexed. */
  readonly chart: ChartView;
  readonly terms: ReadonlySet<string>;
}

/** Undefined if only the whole record can tell who she is. */
export async function previewOf(
  { patient, reading, account }: { patient: string; reading: ChartReading; account: Uint8Array },
  indexedHeight: number | undefined,
  options: ViewOptions,
): Promise<Preview | undefined> {
  if (reading.hits.length < PREVIEWED_RECORDS_MIN) return undefined;
  const isWanted = ({ compartment, writer, height }: Hit): boolean =>
    compartment.category === 'demographics' ||
    (height > (indexedHeight ?? Infinity) && equalBytes(writer, account));
  const chains = chainsOf(reading).filter((chain) => chain.some(isWanted));
  const stored = await reading.open(chains.flat(), options);
  const chart = stored && reading.viewOf(buildResourceViews(patient, stored, Date.now()));
  const isCertain = chart?.isComplete && chart.byType.get('Patient')?.length === 1;
  return isCertain ? { chart, terms: chartTerms(chart, account) } : undefined;
}

/** Opens an emergency under the network key, where the doctor reads the summary scope like any other reader. */
import type { Connection } from '../connection.ts';
import type { Records } from '../records/records.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { EMERGENCY_COMPARTMENT, type EmergencyOpening } from './compartment.ts';
import { SUMMARY_SOURCE_CATEGORIES } from './summary-document.ts';
import { readSummaryState } from './summary-audience.ts';
import { readSummaryStatus } from './summary-status.ts';

/**
 * The stored summary still matters, because it quotes what lies outside the scope, such as a blood group or an implant. Where
 * it is behind, the allergies, medicines and conditions that were written since come with it.
 */
export async function openSummaryScope(
  connection: Connection,
  records: Records,
  { patient, keywords }: { readonly patient: Uint8Array; readonly keywords: string | readonly string[] },
  options: CallOptions,
): Promise<EmergencyOpening> {
  const [summary, access] = await Promise.all([
    readSummaryStatus(connection, patient, options),
    readSummaryState(connection, patient, 0, options),
  ]);
  const { category } = EMERGENCY_COMPARTMENT;
  const categories =
    summary === 'current' ? [category] : [category, 'demographics', ...SUMMARY_SOURCE_CATEGORIES];
  const found = await records.search({ patient, categories, keywords }, options);
  const coveredHeight = access?.coverage?.height ?? 0;
  const hits = found.hits.filter(
    ({ amendedBy, compartment, height }) =>
      amendedBy === null && (compartment.category === category || height >= coveredHeight),
  );
  return {
    records: await records.openAll(hits, options),
    complete: summary === 'current' && found.complete && [keywords].flat().every((one) => one === '*'),
    summary,
    receipts: [],
    liars: [],
    refusals: [],
  };
}

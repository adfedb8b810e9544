/** Supplies `Origin.drug` for the prescriptions that releases up to 0.10.0 imported without it. */
import { drugKeyOf, isSameFile, referenceKeyOf, resourceKeyOf, toR4 } from '#client/clinical';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import type { UnanchoredInit } from '../../records/store/deduplicate.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { tryParseResource } from '../../records/store/resource-record.ts';
import { resourceOf } from '../../writing/withholding/related-records.ts';

export function earlierDrugs(chart: ChartRecords, given: CallOptions): NonNullable<UnanchoredInit['drugOf']> {
  const options = unlogged(given);
  const load = async (): Promise<OpenedRecord[]> => {
    const { hits } = await chart.find({ keywords: ['type:Medication'], isByPeople: true }, options);
    return await chart.openReadable(hits, options);
  };
  let drugs: Promise<OpenedRecord[]> | undefined;
  return async (prescription, { height }) => {
    const key = referenceKeyOf(toR4(tryParseResource(prescription))?.['medicationReference']);
    const named = (await (drugs ??= load())).filter((one) => resourceKeyOf(resourceOf(one)) === key);
    const own = named.filter(({ origin = {} }) => isSameFile(origin, prescription.origin ?? {}));
    // An unchanged drug is stored only once, so it may be any of those from earlier files.
    const possible = own.length > 0 ? own : named.filter(({ hit }) => hit.height <= height);
    return possible.flatMap((one) => drugKeyOf(resourceOf(one)) ?? []).join(' ') || undefined;
  };
}

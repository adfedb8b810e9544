/**
 * Finds the pregnancies that are withheld only for having the name of an earlier one. Dates cannot tell a new pregnancy from
 * an old one that a summary restates, so each stays withheld until a person decides.
 */
import { isSamePregnancy, mayBeCurrentPregnancy, withholdingOf } from '#client/clinical';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartContext } from '../../reading/entries/context.ts';
import type { ChartGap } from '../../reading/entries/gaps.ts';
import { readLineRoots } from '../../records/marks/line-marks.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { currentRecords } from '../../records/store/versions.ts';
import { LineFinder } from './line-finder.ts';
import { idOf, RelatedRecords, resourceOf } from './related-records.ts';

export async function findNewPregnancies(
  { client, records: chart, now }: ChartContext,
  options: CallOptions,
): Promise<{ records: OpenedRecord[]; missing: readonly ChartGap[] }> {
  const patient = await chart.source.patient(options);
  const marks = await client.records.marks({ patient, withEvidence: false }, options);
  if (![...marks.all.values()].includes('restricted')) return { records: [], missing: [] };
  const taken = await readLineRoots(client, patient, marks, options);
  if (taken.size === 0) return { records: [], missing: [] };
  const related = new RelatedRecords(chart, marks, options);
  const roots = await related.open((id) => taken.has(id));
  const repeats = await new LineFinder(related).repeats(await related.withVersions(roots));
  const { chosen = [], restricted = [] } = Object.groupBy(
    repeats,
    (one) => marks.all.get(idOf(one)) ?? 'none',
  );
  const candidates = restricted.filter(
    (one) => mayBeCurrentPregnancy(resourceOf(one), now()) && withholdingOf(resourceOf(one)) === undefined,
  );
  const decided = candidates.length === 0 ? [] : await related.withVersions(chosen);
  const [ids, current] = [new Set(decided.map(idOf)), currentRecords(decided).map(resourceOf)];
  const records = candidates.filter(
    (one) => !ids.has(idOf(one)) && !current.some((known) => isSamePregnancy(known, resourceOf(one), now())),
  );
  return { records, missing: related.finder.gaps };
}

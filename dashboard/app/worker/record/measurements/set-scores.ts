import type { RecordContext } from '#client/clinical';
import { scoredSets, type OpenedRecord } from '#client/sdk';
import { newestFirst } from '../../../i18n/local-time.ts';
import type { ObservationSet } from './observation-sets.ts';

/** Puts each NEWS2 into the newest column that has one of its values. Findings without a number get a column of their own. */
export function addScores(
  sets: ObservationSet[],
  records: readonly OpenedRecord[],
  context: RecordContext,
): void {
  for (const score of scoredSets(records, context)) {
    const set = sets.find(({ values }) => values.some(({ record }) => score.records.includes(record)));
    if (set !== undefined) set.news2 ??= score;
    else if (score.findings.length > 0) sets.push({ when: score.when, values: [], news2: score });
  }
  sets.sort(newestFirst);
}

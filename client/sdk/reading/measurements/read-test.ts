/** Opens the records behind the latest value of one test, newest first, until no other record can hold a later one. */
import {
  anyValueKeywords,
  containedKeyword,
  currentValuesOf,
  isUnitOf,
  parseTest,
  PERIOD_ALL,
  wantedKeywords,
  type CurrentValues,
  type WantedTest,
} from '#client/clinical';
import { ClientError } from '#node/api';
import { withView } from '../../network/ledger/proven-view.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { isOwner } from '../../records/patient/owner-resource.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { buildDisplayContext, parseRecordResource } from '../../records/store/versions.ts';
import { findListed } from '../checkpoint/lists.ts';
import { resourcesOf } from '../checkpoint/key-sources.ts';
import type { ChartContext } from '../entries/context.ts';
import { completenessOf, openingGaps, searchGaps, type Completeness } from '../entries/gaps.ts';
import type { OpenedRecords } from '../entries/source.ts';
import { measuredByMs, newestMeasuredFirst } from './filing-time.ts';
import { OpenedMeasurements, toSeriesRecord } from './opened-measurements.ts';
import { RESULT_TYPES } from './other-categories.ts';

/** The options of `chart.latest`. */
export interface LatestOptions extends CallOptions {
  /** The unit to convert to, such as `mmol/mol`. By default it is that of the newest result, which differs between charts. */
  readonly unit?: string | undefined;
}

/** The result of `chart.latest`. */
export interface Latest extends CurrentValues, Completeness {}

const FIRST_RECORDS = 4;

/** @throws ClientError `input-invalid` for an unknown test, whose missing results would look overdue */
export function checkTest(test: string, unit: string | undefined): WantedTest {
  const wanted = parseTest(test);
  if (wanted === undefined)
    throw new ClientError('input-invalid', {
      what: 'test must be a LOINC code or the name of one common test or vital sign, such as HbA1c or Systolic',
    });
  if (unit !== undefined && !isUnitOf(wanted, unit))
    throw new ClientError('input-invalid', { what: 'the test is not measured in this unit' });
  return wanted;
}

/** See `Chart.latest`. */
export async function readTest(
  { records: chart, emergency, now }: Omit<ChartContext, 'client'>,
  test: string,
  { unit, ...given }: LatestOptions,
): Promise<Latest> {
  const wanted = { ...checkTest(test, unit), unit };
  if (emergency)
    throw new ClientError('input-invalid', { what: 'in an emergency, use keyInformation or search' });
  const options = withView(given);
  const keywords = wantedKeywords(wanted);
  const anyOf = keywords
    ? [...keywords, ...keywords.map(containedKeyword), ...(wanted.sign ? anyValueKeywords(wanted.sign) : [])]
    : RESULT_TYPES;
  const [found, { hits: identity }, patient] = await Promise.all([
    chart.find({ anyOf: [...new Set(anyOf)], isByPeople: wanted.sign === undefined }, options),
    findListed(chart, 'identity', options),
    chart.source.patient(options),
  ]);
  const opened = new OpenedMeasurements(chart, { identity }, options);
  const related: OpenedRecords[] = [];
  let values: CurrentValues = { result: undefined, others: [] };
  let rest = newestMeasuredFirst(opened.rest(found.hits));
  for (let count = FIRST_RECORDS; rest.length > 0; count *= 2) {
    // A corrected date may lie outside the month under which its record is filed.
    await opened.open(
      rest.filter((hit, i) => i < count || hit.previous !== null),
      () => true,
    );
    const months = monthsNeedingReports(opened.records);
    if (months.length > 0) {
      const query = { months: [PERIOD_ALL, ...months], anyOf: ['type:DiagnosticReport', 'type:Specimen'] };
      const { hits } = await chart.find({ ...query, isByPeople: true }, options);
      related.push(await chart.openAvailable(chart.unopened(hits), options));
    }
    const all = [...chart.opened.values()];
    const owner = resourcesOf(all).find((one) => isOwner(one, patient));
    const context = buildDisplayContext(all, owner, { nowMs: now() });
    values = currentValuesOf(wanted, opened.records.map(toSeriesRecord), context);
    const sinceMs = values.result ? Date.parse(values.result.date) : -Infinity;
    rest = opened.rest(rest).filter((hit) => measuredByMs(hit) >= sinceMs);
  }
  return {
    ...values,
    ...completenessOf(
      searchGaps(found),
      (await chart.share?.gapsFor({ categories: [wanted.sign ? 'vital-signs' : 'laboratory'] }, options)) ??
        [],
      openingGaps(opened, ...related),
      await chart.replacedOutOfReach(found.hits, options),
    ),
  };
}

/** A result without a standard code or a date may get its specimen or its date from its report. */
function monthsNeedingReports(records: readonly OpenedRecord[]): string[] {
  const needy = records.filter((record) => {
    const resource = parseRecordResource(record);
    const isCoded = record.keywords.some(({ keyword }) => keyword.startsWith('loinc:'));
    return (
      resource?.resourceType === 'Observation' &&
      (!isCoded ||
        'specimen' in resource ||
        !Object.keys(resource).some((name) => name.startsWith('effective')))
    );
  });
  return [...new Set(needy.map(({ hit }) => hit.compartment.period))];
}

/** Narrows a search that names no patient to the records that can hold a match. */
import type { RecordSet } from '../account/record-set.ts';
import type { FhirSearchFilter } from '../search/query-parser.ts';
import { filterPredicate } from '../search/search.ts';
import { outlineTest } from './outline.ts';
import { chainInRecord, filterTerms, TERMS } from './terms.ts';

/** The visible patients whose records may have a resource of this type that passes all the filters. */
export async function findCandidates(
  records: RecordSet,
  type: string,
  filters: readonly FhirSearchFilter[],
): Promise<readonly string[]> {
  let found: Set<string> | undefined;
  for (const filter of filters) {
    const some = await passing(records, type, filter);
    const earlier: ReadonlySet<string> | undefined = found;
    if (some !== undefined) found = new Set(some.filter((patient) => earlier?.has(patient) ?? true));
  }
  const patients = [...(found ?? (await records.holders([TERMS.type(type)])))].filter((one) =>
    records.isVisible(one),
  );
  if (type !== 'Patient') {
    const test = outlineTest(type, filters);
    return (test && (await records.repository.account.directory?.narrow(patients, test))) ?? patients;
  }
  const charts = await records.charts(patients, 'person');
  const tests = filters
    .filter(({ chained }) => chained === undefined)
    .map((filter) => filterPredicate({ charts, access: records.caller.access }, filter));
  return patients.filter((patient) =>
    charts.get(patient)?.all.some((view) => tests.every((test) => test(view))),
  );
}

/** The patients whose records may match a filter; undefined if the filter excludes no patients. */
async function passing(
  records: RecordSet,
  type: string,
  filter: FhirSearchFilter,
): Promise<readonly string[] | undefined> {
  const [terms, chain] = [filterTerms(type, filter), chainInRecord(filter)];
  // Do not follow longer chains, since each further link could lead to every type again.
  if (chain === undefined || [...chain.values()].some(({ chained }) => chained !== undefined))
    return terms && (await records.holders(terms));
  return (
    await Promise.all([...chain].map(([target, rest]) => findCandidates(records, target, [rest])))
  ).flat();
}

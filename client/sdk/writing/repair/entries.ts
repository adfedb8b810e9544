/** Repairs the filing of the entries that earlier releases stored, as far as a share depends on it. */
import {
  categoryAsWritten,
  categoryOf,
  clinicalMonthAsWritten,
  filingMonthOf,
  isCurrentEntry,
  isPart,
  monthAt,
  NON_CLINICAL_CATEGORIES,
  PART_TYPES,
  PERIOD_ALL,
  sharingCategoryOf,
  versionKeyOf,
  CATEGORIES,
  type RecordContext,
} from '#client/clinical';
import {
  LASTING_CATEGORIES,
  readCurrentEntries,
  withoutVersionsOf,
} from '../../reading/entries/current-entries.ts';
import {
  areImportedVersions,
  buildDisplayContext,
  correctionChains,
  currentRecords,
  isReplaced,
  parseRecordResource,
} from '../../records/store/versions.ts';
import { idOf } from '../../reading/checkpoint/key-sources.ts';
import { uniqueBy } from '../../network/collections.ts';
import { idKeywordOf, typeKeywords } from '../../records/store/version-keywords.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { distinct, monthsOf } from '../../records/store/placement.ts';
import { entryIdOf } from '../../records/store/refiled.ts';
import { tryParseResource } from '../../records/store/resource-record.ts';
import type { Hit } from '../../records/search/search.ts';
import { categoriesOf, reaches, type Refiling, type RepairedShare, type RepairRun } from './repair-run.ts';

const CLINICAL_CATEGORIES = CATEGORIES.filter((name) => !NON_CLINICAL_CATEGORIES.includes(name));
const WARNING_LISTS = ['allergy', 'condition'];
const WARNING_KEYWORDS = typeKeywords(
  'Consent Flag DetectedIssue ServiceRequest CarePlan DocumentReference Observation'.split(' '),
);
/** Types that can be numerous or large, and that this step never has to open. */
const SKIPPED_KEYWORDS = typeKeywords([
  ...PART_TYPES,
  'Communication',
  'Basic',
  'AuditEvent',
  'Provenance',
  'Device',
]);

/** A stored record that today's rule would file elsewhere. */
interface Misfiled extends Refiling {
  /** The category by which it is shared. */
  readonly category: string;
  readonly isCurrent: boolean;
  /** It is stored as undated, although it has a date. */
  readonly isMisdated: boolean;
}

/**
 * Refiles the entries that belong to these shares but are out of their reach.
 * @returns the categories in which such an entry could not be refiled
 */
export async function bringInEntries(run: RepairRun, shares: readonly RepairedShare[]): Promise<string[]> {
  if (shares.length === 0) return [];
  const hasWarnings = shares.flatMap(categoriesOf).some((name) => WARNING_LISTS.includes(name));
  const listed = await run.find({});
  const refiled = Map.groupBy(
    listed.filter((hit) => hit.refiled),
    entryIdOf,
  );
  // A hit names `other` only if the record has no second category.
  const unshared = listed.filter(
    (hit) =>
      hit.compartment.category === 'other' &&
      !refiled.has(idOf(hit)) &&
      shares.some((share) =>
        reaches(share, { categories: CLINICAL_CATEGORIES, months: [hit.compartment.period] }),
      ),
  );
  // The key records are opened for every share, so that the downloads do not show which lists it has.
  const key = (await run.keyRecords()).map(({ hit }) => hit);
  const warnings = await run.matching(key, WARNING_KEYWORDS);
  const candidates = [
    ...unshared,
    ...(await findUndated(run)),
    ...key.filter((hit) => warnings.has(idOf(hit))),
  ];
  const opened = await openEntries(
    run,
    candidates.filter((hit) => !isReplaced(hit)),
  );
  const misfiled = (await findMisfiled(run, currentRecords(opened))).filter(
    ({ record }) => !refiled.has(idOf(record.hit)),
  );

  const wanted = new Map<string, Refiling>();
  for (const share of misfiled.length === 0 ? [] : shares) {
    const visible = await run.visible(share);
    for (const one of misfiled) {
      const isAdded =
        one.isCurrent && share.includeCurrent === true && categoriesOf(share).includes(one.category);
      const isLost = !visible.has(idOf(one.record.hit)) || (one.isMisdated && share.lacksUndated === true);
      if (isLost && (isAdded || reaches(share, one.placement))) wanted.set(idOf(one.record.hit), one);
    }
  }
  for (const one of hasWarnings ? await findLostSuccessors(run, opened) : [])
    wanted.set(idOf(one.record.hit), one);
  // A withheld entry is refiled too, with its mark, so that the colleague learns that the list is incomplete.
  return distinct((await run.refile([...wanted.values()])).flatMap(({ placement }) => placement.categories));
}

/** Withholds from a limited share what it opens as undated, although its date lies outside the share's months. */
export async function withholdMisdated(run: RepairRun, share: RepairedShare): Promise<void> {
  if (!run.hasMarks) return;
  const visible = await run.visible(share);
  const opened = await openEntries(
    run,
    (await findUndated(run)).filter((hit) => visible.has(idOf(hit))),
  );
  let surplus = (await findMisfiled(run, opened))
    .filter(({ isMisdated, isCurrent, placement: { months }, record }) => {
      const categories = [visible.get(idOf(record.hit))?.compartment.category ?? ''];
      return isMisdated && !isCurrent && !reaches(share, { categories, months });
    })
    .map(({ record }) => record.hit);
  if (surplus.length === 0 || !(await run.isLimited(share))) return;
  const hasLists = surplus.some(({ compartment }) => LASTING_CATEGORIES.includes(compartment.category));
  const current = hasLists ? await readCurrentEntries(run.context, run.options, share.isStudy) : undefined;
  if (share.includeCurrent !== false) surplus = surplus.filter((hit) => !current?.records.has(idOf(hit)));
  for (const hit of surplus) visible.delete(idOf(hit));
  const withheld = withoutVersionsOf([...visible.values()], surplus, [...opened, ...(current?.opened ?? [])]);
  await run.mark(share, withheld.map(idOf), true);
}

const findUndated = (run: RepairRun): Promise<readonly Hit[]> =>
  run.find({ categories: CLINICAL_CATEGORIES, months: [PERIOD_ALL] });

async function openEntries(run: RepairRun, hits: readonly Hit[]): Promise<readonly OpenedRecord[]> {
  const skipped = await run.matching(hits, SKIPPED_KEYWORDS);
  return await run.open(uniqueBy(hits, idOf).filter((hit) => !hit.refiled && !skipped.has(idOf(hit))));
}

async function findMisfiled(run: RepairRun, records: readonly OpenedRecord[]): Promise<Misfiled[]> {
  const nowMs = run.context.now();
  const results = records.filter(
    (one) =>
      one.hit.compartment.category === 'other' && parseRecordResource(one)?.resourceType === 'Observation',
  );
  const months = distinct(results.map(({ hit }) => hit.compartment.period));
  const reports = months.length === 0 ? [] : await run.find({ keywords: ['type:DiagnosticReport'] });
  const around = await run.open(reports.filter(({ compartment }) => months.includes(compartment.period)));
  const context = buildDisplayContext([...results, ...around], undefined, { nowMs });
  return records.flatMap((record) => misfilingOf(record, context) ?? []);
}

function misfilingOf(record: OpenedRecord, context: RecordContext): Misfiled | undefined {
  const [resource, written] = [parseRecordResource(record), tryParseResource(record)];
  if (resource === undefined || written === undefined || isPart(resource)) return undefined;
  const { category: stored, period } = record.hit.compartment;
  // Any other category was added by today's rule, or chosen by the writer.
  if (stored !== categoryOf(resource) && stored !== categoryAsWritten(written)) return undefined;
  const { nowMs } = context;
  const category = sharingCategoryOf(resource, () => context);
  const isCurrent = isCurrentEntry(resource, nowMs);
  const isUndated = period === PERIOD_ALL && clinicalMonthAsWritten(written) === PERIOD_ALL;
  const month = isUndated ? filingMonthOf(resource, { nowMs, isImported: true }) : period;
  if (category === 'other' || (category === stored && (month === period || isCurrent))) return undefined;
  const placement = {
    categories: distinct([stored, category]),
    months: isCurrent ? [month, monthAt(nowMs)] : [month],
  };
  return { ...refilingOf(record, placement), category, isCurrent, isMisdated: month !== period };
}

export function refilingOf(record: OpenedRecord, placement: Refiling['placement']): Refiling {
  const idKeyword = idKeywordOf(parseRecordResource(record));
  return { record, placement, keywords: idKeyword === undefined ? [] : [idKeyword] };
}

/**
 * Finds the versions that an earlier release wrote after a directive or an alert had got its second category. Without
 * them, a revoked directive would stay active for the colleague.
 */
async function findLostSuccessors(run: RepairRun, known: readonly OpenedRecord[]): Promise<Refiling[]> {
  const listed = await run.find({ categories: WARNING_LISTS, anyOf: WARNING_KEYWORDS });
  if (listed.length === 0) return [];
  const shared = await run.open(listed);
  const reached = new Set(listed.map(entryIdOf));
  const chains = correctionChains(await run.find({}));
  const ends = new Map(chains.flatMap((chain) => chain.map((hit) => [idOf(hit), chain.at(-1)] as const)));
  const corrections = listed.filter(isReplaced).flatMap((hit) => ends.get(idOf(hit)) ?? []);
  // Observations are too many to open, but one that ends a directive is among the key information.
  const types = distinct(
    shared.flatMap((record) => {
      const resource = parseRecordResource(record);
      return resource && versionKeyOf(resource) && resource.resourceType !== 'Observation'
        ? resource.resourceType
        : [];
    }),
  );
  const namesakes = types.length === 0 ? [] : await run.find({ anyOf: typeKeywords(types) });
  const opened = [...known, ...(await openEntries(run, [...corrections, ...namesakes]))];
  const lost = currentRecords(
    uniqueBy(opened, ({ hit }) => idOf(hit)),
    shared,
  ).filter(({ hit }) => !reached.has(idOf(hit)));
  return lost.flatMap((record) => {
    const earlier = shared.filter((one) => {
      const end = ends.get(idOf(one.hit));
      return (end && idOf(end) === idOf(record.hit)) || areImportedVersions(one, record);
    });
    if (earlier.length === 0) return [];
    const categories = [record, ...earlier].map(({ hit }) => hit.compartment.category);
    return refilingOf(record, { categories, months: earlier.flatMap(monthsOf) });
  });
}

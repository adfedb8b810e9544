/**
 * Finds the entries that a share of the whole history lacks, and shares them. A share has the keys of the months that
 * had records when it was given, so older history that arrives later can lie outside it. Loaded on demand.
 */
import { DAY_MS } from '#base';
import { equalBytes } from '#crypto';
import { monthAt, PART_TYPES } from '#client/clinical';
import { ClientError, errorFor } from '#node/api';
import { withView } from '../network/ledger/proven-view.ts';
import { unlogged, type CallOptions } from '../network/transport/call-options.ts';
import { idOf } from '../reading/checkpoint/key-sources.ts';
import { patientToChange, type ChartContext } from '../reading/entries/context.ts';
import { entriesOf, type ChartEntry } from '../reading/entries/entry.ts';
import {
  completenessOf,
  openingGaps,
  searchGaps,
  type ChartGap,
  type Completeness,
} from '../reading/entries/gaps.ts';
import type { RecordQuery } from '../reading/entries/source.ts';
import { isWithheld } from '../records/marks/marks.ts';
import type { Hit } from '../records/search/search.ts';
import { hasLiveGrants, type GivenShare, type ShareTerms } from '../records/sharing/given-shares.ts';
import { TREATMENT } from '../records/sharing/running-grants.ts';
import { expandScope, scopeOf } from '../records/sharing/scope.ts';
import { distinct } from '../records/store/placement.ts';
import { entryIdOf } from '../records/store/refiled.ts';
import { isId } from '../records/store/resources.ts';
import { isReplaced } from '../records/store/versions.ts';
import { addMonths, isMeantWhole, type KnownShare } from '../writing/repair/add-months.ts';
import { findNewPregnancies } from '../writing/withholding/new-pregnancies.ts';
import type { ChartClient } from './chart-client.ts';
import { shareChart } from './share.ts';

const OPENED_BY_DEFAULT = 100;

/** The entries that arrived after a share of the whole history began, and are dated outside its months. */
export interface LateEntries extends Pick<GivenShare, 'grant' | 'delegate'> {
  /** Whether the caller gave the share, and so can add to it. Anybody else gives a separate share. */
  readonly isIssuer: boolean;
  readonly count: number;
  /** Their categories and months. */
  readonly scope: ShareTerms['scope'];
  /** As many of them as `limit` allows, latest month first. */
  readonly entries: readonly ChartEntry[];
}

/** The result of `chart.lateEntries`. */
export interface LateEntriesResult extends Completeness {
  /** The shares that lack entries, newest first. */
  readonly shares: readonly LateEntries[];
  /**
   * While a treatment share runs: the entries that may be a new pregnancy, and are withheld only because an earlier one is.
   * Ask the patient or her doctor, and pass each to `stopWithholding` or `withhold`, without `withLine`.
   */
  readonly pregnancies: readonly ChartEntry[];
}

/** The options of `chart.lateEntries`. */
export interface LateEntriesOptions extends CallOptions {
  /** The most entries to open for each share. Default: 100. With 0 they are only counted. */
  readonly limit?: number;
}

type Context = ChartContext<ChartClient>;

/** See `Chart.lateEntries`. */
export async function listLateEntries(
  context: Context,
  { limit = OPENED_BY_DEFAULT, ...given }: LateEntriesOptions,
): Promise<LateEntriesResult> {
  if (!(limit >= 0)) throw new ClientError('input-invalid', { what: 'limit must not be negative' });
  const options = withView(given);
  const all = await treatmentShares(context, options);
  const [shares, gaps]: [LateEntries[], ChartGap[]] = [[], []];
  for (const share of all.filter(isMeantWhole)) {
    const { hits, missing } = await findOutside(context, share, all, options);
    const { records, ...lacking } = await context.records.openAvailable(hits.slice(0, limit), options);
    gaps.push(...missing, ...openingGaps(lacking));
    if (hits.length === 0) continue;
    shares.push({
      grant: share.grant,
      delegate: share.delegate,
      isIssuer: equalBytes(share.issuer, context.client.keys.id),
      count: hits.length,
      scope: scopeOf(hits.map(({ compartment }) => compartment)),
      entries: [...(await entriesOf(context, records, options)).values()],
    });
  }
  const { records = [], missing = [] } =
    all.length === 0 ? {} : await findNewPregnancies(context, unlogged(options));
  // Unlike the search for them, showing them is an opening.
  const shown =
    records.length === 0
      ? []
      : await context.records.open(
          records.map(({ hit }) => hit),
          options,
        );
  const pregnancies = shown.length === 0 ? [] : [...(await entriesOf(context, shown, options)).values()];
  return { shares, pregnancies, ...completenessOf(gaps, missing) };
}

/** See `Chart.shareLateEntries`. */
export async function shareLateEntries(
  context: Context,
  { grant, scope: seen }: Pick<LateEntries, 'grant'> & Partial<Pick<LateEntries, 'scope'>>,
  given: CallOptions,
): Promise<Uint8Array | undefined> {
  if (!isId(grant)) throw new ClientError('input-invalid', { what: 'grant must be an id of 32 bytes' });
  const options = withView(given);
  const patient = await patientToChange(context, options);
  if (!(await context.client.care.standing(patient, options)).acts.has('share'))
    throw errorFor('not-permitted');
  const all = await treatmentShares(context, options);
  const share = all.filter(isMeantWhole).find((one) => equalBytes(one.grant, grant));
  if (share === undefined)
    throw new ClientError('not-found', { what: 'a running share of the whole history' });
  const places = (await findOutside(context, share, all, options)).hits
    .map(({ compartment }) => compartment)
    .filter(
      ({ category, period }) =>
        seen?.some(({ categories, months }) => categories.includes(category) && months.includes(period)) ??
        true,
    );
  if (places.length === 0) return undefined;
  if (equalBytes(share.issuer, context.client.keys.id)) {
    await addMonths(context, share, scopeOf(places), options);
    return share.grant;
  }
  // Every category gets every month. Otherwise a repair could take one for a month that was added for a current entry.
  const init = {
    delegate: share.delegate,
    expiresAtMs: share.expiresAtMs,
    categories: distinct(places.map(({ category }) => category)),
    months: distinct(places.map(({ period }) => period)).toSorted(),
  };
  return (await shareChart(context, init, options)).grant;
}

/** The running shares for treatment. There are none for somebody who may not share. */
async function treatmentShares(context: Context, options: CallOptions): Promise<KnownShare[]> {
  const { client, now } = context;
  const patient = await patientToChange(context, options);
  if (!hasLiveGrants(await client.sharing.currentGrantsOf(patient, options), now())) return [];
  if (!(await client.care.standing(patient, options)).acts.has('share')) return [];
  return (await client.sharing.currentShares(patient, options)).filter(
    (share): share is KnownShare => share.state === 'running' && share.terms?.purpose === TREATMENT,
  );
}

/** @param all the patient's treatment shares. Those of one delegate form one chart, so any of them may have an entry. */
async function findOutside(
  { client, records, now }: Context,
  share: KnownShare,
  all: readonly KnownShare[],
  given: CallOptions,
): Promise<{ hits: Hit[]; missing: readonly ChartGap[] }> {
  const options = unlogged(given);
  const patient = await records.source.patient(options);
  // A share's months are chosen a little before its first block.
  const find = (query: RecordQuery) => records.find({ ...query, sinceMs: share.timeMs - DAY_MS }, options);
  const { categories, scope } = share.terms;
  const found = await find({ categories });
  const shared = new Set(expandScope(scope).map(({ category, period }) => `${category}/${period}`));
  const candidates = found.hits.filter((hit) => {
    const { category, period } = hit.compartment;
    // A booking for after the end of the share is not history.
    return !shared.has(`${category}/${period}`) && period <= monthAt(now()) && !isReplaced(hit);
  });
  const missing = searchGaps(found);
  if (candidates.length === 0) return { hits: [], missing };

  // A file or a drug's name follows its entry.
  const parts = await find({ categories, anyOf: PART_TYPES.map((type) => `type:${type}`), isByPeople: true });
  const settled = new Set(parts.hits.map(idOf));
  for (const one of all.filter(({ delegate }) => equalBytes(delegate, share.delegate))) {
    const marks = await client.records.marks({ patient, grant: one.parts.at(-1)?.id }, options);
    // A hit names only one of its record's months, so the share's own months are searched too.
    for (const selection of one.terms.scope)
      for (const hit of (await find({ ...selection, withRefiled: true })).hits)
        if (!isWithheld(marks, hit.recordId)) settled.add(entryIdOf(hit));
    if (one === share)
      for (const hit of candidates) if (isWithheld(marks, hit.recordId)) settled.add(idOf(hit));
  }
  const hits = candidates.filter((hit) => !settled.has(idOf(hit)));
  return { hits: hits.toSorted((a, b) => b.compartment.period.localeCompare(a.compartment.period)), missing };
}

/**
 * Lengthens a share. A grant's end is fixed on the ledger, so a second share repeats its terms until a later time.
 * Loaded on demand.
 */
import { equalBytes, fromHex } from '#crypto';
import { readGrant, reshareThreshold, stateKeys } from '#consensus/ledger';
import { LIST_CATEGORIES } from '#client/clinical';
import { ClientError } from '#node/api';
import { uniqueIds } from '../network/collections.ts';
import { withoutView, withView } from '../network/ledger/proven-view.ts';
import type { CallOptions } from '../network/transport/call-options.ts';
import { patientToChange, type ChartContext } from '../reading/entries/context.ts';
import { originalOf, type GivenShare, type ShareTerms } from '../records/sharing/given-shares.ts';
import { monthsUntil, TREATMENT } from '../records/sharing/running-grants.ts';
import { expandScope, scopeOf } from '../records/sharing/scope.ts';
import type { ShareInit } from '../records/sharing/share-init.ts';
import { repairChart } from '../writing/repair/repair.ts';
import type { ChartClient } from './chart-client.ts';
import { isResearch } from './share-scope.ts';
import {
  checkExpiry,
  patientInLetter,
  planShare,
  revokeShare,
  type SharePlan,
  type ShareResult,
} from './share.ts';

/** The argument of `chart.lengthenShare`. */
export type LengthenInit = Pick<GivenShare, 'grant'> & Pick<ShareInit, 'expiresAtMs' | 'key'>;

type Context = ChartContext<ChartClient>;
type KnownShare = GivenShare & { readonly terms: ShareTerms };

const invalid = (what: string): ClientError => new ClientError('input-invalid', { what });

/** See `Chart.lengthenShare`. */
export async function lengthenShare(
  context: Context,
  { grant, expiresAtMs, key }: LengthenInit,
  given: CallOptions,
): Promise<ShareResult> {
  checkExpiry(expiresAtMs, context.now());
  const { client } = context;
  const options = withView(given);
  const patient = await patientToChange(context, options);
  const share = await findShare(context, grant, options);
  if (expiresAtMs <= share.expiresAtMs) throw invalid('expiresAtMs must be after the share’s present end');
  const { delegate, terms, parts, mayTreat } = share;
  const { categories, purpose } = terms;
  const wanted = { delegate, expiresAtMs, categories, purpose, mayTreat };
  const { incompleteLists, ...plan } =
    share.isWholeHistory && (mayTreat || share.includesNew)
      ? await planShare(context, { ...wanted, includeNew: true }, options)
      : await planSameMonths(context, share, expiresAtMs, options);
  // Marks belong to a grant, so the new one needs those of the old.
  const marks = await client.records.marks({ patient, grant: parts.at(-1)?.id }, options);
  const inherited = [...marks.ofShare].flatMap(([id, mark]) => (mark === 'lifted' ? [] : [fromHex(id)]));
  const [head] = parts;
  const members = await client.consortium.members(options);
  const init = {
    ...plan,
    ...(head && { threshold: reshareThreshold(client.genesis, head, members.length) }),
    withheld: uniqueIds([...(plan.withheld ?? []), ...inherited]),
    lengthens: originalOf(share),
    key,
    input: { grant, expiresAtMs },
  };
  const second = await client.sharing.grantInParts(init, options);
  // Whoever stopped the first share meanwhile could not see the second, which must not outlive it.
  const fresh = withoutView(given);
  const { get } = await client.read([stateKeys.grant(grant)], fresh);
  if (readGrant(get, grant)?.revokedHeight === null) return { ...second, incompleteLists };
  await revokeShare(context, second.grant, fresh);
  throw new ClientError('not-found', { what: 'a running share' });
}

async function findShare(context: Context, grant: Uint8Array, options: CallOptions): Promise<KnownShare> {
  const { sharing, people } = context.client;
  const shares = await sharing.currentShares(await patientToChange(context, options), options);
  const share = shares.find((one) => equalBytes(one.grant, grant));
  if (share?.state !== 'running' || share.parts.some(({ revokedHeight }) => revokedHeight !== null))
    throw new ClientError('not-found', { what: 'a running share' });
  // An extension is its giver's own share. Anybody else's would outlive a bar of the issuer's team.
  if (!equalBytes(share.issuer, context.client.keys.id))
    throw invalid('only the person who gave a share can extend it; give a share of your own instead');
  const { terms } = share;
  if (!terms?.isExact) throw invalid('the share’s terms are not known exactly');
  if (isResearch(terms.purpose) || (await people.find(share.delegate, options))?.role === 'researcher')
    throw invalid('a study needs a new consent');
  return { ...share, terms };
}

/** The share's own months, and those until its new end if it includes new records. */
async function planSameMonths(
  context: Context,
  { delegate, terms, includesNew, isWholeHistory, incompleteLists: doubted }: KnownShare,
  expiresAtMs: number,
  options: CallOptions,
): Promise<SharePlan & { completeLists: string[]; isWholeHistory: boolean }> {
  const { categories, purpose } = terms;
  const months = includesNew ? monthsUntil(context.now(), expiresAtMs) : [];
  const scope = scopeOf(expandScope([...terms.scope, { categories, months }]));
  const [selection = { categories, months }, ...further] = scope;
  const next = { scope, isForTreatment: purpose === TREATMENT, ...(isWholeHistory && { isLimited: false }) };
  const { withheld, incomplete } = await repairChart(context, next, options);
  const { completeLists = [], incompleteLists = [] } = Object.groupBy(
    LIST_CATEGORIES.filter((name) => categories.includes(name)),
    (name) => (doubted.includes(name) || incomplete.includes(name) ? 'incompleteLists' : 'completeLists'),
  );
  const parties = { patient: await patientToChange(context, options), delegate, purpose };
  return {
    ...parties,
    ...selection,
    further,
    expiresAtMs,
    includeNew: includesNew,
    isWholeHistory,
    withheld,
    completeLists,
    incompleteLists,
    letter: await patientInLetter(context, parties, options),
  };
}

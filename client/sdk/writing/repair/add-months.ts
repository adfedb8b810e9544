/** Adds months to a running share, as a further grant that is listed, read and revoked with it. */
import { equalBytes, fromHex, toHex } from '#crypto';
import { readGrant, reshareThreshold, stateKeys } from '#consensus/ledger';
import { uniqueIds } from '../../network/collections.ts';
import { withoutView, withView } from '../../network/ledger/proven-view.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { GivenShare, ShareTerms } from '../../records/sharing/given-shares.ts';
import { skippedMonths } from '../../records/sharing/recent-months.ts';
import { TREATMENT } from '../../records/sharing/running-grants.ts';
import { expandScope, scopeOf } from '../../records/sharing/scope.ts';
import { repairChart } from './repair.ts';
import type { RepairContext } from './repair-run.ts';

export type KnownShare = GivenShare & { readonly terms: ShareTerms };

/** Whether a share should have every entry of its categories, including those that arrive late. */
export const isMeantWhole = ({ isWholeHistory, mayTreat, includesNew }: GivenShare): boolean =>
  isWholeHistory && (mayTreat || includesNew);

/** Gives each of the caller's own shares its `skippedMonths`. */
export async function addSkippedMonths(context: RepairContext, options: CallOptions): Promise<void> {
  const { client, records } = context;
  const patient = await records.source.patient(options);
  const isOpenToAdd = (share: GivenShare): share is KnownShare =>
    share.state === 'running' &&
    share.terms?.purpose === TREATMENT &&
    isMeantWhole(share) &&
    equalBytes(share.issuer, client.keys.id) &&
    share.parts.every(({ revokedHeight }) => revokedHeight === null);
  for (const share of (await client.sharing.currentShares(patient, options)).filter(isOpenToAdd)) {
    const skipped = skippedMonths(expandScope(share.terms.scope), share);
    if (skipped.length > 0) await addMonths(context, share, scopeOf(skipped), withView(withoutView(options)));
  }
}

/** The share must be the caller's own, and for treatment. */
export async function addMonths(
  context: RepairContext,
  { grant, delegate, expiresAtMs, parts, terms }: KnownShare,
  added: ShareTerms['scope'],
  options: CallOptions,
): Promise<void> {
  const { client } = context;
  const [head] = parts;
  const [selection, ...further] = added;
  if (head === undefined || selection === undefined) return;
  const { patient } = head;
  const next = { scope: [...terms.scope, ...added], isLimited: false, isForTreatment: true };
  const { withheld } = await repairChart(context, next, options);
  // Each grant has marks of its own, and a record can have slots in the months of several.
  const marks = await client.records.marks({ patient, grant: parts.at(-1)?.id }, options);
  const inherited = [...marks.ofShare].flatMap(([id, mark]) => (mark === 'lifted' ? [] : [fromHex(id)]));
  const members = await client.consortium.members(options);
  const part = await client.sharing.grantInParts(
    {
      ...selection,
      further,
      patient,
      delegate,
      expiresAtMs,
      purpose: TREATMENT,
      threshold: reshareThreshold(client.genesis, head, members.length),
      letter: { partOf: toHex(grant) },
      withheld: uniqueIds([...withheld, ...inherited]),
    },
    options,
  );
  // Whoever stopped the share meanwhile could not see this part, which must not outlive it.
  const fresh = withoutView(options);
  const { get } = await client.read([stateKeys.grant(grant)], fresh);
  if (readGrant(get, grant)?.revokedHeight !== null) await client.sharing.revoke(part.grant, fresh);
}

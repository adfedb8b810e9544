/** Adds months to a running share, as a further grant that is listed, read and revoked with it. */
import { equalBytes, fromHex, toHex } from '#crypto';
import { readGrant, reshareThreshold, standing, STATE, stateKeys, teamsBehind } from '#consensus/ledger';
import { isLedgerRefusal } from '#node/api';
import { uniqueIds } from '../../network/collections.ts';
import { followState } from '../../network/ledger/follow-state.ts';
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
    const fresh = withView(withoutView(options));
    if (skipped.length === 0 || !(await mayGainPart(context, share, fresh))) continue;
    // A share that cannot get its month still reports the gap, and must not hold up the others.
    await addMonths(context, share, scopeOf(skipped), fresh).catch((error: unknown) => {
      if (!isLedgerRefusal(error, 'too-many-grants')) throw error;
    });
  }
}

/**
 * Whether the delegate can take a further part, and that part would end whenever the share does. A bar revokes the grants
 * that rested on the barred team when each was made.
 */
async function mayGainPart(
  { client, records }: RepairContext,
  { grant, issuer, delegate }: GivenShare,
  options: CallOptions,
): Promise<boolean> {
  const patient = await records.source.patient(options);
  return await followState(
    client,
    (get, block) => {
      const then = STATE.teamShares.read(get, patient)?.shares.find((one) => equalBytes(one.grant, grant));
      const now = teamsBehind(get, patient, issuer, block).map(toHex);
      const endsWithShare = (then?.teams ?? []).every((team) => now.includes(toHex(team)));
      return endsWithShare && standing(get, patient, delegate, block).isActive;
    },
    options,
  );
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

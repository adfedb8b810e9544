/** Renews ongoing referrals. The ledger gives a team at most 92 days, so a doctor of the home team opens its care again. */
import { equalBytes, fromHex, toHex } from '#crypto';
import {
  CARE_LIFETIME_MS_MAX,
  findMember,
  isSameId,
  readAudit,
  readAuditCount,
  readCount,
  readItem,
  type CarePeriod,
  type Get,
} from '#consensus/ledger';
import { followState } from '../../network/ledger/follow-state.ts';
import { withoutView } from '../../network/ledger/proven-view.ts';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';
import type { TeamworkClient } from '../teamwork-client.ts';
import { currentCareIndex } from '../worklist/care-index.ts';
import { findReferrals, sendingOf } from './read-referrals.ts';
import type { ReferralContext, ReferralRef, Renewals } from './referrals.ts';

/** Care is renewed in its second half, so that a client that runs at any regular interval below 92 days is in time. */
const RENEWAL_MS = CARE_LIFETIME_MS_MAX / 2;
/** How many of the newest audit lines are searched for a bar that overtook a renewal. */
const AUDIT_LINES_MAX = 32;

/** See `Referrals.renew`. */
export async function renewReferrals(context: ReferralContext, given: CallOptions): Promise<Renewals> {
  const { client, nowMs } = context;
  const options = { ...withoutView(given), isBackground: true };
  const index = await currentCareIndex(client, options);
  const renewed: ReferralRef[] = [];
  const failed: ReferralRef[] = [];
  for (const entry of index.isDoctor ? index.patients : [])
    for (const { team, untilMs, referral } of entry.facts.isClosed ? [] : (entry.facts.otherCare ?? [])) {
      if (!referral || untilMs === null || nowMs < untilMs - RENEWAL_MS || entry.endsAt?.[team] === untilMs)
        continue;
      const ref = { patient: fromHex(entry.id), team: fromHex(team) };
      const outcome = await renew(context, ref, options).catch(tolerateFailure(options));
      if (outcome === undefined) failed.push(ref);
      if (outcome === 'renewed') renewed.push(ref);
      if (outcome !== 'ends') continue;
      entry.endsAt = { ...entry.endsAt, [team]: untilMs };
      index.save(0);
    }
  return { renewed, failed };
}

/** Undefined if a record that could not be read may be the request. */
async function renew(
  { client, nowMs }: ReferralContext,
  { patient, team }: ReferralRef,
  options: CallOptions,
): Promise<'renewed' | 'ends' | 'later' | undefined> {
  const { records } = client.chart({ patient });
  const found = await findReferrals(client, records, { sinceMs: nowMs, nowMs }, unlogged(options));
  const { ongoing, period } = found.all.find((one) => one.team === toHex(team)) ?? {};
  if (ongoing === undefined && found.gaps.length > 0) return undefined;
  if (ongoing === undefined || period === undefined) return 'ends';
  const { writer } = sendingOf(ongoing.request);
  if (!(await followState(client, (get) => speaksFor(get, writer, fromHex(ongoing.homeTeam), team), options)))
    return 'ends';
  const readPeriod = async (): Promise<CarePeriod | undefined> =>
    (await client.carePeriods.of(patient, options)).periods.find((one) => equalBytes(one.team, team));
  const before = await readPeriod();
  if (
    !ongoing.isAccepted ||
    before?.sinceMs !== period.sinceMs ||
    nowMs < (before.untilMs ?? Infinity) - RENEWAL_MS
  )
    return 'later';
  await client.carePeriods.open({ patient, team, scope: before.scope }, options);
  const after = await readPeriod();
  if (after === undefined || after.sinceMs === before.sinceMs) return 'renewed';
  await restoreEnd(client, { patient, team }, options);
  return 'later';
}

/**
 * Whether a request's signer speaks for the home team. Anybody who writes in the chart can store such a request, and no team may
 * renew its own care. A former member's request stands, unless he has also worked for the receiving team.
 */
function speaksFor(get: Get, signer: Uint8Array, home: Uint8Array, receiving: Uint8Array): boolean {
  if (findMember(get, home, signer)) return true;
  const teams = Array.from({ length: readCount(get, 'teams-of', signer) }, (_, i) =>
    readItem(get, 'teams-of', signer, i),
  );
  return teams.some((one) => isSameId(one, home)) && !teams.some((one) => isSameId(one, receiving));
}

/** Repeats a discharge or bar that was committed just before the renewal, which has undone it. */
async function restoreEnd(
  client: TeamworkClient,
  { patient, team }: ReferralRef,
  options: CallOptions,
): Promise<void> {
  const lines = await followState(
    client,
    (get) => {
      const count = readAuditCount(get, patient);
      return Array.from({ length: Math.min(count, AUDIT_LINES_MAX) }, (_, i) =>
        readAudit(get, patient, count - 1 - i),
      );
    },
    options,
  );
  const end = lines.find(
    (line) => line?.kind === 'care.end' && line.subject && equalBytes(line.subject, team),
  );
  await client.carePeriods[end?.action === 'bar' ? 'bar' : 'end'](patient, team, options);
}

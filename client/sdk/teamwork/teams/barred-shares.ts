/** The steps of barring a team that the ledger's rule cannot perform itself. */
import { equalBytes } from '#crypto';
import {
  hasBoxSince,
  readAssignment,
  readCare,
  readEndedWith,
  RULES,
  readAdoptionHeight,
  standing,
  STATE,
  type CarePeriod,
  type Get,
  type Grant,
  type Moment,
} from '#consensus/ledger';
import { isLedgerRefusal } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { readCountedList, readListedEntries } from '../../network/ledger/counted-list.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

interface Bar {
  readonly patient: Uint8Array;
  readonly team: Uint8Array;
  /** The patient's care periods before the team was barred. */
  readonly periods: readonly CarePeriod[];
  readonly submitted: Submitted;
}

/** Call this once the transaction that bars a team is committed. */
export async function finishBar(connection: Connection, bar: Bar, options: CallOptions): Promise<void> {
  const { state, submission } = connection;
  const { patient, team, periods, submitted } = bar;
  const { revoked, unreferred } = await followState(
    state,
    (get) => {
      const caring = readCare(get, patient).periods.map((period) => period.team);
      return {
        revoked: readEndedWith(get, submitted.hash).grants,
        unreferred: periods.flatMap((period) =>
          includes(period.referrers, team) && !includes([team, ...caring], period.team) ? [period.team] : [],
        ),
      };
    },
    options,
  );
  // Journal the bar's effects separately. A restart does not repeat a bar that was lifted since, but its
  // revocations must persist.
  for (const grant of revoked)
    await submission.acknowledgeEffect(submitted, grant, 'grant.revoke', { grant });
  for (const id of unreferred)
    await submission.acknowledgeEffect(submitted, id, 'care.end', { patient, team: id, bar: false });
  for (const grant of await findUnrecordedShares(connection, patient, [team, ...unreferred], options))
    await submission.submit('grant.revoke', { grant }, options).catch((error: unknown) => {
      if (!isLedgerRefusal(error, 'grant-revoked')) throw error;
    });
}

const includes = (ids: readonly Uint8Array[], id: Uint8Array): boolean =>
  ids.some((one) => equalBytes(one, id));

/**
 * Finds active shares that current or former members of these teams gave before the ledger recorded which
 * team's care a share depends on.
 */
async function findUnrecordedShares(
  connection: Connection,
  patient: Uint8Array,
  teams: readonly Uint8Array[],
  options: CallOptions,
): Promise<Uint8Array[]> {
  const grants = await readListedEntries(connection, STATE.grant, 'grants-of', patient, options);
  const candidates = await followState(
    connection.state,
    (get, block) =>
      grants.filter(
        (grant) =>
          grant.revokedHeight === null &&
          block.timeMs < grant.expiresAtMs &&
          grant.height < readAdoptionHeight(get, RULES.oneModelOfCare, connection.genesis) &&
          !restsOnOwnGround(get, grant, block),
      ),
    options,
  );
  const found: Uint8Array[] = [];
  for (const { id, issuer } of candidates) {
    const joined = await readCountedList(connection, 'teams-of', issuer, options);
    if (joined.some((team) => includes(teams, team))) found.push(id);
  }
  return found;
}

/** Whether the issuer shared as one of the patient's own doctors, now or at that time, and not as a member of a ward. */
function restsOnOwnGround(get: Get, { patient, issuer, height }: Grant, block: Moment): boolean {
  const { grounds, hasKeys } = standing(get, patient, issuer, block);
  if (hasKeys || grounds.includes('home-doctor')) return true;
  const assignment = readAssignment(get, patient, issuer);
  return (
    assignment?.status === 'ended' &&
    assignment.changedHeight > height &&
    hasBoxSince(get, patient, issuer, 0)
  );
}

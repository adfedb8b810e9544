/** The steps of barring a team that the ledger's rule cannot perform itself. */
import { equalBytes, fromHex } from '#crypto';
import {
  hasBoxSince,
  readAssignment,
  readCare,
  readEndedWith,
  readGrant,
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
import type { GivenShare } from '../../records/sharing/given-shares.ts';

const HEX_ID = /^[0-9a-f]{64}$/;

interface Bar {
  readonly patient: Uint8Array;
  readonly team: Uint8Array;
  /** The patient's care periods before the team was barred. */
  readonly periods: readonly CarePeriod[];
  readonly submitted: Submitted;
  /** The patient's shares that may still be in force. */
  readonly shares: readonly GivenShare[];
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
  const doubtful = [
    ...(await findUnrecordedShares(connection, patient, options)),
    ...(await findExtensionsByOthers(connection, bar.shares, options)),
  ];
  for (const grant of await givenByTeams(connection, doubtful, [team, ...unreferred], options))
    await submission.submit('grant.revoke', { grant }, options).catch((error: unknown) => {
      if (!isLedgerRefusal(error, 'grant-revoked')) throw error;
    });
}

const includes = (ids: readonly Uint8Array[], id: Uint8Array): boolean =>
  ids.some((one) => equalBytes(one, id));

/** A running grant that must end if `issuer` belongs or belonged to a barred team. */
type Doubtful = Pick<Grant, 'id' | 'issuer'>;

/** Finds active shares that were given before the ledger recorded which team's care a share depends on. */
async function findUnrecordedShares(
  connection: Connection,
  patient: Uint8Array,
  options: CallOptions,
): Promise<Doubtful[]> {
  const grants = await readListedEntries(connection, STATE.grant, 'grants-of', patient, options);
  return await followState(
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
}

/** Release 0.8.0 lets anybody who may share extend a ward doctor's share. The ledger does not link the two. */
async function findExtensionsByOthers(
  { state }: Connection,
  shares: readonly GivenShare[],
  options: CallOptions,
): Promise<Doubtful[]> {
  const extensions = shares.filter(
    (share) => share.state === 'running' && HEX_ID.test(share.lengthens ?? ''),
  );
  if (extensions.length === 0) return [];
  return await followState(
    state,
    (get, block) =>
      extensions.flatMap(({ lengthens = '', issuer, parts }) => {
        const original = readGrant(get, fromHex(lengthens));
        if (!original || equalBytes(original.issuer, issuer) || restsOnOwnGround(get, original, block))
          return [];
        return parts.map(({ id }) => ({ id, issuer: original.issuer }));
      }),
    options,
  );
}

async function givenByTeams(
  connection: Connection,
  grants: readonly Doubtful[],
  teams: readonly Uint8Array[],
  options: CallOptions,
): Promise<Uint8Array[]> {
  const found: Uint8Array[] = [];
  for (const { id, issuer } of grants) {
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

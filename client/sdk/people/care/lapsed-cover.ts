/**
 * Cover lapses when the person who named it is no longer in charge. Before rules version 8, the ledger keeps it
 * until its last day and revives it if that person returns, so clients end it for good.
 */
import { equalBytes } from '#crypto';
import {
  readCovers,
  readGuardianships,
  RULES,
  rulesAt,
  standing,
  standingCovers,
  type Cover,
  type Get,
  type Moment,
} from '#consensus/ledger';
import { ignoreEnded } from '../../keys/keyring/departure.ts';
import { uniqueIds } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/** Ends the patient's lapsed cover, if the caller may. Cover that a suspension only pauses has not lapsed. */
export async function endLapsedCovers(
  connection: Connection,
  patient: Uint8Array,
  options: CallOptions,
): Promise<void> {
  const lapsed = await followState(
    connection.state,
    (get, block) => {
      const running = readCovers(get, patient).filter(({ untilMs }) => block.timeMs < untilMs);
      if (running.length === 0 || !mayEndAnyCover(get, patient, connection.keys.id, block)) return [];
      const valid = standingCovers(get, patient, block.timeMs).filter((one) => !isRevived(get, patient, one));
      // `cover.end` would also end the valid cover that somebody else gave the same doctor.
      return running.filter(({ doctor }) => !valid.some((one) => equalBytes(one.doctor, doctor)));
    },
    options,
  );
  await endCovers(connection, patient, lapsed, options);
}

/** Ends the covers of these doctors: all of them if the caller may, and otherwise those that the caller named. */
export async function endCovers(
  { submission }: Connection,
  patient: Uint8Array,
  covers: readonly Cover[],
  options: CallOptions,
): Promise<void> {
  for (const doctor of uniqueIds(covers.map((one) => one.doctor)))
    await submission.submit('cover.end', { patient, doctor }, options).catch(ignoreEnded);
}

function mayEndAnyCover(get: Get, patient: Uint8Array, person: Uint8Array, block: Moment): boolean {
  const { acts } = standing(get, patient, person, block);
  return (
    acts.has('manage') || (acts.has('end-access') && rulesAt(get, block.height + 1) >= RULES.oneModelOfCare)
  );
}

/** Whether a guardian named this cover during an earlier guardianship. */
const isRevived = (get: Get, patient: Uint8Array, { by, height }: Cover): boolean =>
  readGuardianships(get, patient).some((one) => equalBytes(one.guardian, by) && one.changedHeight > height);

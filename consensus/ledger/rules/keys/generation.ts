/**
 * Starts a key generation and stores its supplements. The ledger checks who gets a box; readers check its
 * contents.
 */
import { equalBytes } from '#crypto';
import { GENERATION_AGE_MS, SUPPLEMENTS_MAX, TEAM_STARTS_MAX } from '../../bounds.ts';
import { isEnrolling } from '../../carers.ts';
import {
  hasNeverHadKeys,
  readCare,
  readGenerations,
  readKitSerial,
  readLockedBoxes,
  RULES,
  STATE,
  type Bodies,
} from '../../schema/index.ts';
import { updateCare } from '../care/care-entry.ts';
import { isCarerOnly, renewKits, requireRecipients, storeBox } from './keyring.ts';
import { noteRequester, storeLockedBoxes } from './locked-box.ts';
import { requireRight } from '../rights.ts';
import { isInOffice, require, requirePatient, type Rule, type Run } from '../rule.ts';

/** If two transactions start the same serial, the first wins and the second is refused. */
const startGeneration: Rule<'keyring.start'> = (run, { body }) => {
  const { state, sender, context, hash } = run;
  const { patient, kitSerial, commitments, backLinks, entries, supplement } = body;
  const isDesk =
    kitSerial === 0 && entries.length === 0 && isEnrolling(state.get, patient, sender.id, context.timeMs);
  const persons = isDesk ? [] : requireRecipients(run, body);
  const current = readKitSerial(state.get, patient);
  const isNext = kitSerial === current + 1 || (kitSerial === 0 && hasNeverHadKeys(state.get, patient));
  const generations = readGenerations(state.get, patient) ?? {
    firstSerial: kitSerial,
    supplements: [],
    supplementCount: 0,
  };
  const isLinkedBack = backLinks.every(
    ({ serial }) => generations.firstSerial <= serial && serial < kitSerial,
  );
  require(isNext && isLinkedBack, 'kit-serial-wrong', { current, given: kitSerial });
  renewKits(run, body);
  STATE.generations.write(state, patient, { ...generations, sealedBy: sender.id, sealedIn: hash });
  STATE.generation.write(state, patient, kitSerial, {
    starter: sender.id,
    height: context.height,
    timeMs: context.timeMs,
    commitments,
    backLinks,
    entries,
  });
  for (const entry of entries) storeBox(run, patient, entry, kitSerial);
  if (supplement !== null) storeSupplement(run, { patient, kitSerial, supplement });
  storeLockedBoxes(run, body);
  if (isCarerOnly(run, patient)) countTeamStart(run, patient, kitSerial);
  return { patient, persons, audit: {} };
};

/** Limits how often teams start a generation, because the patient did not choose each of their members. */
function countTeamStart(run: Run, patient: Uint8Array, serial: number): void {
  const { timeMs } = run.context;
  const { starts } = readCare(run.state.get, patient);
  const { count, sinceMs } =
    timeMs < starts.sinceMs + GENERATION_AGE_MS ? starts : { count: 0, sinceMs: timeMs };
  require(count < TEAM_STARTS_MAX || shutsOutSuspended(run, patient, serial - 1), 'too-many-generations', {
    max: TEAM_STARTS_MAX,
  });
  updateCare(run, patient, { starts: { count: count + 1, sinceMs } });
  noteRequester(run, patient, serial);
}

/**
 * Whether a new generation excludes a suspended person. This bypasses the limit, so that somebody who
 * exhausts the limit and is then suspended does not keep the newest keys.
 */
const shutsOutSuspended = ({ state, rules }: Run, patient: Uint8Array, serial: number): boolean =>
  rules >= RULES.oneModelOfCare &&
  readLockedBoxes(state.get, patient, serial).requesters.some(({ person }) => !isInOffice({ state }, person));

const addSupplement: Rule<'keyring.supplement'> = (run, { body }) => {
  requirePatient(run, body.patient);
  requireRight(run, body.patient, 'read');
  storeSupplement(run, body);
  return { patient: body.patient, audit: {} };
};

/**
 * A supplement replaces its author's previous one. The one that holds the patient's earlier seeds is permanent. When
 * the list is full, the oldest other supplement that is not the patient's is dropped.
 */
function storeSupplement(
  { state, sender }: Run,
  { patient, kitSerial, supplement }: Bodies['keyring.supplement'],
): void {
  const generations = readGenerations(state.get, patient);
  const current = readKitSerial(state.get, patient);
  const isNext = generations?.supplementCount === supplement.after && kitSerial === current;
  require(isNext, 'kit-serial-wrong', { current, given: kitSerial });
  const permanent = generations.firstSerial > 0 ? 1 : 0;
  const kept = generations.supplements.filter(
    ({ author }, i) => i < permanent || !equalBytes(author, sender.id),
  );
  if (kept.length === SUPPLEMENTS_MAX) {
    const oldest = kept.findIndex(({ author }, i) => i >= permanent && !equalBytes(author, patient));
    kept.splice(oldest, 1);
  }
  STATE.generations.write(state, patient, {
    ...generations,
    supplements: [...kept, { author: sender.id, serial: kitSerial, block: supplement.block }],
    supplementCount: supplement.after + 1,
  });
}

export const GENERATION_RULES = {
  'keyring.start': startGeneration,
  'keyring.supplement': addSupplement,
};

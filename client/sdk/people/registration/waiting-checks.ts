/** Finishes the duplicate checks that could not run when a patient was registered, as an administrator. */
import { HOUR_MS, MINUTE_MS } from '#base';
import { equalBytes, fromHex } from '#crypto';
import { IDENTIFIERS_MAX, RULES, rulesAt } from '#consensus/ledger';
import { ClientError, untaggedCountSchema, untaggedPatientsSchema } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { PeopleClient } from '../people-client.ts';
import {
  changeAliases,
  checkProfile,
  NOT_CHECKED,
  readTags,
  without,
  type ProfileCheck,
} from './findable.ts';
import { readableProfile } from './readable-profile.ts';

const ROUND_MS = 5 * MINUTE_MS;
/** Only a check that leads to a transaction is refunded, so the others must be rare. */
const AFTER_FAILURE_MS = 6 * HOUR_MS;
const UNSAVED_PER_ROUND_MAX = 2;

/** A patient on the node's list. One who `isChecked` is findable, and waits for a decision about her match. */
export interface WaitingCheck {
  readonly patient: Uint8Array;
  readonly isChecked: boolean;
}

export interface FinishedCheck extends ProfileCheck {
  readonly isSaved: boolean;
}

export const countWaitingChecks = async ({ api }: Connection, options: CallOptions): Promise<number> =>
  (await api.get('/identity/untagged/count', untaggedCountSchema, options)).count;

export async function listWaitingChecks({ api }: Connection, options: CallOptions): Promise<WaitingCheck[]> {
  const { patients, checked } = await api.get('/identity/untagged', untaggedPatientsSchema, options);
  const done = new Set(checked);
  return patients.map((id) => ({ patient: fromHex(id), isChecked: done.has(id) }));
}

/**
 * Checks one patient, and saves her tags. With a match they become aliases, so that she is found and yet stays on the
 * list until an administrator decides. Returns null if her name or date of birth is missing or unreadable.
 */
export async function finishCheck(
  client: PeopleClient,
  connection: Connection,
  patient: Uint8Array,
  options: CallOptions & { readonly bulk?: boolean },
): Promise<FinishedCheck | null> {
  const person = await client.people.find(patient, options);
  const profile = person && (await readableProfile(client, person, options));
  if (!person || !profile?.birthDate) return null;
  const checked = await checkProfile(connection, { patient, profile }, options);
  if (checked.failure?.code === 'input-invalid') return null;
  if (checked.failure || checked.limit) return { ...checked, isSaved: false };
  // Only a pilot's patient has tags here. One of them may stand for a lifelong number that the profile lacks.
  const { identifiers: earlier } = await readTags(connection, patient, options);
  if (earlier.length === 0 && (checked.matches.length > 0 || checked.identifiers.length === 0))
    return { ...checked, isSaved: await changeAliases(connection, { patient, add: checked.tags }, options) };
  const added = without(checked.identifiers, earlier);
  // The correction saves the profile again, and must not undo one that was made during the check.
  const now = await client.people.find(patient, options);
  if (added.length === 0 || String(now?.profile) !== String(person.profile))
    return { ...checked, isSaved: false };
  const identifiers = [...earlier, ...added].slice(0, IDENTIFIERS_MAX);
  await client.people.correct(patient, profile, { ...options, identifiers });
  return { ...checked, isSaved: true };
}

/**
 * One round of a started client. It needs rules version 8, because a match could otherwise not be saved, and would be
 * checked again in every round.
 * @returns the pause before the next round
 */
export async function finishWaitingChecks(
  client: PeopleClient,
  connection: Connection,
  options: CallOptions,
): Promise<number> {
  const { clock, keys, nodeId, state } = connection;
  const self = await client.people.find(keys.id, options);
  if (!self || !equalBytes(self.home, fromHex(nodeId))) return AFTER_FAILURE_MS;
  await client.identities.ensureKey(options);
  const rules = await followState(state, (get, { height }) => rulesAt(get, height + 1), options);
  if (rules < RULES.deskDetails) return ROUND_MS;
  const finish = (patient: Uint8Array): Promise<FinishedCheck | null> =>
    finishCheck(client, connection, patient, { ...options, bulk: true }).catch((error: unknown) => {
      // She may have moved or been erased since she was listed.
      if (error instanceof ClientError && ['refused', 'not-found'].includes(error.code))
        return { ...NOT_CHECKED, isSaved: false };
      throw error;
    });
  let unsaved = 0;
  for (const { patient, isChecked } of await listWaitingChecks(connection, options)) {
    const result = isChecked ? null : await finish(patient);
    if (result === null || result.isSaved) continue;
    if (result.limit?.untilMs) return Math.max(MINUTE_MS, result.limit.untilMs - clock.now());
    if (result.failure) return result.failure.facts['code'] === 'no-key' ? ROUND_MS : HOUR_MS;
    if (++unsaved === UNSAVED_PER_ROUND_MAX) break;
  }
  return unsaved > 0 ? AFTER_FAILURE_MS : ROUND_MS;
}

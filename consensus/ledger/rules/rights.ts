/** Applies the table of rights to the sender of a transaction. */
import { equalBytes } from '#crypto';
import type { Act } from '../rights.ts';
import {
  isWithheldFrom,
  readPerson,
  readRecoveredHeight,
  readRestartHeight,
  type RecordEntry,
} from '../schema/index.ts';
import {
  lacksKeysFor,
  objectorsOf,
  standing,
  teamsBehind,
  treatingShares,
  type Moment,
  type Standing,
} from '../standing.ts';
import { require, type Run } from './rule.ts';

/** The `Moment` for which `standing` gives the rights that apply in the block being executed. */
export const momentOf = ({ context }: Run): Moment => ({
  timeMs: context.timeMs,
  height: context.height - 1,
});

export const standingOf = (run: Run, patient: Uint8Array, person = run.sender.id): Standing =>
  standing(run.state.get, patient, person, momentOf(run));

export const may = (run: Run, patient: Uint8Array, act: Act): boolean =>
  standingOf(run, patient).acts.has(act);

/** @throws Refused `not-a-reader` if the sender only lacks the keys, otherwise `not-permitted` */
export function requireRight(run: Run, patient: Uint8Array, act: Act): void {
  const found = standingOf(run, patient);
  if (!found.acts.has(act)) require(false, lacksKeysFor(found, act) ? 'not-a-reader' : 'not-permitted');
}

/**
 * Whether the sender is a reader of data written in block `height`. A recovered account that restarted its
 * keys made itself a reader, so neither it nor anybody to whom it gave keys has authority over earlier
 * records.
 */
export const isReaderSince = (run: Run, patient: Uint8Array, height: number): boolean =>
  isUnbrokenSince(run, patient, height) && may(run, patient, 'read');

const isUnbrokenSince = ({ state: { get } }: Run, patient: Uint8Array, height: number): boolean =>
  readRecoveredHeight(get, patient) === 0 || readRestartHeight(get, patient) <= height;

/** The height of a record's keys. A device writes under keys that may be as old as its enrolment. */
function keyHeightOf({ state }: Run, { writer, height }: RecordEntry): number {
  const author = readPerson(state.get, writer);
  return author?.role === 'device' ? author.registeredHeight : height;
}

/** Whether the sender is a reader of a record. */
export const isReaderOf = (run: Run, record: RecordEntry): boolean =>
  isReaderSince(run, record.patient, keyHeightOf(run, record));

/** Whether a treating share of the sender may open a record. The ledger cannot know that it does. */
export function mayTreatWith(run: Run, record: RecordEntry): boolean {
  const [{ get }, { patient }] = [run.state, record];
  return treatingShares(get, patient, momentOf(run)).some(
    ({ grant, delegate }) =>
      equalBytes(delegate, run.sender.id) &&
      !isWithheldFrom(get, { id: grant, patient }, record.id) &&
      isUnbrokenSince(run, patient, keyHeightOf(run, record)),
  );
}

/** The people who are notified of an action on this account, and can object to it. */
export const objectors = ({ state, context }: Run, person: Uint8Array): Uint8Array[] =>
  objectorsOf(state.get, person, context.timeMs);

export const teamsBehindSender = (run: Run, patient: Uint8Array): Uint8Array[] =>
  teamsBehind(run.state.get, patient, run.sender.id, momentOf(run));

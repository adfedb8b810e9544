/** Decides how much of a device's long lane a search needs, so that years of readings are not fetched for one allergy. */
import { equalBytes, keywordKey, laneIndexKey, searchTag, toHex } from '#crypto';
import { readIndex, readRecord, stateKeys } from '#consensus/ledger';
import { FINDING_KEYWORD, LIST_CATEGORIES } from '#client/clinical';
import { lifetimePlanOf } from '../../keys/keyring/former-plans.ts';
import type { Connection } from '../../network/connection.ts';
import { withoutView } from '../../network/ledger/proven-view.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { DevicePlan } from '../../network/vault/keyring-contents.ts';
import type { LaneLog } from './lane-log.ts';
import { compartmentText, periodsAround, searchCompartmentsFor } from './search-compartments.ts';
import type { SearchCompartment, SearchTask } from './search.ts';
import { EXTRACT_KEYWORD, FILE_KEYWORD, LISTING_KEYWORD } from './tag-match.ts';

/** The categories that hold vital signs and results. */
export const MEASUREMENT_CATEGORIES: readonly string[] = ['vital-signs', 'laboratory', 'device', 'other'];

/** The proven start of each row of tags in a lane. Later records only follow it, so it is never outdated. */
const rowStarts = new WeakMap<LaneLog, Map<string, number>>();

/**
 * The part of a task that concerns a long lane, if any. `isByPeople` leaves out its measurements, and the categories for
 * which the device never had kits. A key holder without its plan still looks for allergies, medicines and conditions.
 */
export function taskForLongLane(
  connection: Connection,
  task: SearchTask,
  lane: LaneLog,
): SearchTask | undefined {
  if (task.isByPeople !== true) return task;
  const possible = task.share ? undefined : (planOf(connection, task, lane)?.categories ?? LIST_CATEGORIES);
  // A device may have filed a blood group or an implant among its results.
  const isForKeyInformation = task.terms.some((some) => some.includes(FINDING_KEYWORD));
  const skipped = isForKeyInformation ? ['vital-signs'] : MEASUREMENT_CATEGORIES;
  const isWanted = ({ category }: { readonly category: string }): boolean =>
    !skipped.includes(category) && (possible?.includes(category) ?? true);
  const compartments = task.compartments?.filter(({ name }) => isWanted(name));
  const seeds = task.seeds?.filter(isWanted);
  if ((compartments ?? seeds ?? []).length === 0) return undefined;
  return { ...task, ...(compartments && { compartments }), ...(seeds && { seeds }) };
}

/** Whether a task asks for the vital signs of all months, which most long lanes consist of. */
export const asksForAllReadings = ({ compartments, seeds = [] }: SearchTask): boolean =>
  compartments === undefined && seeds.some(({ category }) => category === 'vital-signs');

/** The task's compartments. All months stand for those of the network's life and of the device's plan. */
export function compartmentsInLongLane(
  connection: Connection,
  task: SearchTask,
  lane: LaneLog,
): readonly SearchCompartment[] {
  if (task.compartments) return task.compartments;
  const periods = new Set([
    ...periodsAround(connection.genesis.timeMs, connection.clock.now()),
    ...(planOf(connection, task, lane)?.months ?? []),
  ]);
  return searchCompartmentsFor(task.seeds ?? [], [...periods]);
}

/** The keywords under which the ledger's index has a task's matches. No word that a user searches for is among them. */
export const indexedKeywordsOf = ({ terms }: SearchTask): string[] => [
  LISTING_KEYWORD,
  ...terms.flat().filter((one) => one === EXTRACT_KEYWORD || FILE_KEYWORD.test(one)),
];

/** Proves from the index a sequence before which the lane has no record in the task's compartments. */
export async function proveFirstSequence(
  { state }: Connection,
  task: SearchTask,
  lane: LaneLog,
  options: CallOptions,
): Promise<number> {
  const [{ patient, compartments = [] }, { writer }] = [task, lane];
  // A proof is about as large as a record's share of an anchor.
  if (compartments.length >= lane.length - lane.known) return 0;
  const starts = rowStarts.get(lane) ?? new Map<string, number>();
  rowStarts.set(lane, starts);
  const rows = indexedKeywordsOf(task).flatMap((keyword) =>
    compartments.map((one) => ({ id: rowId(one, keyword), ix: one.ix, keyword })),
  );
  // Provisional records can be replaced by records in any compartment.
  const end = lane.provisionalFrom ?? lane.length;
  const asked = rows
    .filter(({ id }) => !starts.has(id))
    .map(({ id, ix, keyword }) => ({ id, tag: searchTag(keywordKey(laneIndexKey(ix, writer), keyword), 0) }));
  if (asked.length > 0) {
    // A view may hold an absence from before the lane was counted.
    const fresh = withoutView(options);
    const index = await state.read(
      asked.map(({ tag }) => stateKeys.index(patient, writer, tag)),
      fresh,
    );
    const firsts = asked.map(({ tag }) => readIndex(index.get, patient, writer, tag));
    const { get } = await state.read(
      firsts.filter((one) => one !== undefined).map(stateKeys.record),
      options,
    );
    for (const [i, { id }] of asked.entries()) {
      const first = firsts[i];
      starts.set(id, Math.min(end, (first && readRecord(get, first)?.sequence) ?? end));
    }
  }
  return rows.reduce((least, { id }) => Math.min(least, starts.get(id) ?? 0), end);
}

function planOf({ vault }: Connection, { patient }: SearchTask, { writer }: LaneLog): DevicePlan | undefined {
  const keyring = vault.keyrings.find((one) => equalBytes(one.patient, patient));
  return lifetimePlanOf(keyring?.devices ?? [], writer);
}

/** Two shares may give one name to different keys. A few bytes tell them apart, and do not keep the key in memory. */
const rowId = ({ name, ix }: SearchCompartment, keyword: string): string =>
  `${compartmentText(name)}/${toHex(ix.subarray(0, 8))}/${keyword}`;

import {
  readNextSequence,
  readProvisional,
  RULES,
  rulesAt,
  stateKeys,
  type ReplacedRecord,
} from '#consensus/ledger';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { readAnchorProvisional, type CounterRequest, type LaneCounters } from './lane-counters.ts';

/** The next free places, counted on from what is anchored over all batches that are on their way. */
export interface LanePositions {
  readonly isProvisional: boolean;
  /** What the next anchor takes the place of. */
  replaces: readonly ReplacedRecord[];
  /** Every tag is whole and gets an entry in the index: so it is before version 3 of the rules. */
  readonly isIndexed: boolean;
  sequence: number;
  sealed: number;
  /** By keyword key as hex. */
  readonly next: Map<string, number>;
}

interface LanePositionsInit {
  readonly patient: Uint8Array;
  readonly wanted: readonly CounterRequest[];
  readonly isProvisional: boolean;
  readonly isReplacing: boolean;
}

/** What of a writer's lane is free for records with these keywords. */
export async function nextLanePositions(
  connection: Connection,
  counters: LaneCounters,
  { patient, wanted, isProvisional, ...how }: LanePositionsInit,
  options: CallOptions,
): Promise<LanePositions> {
  const { keys, state } = connection;
  const about = [
    stateKeys.lane(patient, keys.id),
    stateKeys.provisional(patient, keys.id),
    stateKeys.rules(),
  ];
  const { get, height } = await state.read(about, options);
  const rules = rulesAt(get, height + 1);
  const { from } = readProvisional(get, patient, keys.id);
  const isReplacing = how.isReplacing && from !== null;
  // What follows takes the places of their tags as well.
  if (isReplacing) counters.forget();
  const isIndexed = rules < RULES.wordsInAnchors;
  const end = isReplacing ? from : undefined;
  await counters.discover(patient, { wanted, isIndexed, end }, options);
  return {
    isProvisional: isProvisional && rules >= RULES.provisionalRecords,
    replaces: isReplacing ? await readAnchorProvisional(connection, patient, options) : [],
    isIndexed,
    sequence: readNextSequence(get, patient, keys.id),
    sealed: 0,
    next: new Map(),
  };
}

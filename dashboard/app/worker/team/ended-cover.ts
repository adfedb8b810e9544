/**
 * Finds the patients for whom somebody ended a colleague's access, so that resuming or changing his cover does not undo that.
 * The ledger deletes cover that has ended, and only the patient's audit log remembers it.
 */
import { equalBytes, fromHex } from '#crypto';
import { readGuardianships, RULES, rulesAt, STATE, type AuditLine } from '#consensus/ledger';
import { followState, mapConcurrently, type CallOptions, type PhrClient } from '#client/sdk';

/**
 * `removed`: the patient or a guardian ended his access, which holds for later arrangements too. `ended`: somebody else
 * ended it for this patient, while the arrangement went on.
 */
export type Ending = 'removed' | 'ended';

/** The number of covered patients whose logs date an arrangement. */
const WITNESSES_MAX = 8;
const PAGE_LINES = { first: 32, max: 256 };

interface Caller {
  client: PhrClient;
  options: CallOptions;
}

/** Both lists hold patients' hex ids. The result has those of `uncovered` that must stay so. */
export async function findEndings(
  caller: Caller,
  doctor: Uint8Array,
  { covered, uncovered }: Record<'covered' | 'uncovered', readonly string[]>,
): Promise<Map<string, Ending>> {
  const endings = new Map<string, Ending>();
  let start: Promise<number> | undefined;
  await mapConcurrently(await readTies(caller, doctor, uncovered), async (tie) => {
    for await (const { kind, subject, actor, action, height } of newestLines(caller, tie)) {
      // Nobody chose to end lapsed cover. Its line's actor only sent the patient's next transaction.
      if (subject === null || !equalBytes(subject, doctor) || action === 'lapsed') continue;
      // He was let in again after any earlier end.
      if (kind === 'keyring.give') return;
      if (kind !== 'cover.end' && kind !== 'assignment.end') continue;
      if (tie.family.some((id) => equalBytes(id, actor))) return void endings.set(tie.patient, 'removed');
      if (kind !== 'cover.end') continue;
      if (height > (await (start ??= findStart(caller, doctor, covered)))) endings.set(tie.patient, 'ended');
      return;
    }
  });
  return endings;
}

/** A patient whom the colleague may have looked after, not before `sinceHeight`. */
interface Tie {
  patient: string;
  sinceHeight: number;
  /** She and her guardians. */
  family: Uint8Array[];
}

async function readTies(
  { client, options }: Caller,
  doctor: Uint8Array,
  patients: readonly string[],
): Promise<Tie[]> {
  if (patients.length === 0) return [];
  return await followState(
    client,
    (get, { height }) =>
      patients.flatMap((patient) => {
        const id = fromHex(patient);
        // Earlier rules do not note who has covered.
        const isUndated =
          STATE.assignment.read(get, id, doctor) ??
          (rulesAt(get, height) < RULES.alerts && STATE.covers.read(get, id));
        const sinceHeight = isUndated ? 0 : STATE.covered.read(get, id, doctor)?.height;
        if (sinceHeight === undefined) return [];
        return {
          patient,
          sinceHeight,
          family: [id, ...readGuardianships(get, id).map(({ guardian }) => guardian)],
        };
      }),
    options,
  );
}

/**
 * The height since which the colleague has covered some patient without being stopped; infinite if he covers nobody. A cover's
 * own height will not do, because changing the last day renews it.
 */
async function findStart(caller: Caller, doctor: Uint8Array, covered: readonly string[]): Promise<number> {
  const ties = (await readTies(caller, doctor, covered)).toSorted((a, b) => a.sinceHeight - b.sinceHeight);
  let start = ties.length < covered.length ? 0 : Infinity;
  await mapConcurrently(ties.slice(0, WITNESSES_MAX), async (tie) => {
    for await (const { kind, subject, actor, height } of newestLines(caller, tie)) {
      if (kind === 'cover.end' && subject !== null && equalBytes(subject, doctor)) return;
      if (kind === 'cover.create' && equalBytes(actor, caller.client.keys.id))
        start = Math.min(start, height);
    }
  });
  return start;
}

async function* newestLines(
  { client, options }: Caller,
  { patient, sinceHeight }: Tie,
): AsyncGenerator<AuditLine> {
  for (let [before, limit] = [Infinity, PAGE_LINES.first]; before > 0; limit = PAGE_LINES.max) {
    const { entries, older } = await client.audit.newest(fromHex(patient), { ...options, before, limit });
    for (const line of entries) {
      if (line.height < sinceHeight) return;
      yield line;
    }
    before = older;
  }
}

import { equalBytes, SEARCH_TAG_BYTES, toHex } from '#crypto';
import { PROVISIONAL_RECORDS_MAX } from '../../bounds.ts';
import {
  readIndex,
  readProvisional,
  readRecord,
  RULES,
  STATE,
  type AnchorBody,
  type ReplacedRecord,
} from '../../schema/index.ts';
import { allDistinct, require, type Run } from '../rule.ts';

/**
 * Handles a device's provisional records, which are always at the end of its lane. The device's next regular
 * anchor either names and replaces all of them, or makes them permanent. Live monitoring therefore leaves no
 * extra entries in the state, and regular records are never removed. A replacement removes only the last tags
 * of each keyword, and numbering continues from there.
 * @param next the sequence number of the first record of `body`
 */
export function settleProvisional(run: Run, body: AnchorBody, next: number): void {
  const { rules, state, sender } = run;
  const { patient, records, provisional = false, replaces = [] } = body;
  if (provisional || replaces.length > 0)
    require(rules >= RULES.provisionalRecords, 'rules-not-in-force', { since: RULES.provisionalRecords });
  const before = readProvisional(state.get, patient, sender.id);
  const from = before.from ?? next;
  if (provisional) {
    require(sender.role === 'device', 'role-not-allowed', { role: sender.role });
    require(records.every(isReplaceable), 'provisional-wrong', { field: 'records' });
    const standing = next + records.length - from;
    require(standing <= PROVISIONAL_RECORDS_MAX, 'provisional-wrong', { max: PROVISIONAL_RECORDS_MAX });
    if (before.from === null) STATE.provisional.write(state, patient, sender.id, { ...before, from });
    return;
  }
  // `replaces` must have the right length and distinct ids, each of them provisional. Together, these checks
  // ensure that it lists every provisional record.
  const standing = next - from;
  const isWhole = replaces.length === 0 || replaces.length === standing;
  require(isWhole, 'provisional-wrong', { expected: standing, given: replaces.length });
  require(allDistinct(replaces.map(({ record }) => record)), 'duplicate', { field: 'replaces' });
  for (const one of replaces) remove(run, patient, one, from);
  if (standing === 0) return;
  const replaced = before.replaced + replaces.length;
  STATE.provisional.write(state, patient, sender.id, { from: null, replaced });
}

/**
 * A provisional record has exactly one index entry, which its replacement names. It must not amend another record,
 * because removing it would leave a dangling reference.
 */
const isReplaceable = ({ previous, tags }: AnchorBody['records'][number]): boolean =>
  previous === null && tags.filter(({ length }) => length === SEARCH_TAG_BYTES).length === 1;

function remove(
  { state, sender }: Run,
  patient: Uint8Array,
  { record, tag }: ReplacedRecord,
  from: number,
): void {
  const entry = readRecord(state.get, record);
  const indexed = readIndex(state.get, patient, sender.id, tag);
  const isProvisional =
    entry !== undefined &&
    equalBytes(entry.patient, patient) &&
    equalBytes(entry.writer, sender.id) &&
    entry.sequence >= from &&
    indexed !== undefined &&
    equalBytes(indexed, record);
  require(isProvisional, 'provisional-wrong', { record: toHex(record) });
  state.remove(STATE.index.key(patient, sender.id, tag));
  // Keep the entry of a record that was amended or erased, so that this fact is not lost.
  if (entry.amendedBy === null && entry.erasedHeight === null) state.remove(STATE.record.key(record));
}

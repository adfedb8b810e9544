import { equalBytes, SEARCH_TAG_BYTES, toHex } from '#crypto';
import { PROVISIONAL_RECORDS_MAX } from '../bounds.ts';
import {
  readIndex,
  readProvisional,
  readRecord,
  RULES,
  STATE,
  type AnchorBody,
  type ReplacedRecord,
} from '../schema/index.ts';
import { allDistinct, require, type Run } from './rule.ts';

/**
 * What a device anchors as provisional stands at the end of its lane. Its next other anchor takes the place of all of it, named
 * one by one, or leaves it there for good. So whoever follows a patient closely leaves nothing behind, and what was anchored to
 * stay stays. The rows of search tags lose their ends alone, and go on from there.
 * @param next the sequence of the first record of `body`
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
  // As many as stand there, each once and each of them: so these are all.
  const standing = next - from;
  const isWhole = replaces.length === 0 || replaces.length === standing;
  require(isWhole, 'provisional-wrong', { expected: standing, given: replaces.length });
  require(allDistinct(replaces.map(({ record }) => record)), 'duplicate', { field: 'replaces' });
  for (const one of replaces) remove(run, patient, one, from);
  if (standing === 0) return;
  const replaced = before.replaced + replaces.length;
  STATE.provisional.write(state, patient, sender.id, { from: null, replaced });
}

/** One entry in the index, so that it can be named; and no version of another, which would hang in the air. */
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
  // What somebody else has amended or erased says so for good.
  if (entry.amendedBy === null && entry.erasedHeight === null) state.remove(STATE.record.key(record));
}

/**
 * Changes of a patient's name, phone or address, and the further identity tags that find her. The ledger cannot check what a
 * tag stands for, so staff can only add tags, and every change leaves an audit line.
 */
import { equalBytes } from '#crypto';
import { ALIAS_HOLDERS_MAX, ALIASES_MAX, DETAIL_NOTES_MAX } from '../../bounds.ts';
import { findReceptionist, runningPeriods } from '../../carers.ts';
import type { Overlay } from '../../overlay.ts';
import { readCare, STATE } from '../../schema/index.ts';
import { administratorOf } from '../joint-act.ts';
import { standingOf } from '../rights.ts';
import { allDistinct, includesId, require, requirePatient, type Rule, type Run } from '../rule.ts';

const noteDetails: Rule<'person.details'> = (run, { body }) => {
  const { state, sender, context } = run;
  const { patient, note, add, drop } = body;
  const isOffice = administratorOf(requirePatient(run, patient).home)(sender);
  const { acts } = standingOf(run, patient);
  require(isOffice || acts.has('read') || isAtHerDesk(run, patient), 'not-permitted');
  // A patient could otherwise attach a stranger's name to her record.
  require(add.length === 0 || sender.role !== 'patient', 'not-permitted');
  require(drop.length === 0 || isOffice || acts.has('choose-care'), 'not-permitted');
  require(note !== null || add.length + drop.length > 0, 'malformed', { field: 'note' });
  require(allDistinct([...add, ...drop]), 'duplicate');

  const known = STATE.details.read(state.get, patient) ?? { tags: [], notes: [] };
  const added = add.filter((tag) => !includesId(known.tags, tag));
  const tags = [...known.tags.filter((tag) => !includesId(drop, tag)), ...added];
  require(tags.length <= ALIASES_MAX, 'too-many-aliases', { max: ALIASES_MAX });
  dropAliases(state, patient, drop);
  for (const tag of added) {
    const ids = STATE.alias.read(state.get, tag)?.ids ?? [];
    require(ids.length < ALIAS_HOLDERS_MAX, 'too-many-aliases', { max: ALIAS_HOLDERS_MAX });
    STATE.alias.write(state, tag, { ids: [...ids, patient] });
  }
  const notes = note ? [...known.notes, { by: sender.id, note, height: context.height }] : known.notes;
  STATE.details.write(state, patient, { tags, notes: notes.slice(-DETAIL_NOTES_MAX) });
  return { patient, audit: {} };
};

/** A team that has only the summary cannot change her details, so neither can its receptionist. */
const isAtHerDesk = ({ state, sender, context }: Run, patient: Uint8Array): boolean =>
  runningPeriods(readCare(state.get, patient), context.timeMs).some(
    ({ team, scope }) => scope === 'full' && findReceptionist(state.get, team, sender.id) !== undefined,
  );

/** Removes an erased patient's further tags and notes from the state. */
export function dropDetails(state: Overlay, patient: Uint8Array): void {
  const details = STATE.details.read(state.get, patient);
  if (details === undefined) return;
  dropAliases(state, patient, details.tags);
  state.remove(STATE.details.key(patient));
}

function dropAliases(state: Overlay, patient: Uint8Array, tags: readonly Uint8Array[]): void {
  for (const tag of tags) {
    const ids = (STATE.alias.read(state.get, tag)?.ids ?? []).filter((id) => !equalBytes(id, patient));
    if (ids.length > 0) STATE.alias.write(state, tag, { ids });
    else state.remove(STATE.alias.key(tag));
  }
}

export const DETAILS_RULES = {
  'person.details': noteDetails,
};

/** The identity tags by which other institutions find a patient under a changed surname. */
import { toHex } from '#crypto';
import { ALIAS_HOLDERS_MAX, ALIASES_MAX, DETAIL_NOTES_MAX, STATE } from '#consensus/ledger';
import { ClientError } from '#node/api';
import { uniqueIds } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import { checkProfile, readTags, without } from '../../people/registration/findable.ts';
import type { PatientDetails } from '../teams/patient-details.ts';
import type { NameSearch, NewNote, NoteList } from './notes.ts';

export type Tagging = Pick<NewNote, 'search' | 'add'>;

export const untagged = (state: NameSearch['state']): Tagging => ({ search: { state, tags: [] }, add: [] });

export const isSameIdentity = (a: PatientDetails | undefined, b: PatientDetails): boolean =>
  a?.family === b.family && a.given === b.given && a.birthDate === b.birthDate;

/** @throws ClientError as `identities.check` does */
export async function tagName(
  connection: Connection,
  patient: Uint8Array,
  details: PatientDetails,
  options: CallOptions,
): Promise<Tagging> {
  const { tags, failure } = await checkProfile(connection, { patient, profile: details }, options);
  if (tags.length === 0)
    throw (
      failure ??
      new ClientError('input-invalid', { what: 'a search needs an open record with a date of birth' })
    );
  const { identifiers: present } = await readTags(connection, patient, options);
  // A move or a correction drops the tags of her profile, so they are kept too.
  return {
    search: { state: 'done', tags: tags.map((tag) => toHex(tag)) },
    add: uniqueIds([...present, ...tags]),
  };
}

/** Like `tagName`, but a change never waits for the identity check. */
export async function tryTagName(
  connection: Connection,
  patient: Uint8Array,
  details: PatientDetails,
  { tags }: NoteList,
  options: CallOptions,
): Promise<Tagging> {
  try {
    const tagging = await tagName(connection, patient, details, options);
    const added = without(tagging.add, tags);
    const holders = await followState(
      connection.state,
      (get) => added.map((tag) => STATE.alias.read(get, tag)?.ids.length ?? 0),
      options,
    );
    const isFull = tags.length + added.length > ALIASES_MAX || holders.includes(ALIAS_HOLDERS_MAX);
    return isFull ? untagged('unconfirmed') : tagging;
  } catch (error) {
    throwIfAborted(options);
    if (!(error instanceof ClientError)) throw error;
    // Repeating the check cannot supply a missing given name or date of birth.
    return untagged(error.code === 'input-invalid' ? 'unconfirmed' : 'due');
  }
}

/** Her further tags, other than those of her present name. None while that name has no tags, since nothing would find her. */
export function formerTags({ named, notes, isWhole, tags, identifiers }: NoteList): Uint8Array[] {
  if (named === undefined) {
    // If no note has ever changed her name, her profile has the present one.
    const hasAllNotes = isWhole && notes.length < DETAIL_NOTES_MAX;
    return hasAllNotes && identifiers.length > 0 ? without(tags, identifiers) : [];
  }
  const { search } = named;
  return search?.state === 'done' ? tags.filter((tag) => !search.tags.includes(toHex(tag))) : [];
}

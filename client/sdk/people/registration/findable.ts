/**
 * Makes a patient findable by name (SCHEME 9). Enrolment, approval, correction and moves all register her through
 * `registerFindable`. A check that fails never stops them: her node lists her, and `finishCheck` tags her later.
 */
import { equalBytes } from '#crypto';
import {
  isSameId,
  readCare,
  readIdentifiers,
  readIdentityKey,
  readPerson,
  RULES,
  rulesAt,
  STATE,
} from '#consensus/ledger';
import { ClientError, errorFor, isLedgerRefusal, type IdentityLimit } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { Consortium } from '../../network/consortium/consortium.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';
import { identityInputs, type Identity } from './identity-input.ts';
import { IdentityLookup, type TaggedCheck } from './identity-lookup.ts';
import type { Findability } from './identity-matching.ts';
import type { Profile } from './profile.ts';

export type NamedProfile = Pick<Profile, 'family' | 'given' | 'birthDate'>;

export interface ProfileCheck extends TaggedCheck {
  /** Why there are no tags, if the check could not run. */
  readonly failure?: ClientError;
}

export interface Registration {
  readonly patient: Uint8Array;
  /** Null if the caller cannot read her details. */
  readonly profile: NamedProfile | null;
  /** The result of a check that the caller ran. Without any, `profile` is checked. */
  readonly identifiers?: readonly Uint8Array[] | undefined;
  readonly checked?: ProfileCheck;
}

/** The part of `client.details` that a correction needs. */
export interface Surnames {
  status(
    patient: Uint8Array,
    options?: CallOptions,
  ): Promise<{ readonly search: string | null; readonly current: { readonly family?: string } }>;
  confirm(patient: Uint8Array, family: string, options?: CallOptions): Promise<void>;
}

export const NOT_CHECKED: ProfileCheck = { tags: [], identifiers: [], matches: [], unchecked: [] };

export const identityOf = ({ family, given, birthDate }: NamedProfile): Identity => ({
  familyName: family,
  givenNames: given,
  birthDate,
});

/**
 * Runs the duplicate check for a patient, who need not be enrolled yet. A closed duplicate gets no tags, because a
 * search must find the surviving record. Her own closed duplicates are no matches.
 */
export async function checkProfile(
  connection: Connection,
  { patient, profile }: Pick<Registration, 'patient' | 'profile'>,
  options: CallOptions & { readonly bulk?: boolean },
): Promise<ProfileCheck> {
  const { keys, state } = connection;
  if (!profile?.birthDate) return NOT_CHECKED;
  const members = await new Consortium(connection).members(options);
  const { sender, isDuplicate, keyed } = await followState(
    state,
    (get) => ({
      sender: readPerson(get, keys.id),
      isDuplicate: readCare(get, patient).closure?.reason === 'duplicate',
      keyed: members.filter(({ id }) => readIdentityKey(get, id)),
    }),
    options,
  );
  if (isDuplicate) return NOT_CHECKED;
  try {
    // Without a witness there can be no tags, so asking would only use up an allowance.
    if (keyed.every(({ id }) => isSameId(sender?.home, id)))
      throw errorFor('other-tags-unavailable', { code: 'no-key' });
    const isOffice = sender?.role === 'administrator';
    const lookup = new IdentityLookup(connection);
    if (isOffice) await lookup.ensureKey(options);
    const about = { applicant: isOffice ? patient : keys.id, patient };
    const found = await lookup.check(about, identityOf(profile), options);
    const matches = await followState(
      state,
      (get) =>
        found.matches.filter(({ person }) => !isSameId(readCare(get, person).closure?.survivor, patient)),
      options,
    );
    return { ...found, matches };
  } catch (failure) {
    if (!(failure instanceof ClientError) || options.signal?.aborted) throw failure;
    const { code = failure.code, limit: name, max, untilMs } = failure.facts;
    const unchecked = members.map(({ id }) => ({ institution: id, code: String(code) }));
    const limit = name !== undefined && { limit: { name, max, untilMs } as IdentityLimit };
    return { ...NOT_CHECKED, unchecked, ...limit, failure };
  }
}

/** Checks a patient, has `submit` register her with the tags that are free, and gives her the others as aliases. */
export async function registerFindable(
  connection: Connection,
  registration: Registration,
  submit: (identifiers: readonly Uint8Array[]) => Promise<Submitted>,
  options: CallOptions,
): Promise<Submitted & Findability> {
  const { patient, identifiers: given = [] } = registration;
  if (given.length > 0) return { ...(await submit(given)), matches: [], unchecked: [], isFindable: true };
  const register = async (check: ProfileCheck) => {
    const { tags, identifiers, failure: _, ...found } = check;
    const submitted = await submit(identifiers);
    const add = without(tags, identifiers);
    const hasAliases = await changeAliases(connection, { patient, add }, options);
    return { ...submitted, ...found, isFindable: identifiers.length > 0 || hasAliases };
  };
  if (registration.checked) return await register(registration.checked);
  const checked = await checkProfile(connection, registration, options);
  return await register(checked).catch(async (error: unknown) => {
    // A namesake was registered since the check.
    if (!isLedgerRefusal(error, 'identifier-taken')) throw error;
    return await register(await checkProfile(connection, registration, options));
  });
}

/**
 * Corrects a patient's details through `submit`, which keeps her tags if it is given null. A former surname keeps finding
 * her. A wrong given name or date of birth does not, because it may be her twin's. A surname that the desk has changed
 * is tagged again with the corrected details.
 */
export async function correctFindable(
  connection: Connection,
  surnames: Surnames,
  registration: Registration & { readonly profile: NamedProfile; readonly before: NamedProfile | null },
  submit: (identifiers: readonly Uint8Array[] | null) => Promise<Submitted>,
  options: CallOptions,
): Promise<Submitted & Findability> {
  const { patient, profile, before, identifiers } = registration;
  const isSame = before !== null && nameInput(before) === nameInput(profile);
  if (isSame && identifiers === undefined)
    return { ...(await submit(null)), ...(await readFindability(connection, patient, options)) };
  const checked = identifiers?.length ? undefined : await checkProfile(connection, registration, options);
  // Her tags may well be right, so a check that fails must not remove them.
  if (checked?.failure && (isSame || (before === null && identifiers === undefined))) {
    const { isFindable } = await readFindability(connection, patient, options);
    return {
      ...(await submit(null)),
      matches: [],
      unchecked: checked.unchecked,
      isFindable: isSame && isFindable,
    };
  }
  const held = await readTags(connection, patient, options);
  const isRenamed = before !== null && !isSame;
  const isSurname = isRenamed && nameInput({ ...before, family: profile.family }) === nameInput(profile);
  const isDropped = isRenamed && before.family === profile.family && held.aliases.length > 0;
  const changed = isDropped ? await surnames.status(patient, options) : undefined;
  if (isRenamed) {
    const change = isSurname ? { add: held.identifiers } : { drop: held.aliases };
    await changeAliases(connection, { patient, ...change }, options);
  }
  const corrected = await registerFindable(
    connection,
    { ...registration, ...(checked && { checked }) },
    submit,
    options,
  );
  const { family = profile.family } = changed?.search === 'done' ? changed.current : {};
  // If this fails, her registration asks for the surname to be confirmed.
  if (family !== profile.family)
    await surnames.confirm(patient, family, options).catch(tolerateFailure(options));
  return corrected;
}

/** The result of a registration that needed no check. */
export async function readFindability(
  connection: Connection,
  patient: Uint8Array,
  options: CallOptions,
): Promise<Findability> {
  const { identifiers, aliases } = await readTags(connection, patient, options);
  return { matches: [], unchecked: [], isFindable: identifiers.length + aliases.length > 0 };
}

export const readTags = (
  { state }: Connection,
  patient: Uint8Array,
  options: CallOptions,
): Promise<{ identifiers: readonly Uint8Array[]; aliases: readonly Uint8Array[] }> =>
  followState(
    state,
    (get) => ({
      identifiers: readIdentifiers(get, patient),
      aliases: STATE.details.read(get, patient)?.tags ?? [],
    }),
    options,
  );

/** Returns false if there is nothing to send, before rules version 8, or if the ledger refuses, as for a full list. */
export async function changeAliases(
  { state, submission }: Connection,
  change: { patient: Uint8Array; add?: readonly Uint8Array[]; drop?: readonly Uint8Array[] },
  options: CallOptions,
): Promise<boolean> {
  const { patient, add = [], drop = [] } = change;
  if (add.length + drop.length === 0) return false;
  const rules = await followState(state, (get, { height }) => rulesAt(get, height + 1), options);
  if (rules < RULES.deskDetails) return false;
  try {
    await submission.submit('person.details', { patient, note: null, add, drop }, options);
    return true;
  } catch (error) {
    if (isLedgerRefusal(error, 'not-permitted') || isLedgerRefusal(error, 'too-many-aliases')) return false;
    throw error;
  }
}

export const without = (tags: readonly Uint8Array[], others: readonly Uint8Array[]): Uint8Array[] =>
  tags.filter((tag) => !others.some((other) => equalBytes(other, tag)));

/** Equal for details that give the same tags, and empty for those that give none. */
function nameInput(profile: NamedProfile): string {
  try {
    return String(identityInputs(identityOf(profile))[0]?.input);
  } catch (error) {
    if (error instanceof ClientError) return '';
    throw error;
  }
}

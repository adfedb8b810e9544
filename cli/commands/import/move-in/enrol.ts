/** Enrols a patient who is not there: after a duplicate check, without emergency access, and without a card. */
import { deriveCardKeys, fromHex, toHex } from '#crypto';
import { isSameId, readCare, STATE } from '#consensus/ledger';
import { ClientError, type CallOptions, type IdentityLimit, type PhrClient } from '#client/sdk';
import type { Profile } from './match.ts';
import type { Doubt, Waiting } from './outcome.ts';
import type { MoveInState } from './state.ts';

/** Waiting does not cure these: such a member has no findable patients, or the code follows from another. */
const LASTING_CODES = new Set(['no-key', 'key-lost', 'witnesses-away']);

export interface Enroller {
  readonly client: PhrClient;
  readonly team: Uint8Array;
  readonly state: MoveInState;
  readonly options: CallOptions;
  /** Whether to enrol although a member cannot be asked. */
  readonly isAnyway: boolean;
}

export interface Enrolled {
  readonly patient: Uint8Array;
  readonly isFindable: boolean;
}

/** Finishes the enrolment that an earlier run began, if it reached the ledger. */
export async function resumeEnrolment(
  job: Enroller,
  key: string,
  profile: Profile,
): Promise<Enrolled | undefined> {
  const { client, options, state } = job;
  const cardRoot = state.get(key)?.cardRoot;
  if (cardRoot === undefined) return undefined;
  const person = await client.people.find(deriveCardKeys(client.backend, fromHex(cardRoot)).id, options);
  return person && (await enrol(job, key, profile, []));
}

export async function checkAndEnrol(
  job: Enroller,
  key: string,
  profile: Profile,
): Promise<Enrolled | Doubt | Waiting> {
  const { client, options, state, isAnyway } = job;
  const identity = { familyName: profile.family, givenNames: profile.given, birthDate: profile.birthDate };
  let found;
  try {
    found = await client.identities.check(client.keys.id, identity, { ...options, bulk: true });
  } catch (error) {
    if (!(error instanceof ClientError) || error.code !== 'no-access') throw error;
    const { limit: name, max, untilMs } = error.facts;
    if (name !== undefined) return waitingFor({ name, max, untilMs } as IdentityLimit);
    if (isAnyway) return await enrol(job, key, profile, []);
    return waiting(
      'names cannot be compared until an administrator here and one at another running member have signed in to the pages',
    );
  }
  if (found.matches.length > 0) {
    // The enrolment of a killed run can be committed late.
    const resumed = await resumeEnrolment(job, key, profile);
    if (resumed) return resumed;
    const matches = [...new Set(found.matches.map(({ person }) => toHex(person)))];
    state.set({ key, matches });
    return { outcome: 'doubtful', reason: 'registered', matches };
  }
  if (found.limit) return waitingFor(found.limit);
  if (!isAnyway && found.unchecked.some(({ code }) => !LASTING_CODES.has(code)))
    return waiting(
      'a member could not be asked whether it has these patients (--anyway enrols them regardless)',
    );
  return await enrol(job, key, profile, found.identifiers);
}

const waiting = (detail: string): Waiting => ({ outcome: 'waiting', detail });

function waitingFor({ name, max, untilMs }: IdentityLimit): Waiting {
  const detail =
    name === 'institution'
      ? `the ${max} duplicate checks of this hour are used up`
      : `your ${max} searches of today are used up, as each match takes one`;
  return { ...waiting(detail), ...(untilMs !== null && { untilMs }) };
}

async function enrol(
  { client, team, state, options }: Enroller,
  key: string,
  profile: Profile,
  identifiers: readonly Uint8Array[],
): Promise<Enrolled> {
  const cardRoot = state.get(key)?.cardRoot ?? toHex(client.backend.random(32));
  state.set({ key, cardRoot });
  const init = { profile, team, emergency: false, identifiers, cardRoot: fromHex(cardRoot) };
  const { patient, isFindable } = await client.cards.enrol(init, options);
  // Nobody has this card, so the pages must not count on it. The first card's id is the patient's.
  const { get } = await client.read([STATE.care.key(patient)], options);
  if (isSameId(readCare(get, patient).card, patient)) await client.cards.block(patient, options);
  state.set({ key });
  return { patient, isFindable };
}

/**
 * Enrolment at the desk. Each enrolment is kept as an encrypted draft in this browser until the card is
 * handed over.
 */
import { deriveCardKeys, encodeCard, toHex } from '#crypto';
import { ClientError, hasReason, listedName, type IdentityLimit, type Profile } from '#client/sdk';
import { keysOf } from '../browser-store/drafts.ts';
import { updateKeptCards } from '../browser-store/kept-cards.ts';
import { institutionNames, ownPerson, parseHexId } from '../directory.ts';
import { isHiddenByNamesake, limitOfFailure } from '../identity-limit.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { canTakePatients } from '../team/teams.ts';
import { describeTeams, teamIdsAt } from '../team/team-choices.ts';
import { listRosterEntries } from './rosters.ts';

/** Everything needed to finish an enrolment and print its card again. Ids and the root are hex. */
export interface Enrolment {
  cardRoot: string;
  profile: Pick<Profile, 'family' | 'given' | 'birthDate' | 'sex' | 'number' | 'contact'>;
  team: { id: string; name: string; home?: string };
  /** Whether the enrolment is for a single stay rather than with a home team. */
  stay?: boolean;
  emergency: boolean;
  /** Absent in an enrolment that an earlier release kept. */
  alertEmails?: boolean;
  identifiers: string[];
  startedAtMs: number;
}

/** The teams of the user's institution that can enrol a patient. */
export async function listHomeTeams(context: WorkerContext) {
  const { client, options } = callerOf(context);
  const { home } = await ownPerson(client, options);
  const teams = await describeTeams({ client, options }, (get) => teamIdsAt(get, home));
  return teams.flatMap(({ team, row }) => (team.scope === 'full' && canTakePatients(team) ? row : []));
}

export interface DuplicateFindings {
  /** Institutions that have a patient with this name and date of birth. */
  matches: string[];
  unchecked: string[];
  /** The patients of the caller's teams who have this patient number. Absent if there are none. */
  numberHolders?: { name: string; born: string }[];
  /** Whether patients with a full date of birth were left out, because only a year was given. */
  isYearOnly?: true;
  /** Why no institution could be checked. */
  failure: 'limit' | 'unavailable' | null;
  limit: IdentityLimit | null;
  /** See `isHiddenByNamesake`. */
  isHidden?: true;
  /** Empty if the check failed or found a namesake here. The enrolment then checks again. */
  identifiers: string[];
}

export async function findDuplicates(
  context: WorkerContext,
  profile: Enrolment['profile'],
): Promise<DuplicateFindings> {
  // The rosters come first, so that their failure spends no identity check.
  const numberHolders = await findNumberHolders(context, profile.number);
  return { ...(await checkIdentity(context, profile)), ...(numberHolders.length > 0 && { numberHolders }) };
}

/** Case, spaces and punctuation are ignored, so "p 4411" is "P-4411". */
const plainNumber = (number: string): string => number.replaceAll(/[^\p{L}\p{N}]/gu, '').toUpperCase();

async function findNumberHolders(context: WorkerContext, number: string) {
  const { client, options } = callerOf(context);
  const wanted = plainNumber(number);
  if (wanted === '') return [];
  const entries = (await listRosterEntries(client, options)).filter(
    (one) => plainNumber(one.number) === wanted,
  );
  const holders = new Map(entries.map((one) => [toHex(one.patient), one]));
  return [...holders.values()].map((one) => ({ name: listedName(one), born: one.birthDate }));
}

async function checkIdentity(
  context: WorkerContext,
  profile: Enrolment['profile'],
): Promise<DuplicateFindings> {
  const { client, options } = callerOf(context);
  const { id } = client.keys;
  const identity = { familyName: profile.family, givenNames: profile.given, birthDate: profile.birthDate };
  const names = (found: readonly { institution: Uint8Array }[]): string[] =>
    institutionNames(
      client,
      found.map(({ institution }) => institution),
    );
  try {
    const {
      matches,
      unchecked,
      identifiers,
      limit = null,
      isYearOnly,
    } = await client.identities.check(id, identity, options);
    return {
      matches: names(matches),
      unchecked: names(unchecked),
      ...(isYearOnly && { isYearOnly }),
      failure: null,
      limit,
      ...((await isHiddenByNamesake({ client, options }, identifiers)) && { isHidden: true }),
      identifiers: identifiers.map(toHex),
    };
  } catch (error) {
    if (!(error instanceof ClientError) || error.code !== 'no-access') throw error;
    const failure = error.facts['code'] === 'limit-reached' ? 'limit' : 'unavailable';
    return { matches: [], unchecked: [], failure, limit: limitOfFailure(error), identifiers: [] };
  }
}

/** Enrols the patient, or finishes an earlier attempt. `isKept` is false if this browser has no storage. */
export async function enrol(
  context: WorkerContext,
  enrolment: Enrolment,
): Promise<{ card: string; isKept: boolean; isNamed: boolean; isAnswerRecorded: boolean }> {
  const { client, options } = callerOf(context);
  const { cardRoot, profile, team, stay = false, emergency, alertEmails, identifiers } = enrolment;
  const { isKept } = await updateKeptCards(keysOf(context), (kept) => [
    ...kept.filter((one) => one.cardRoot !== cardRoot),
    enrolment,
  ]);
  const root = parseHexId(cardRoot);
  const init = {
    profile,
    stay,
    emergency,
    ...(alertEmails !== undefined && { alertEmails }),
    team: parseHexId(team.id),
    identifiers: identifiers.map(parseHexId),
    cardRoot: root,
  };
  let isNamed = true;
  try {
    await client.cards.enrol(init, options);
  } catch (error) {
    // The patient is enrolled and needs the card, even though the team still has to record the name.
    if (!hasReason(error, 'enrolment-unfinished')) throw error;
    isNamed = false;
  }
  const card = encodeCard(client.chainId, deriveCardKeys(client.backend, root).id, root);
  // This throws if the card was blocked or replaced since the first attempt.
  const patient = await client.cards.patientOf(card, options);
  const isAnswerRecorded =
    alertEmails === undefined || (await client.alerts.notices(patient, options)).isChosen;
  return { card, isKept, isNamed, isAnswerRecorded };
}

export async function forgetEnrolment(
  context: WorkerContext,
  { cardRoot }: { cardRoot: string },
): Promise<true> {
  await updateKeptCards(keysOf(context), (kept) => kept.filter((one) => one.cardRoot !== cardRoot));
  return true;
}

import { equalBytes, toHex } from '#crypto';
import { compareBirthDates } from '#client/clinical';
import {
  findErasedPatients,
  isInCharge,
  listedName,
  loadCachedView,
  mapConcurrently,
  mapPerClient,
  saveCachedView,
  sharesAmong,
  withView,
  type IdentityLimit,
  type PhrClient,
} from '#client/sdk';
import { listRosterEntries } from '../desk/rosters.ts';
import { institutionDisplayName, institutionNames, isPresentPatient, parseHexId } from '../directory.ts';
import { tryLoadPatientIdentity, type PatientIdentityView } from '../record/patient-identity.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { careIndex } from '../care-index.ts';
import { listChartAccess, patientsWith } from '../record/chart-access.ts';

/** Up to this many patients, checking rights one by one is cheaper than loading the doctor's patient list. */
const CHECKED_SINGLY_MAX = 4;

/**
 * The names of the given patients, keyed by id. Only patients whose records this doctor may read are
 * included.
 */
async function patientsByName(
  context: WorkerContext,
  ids: readonly string[],
): Promise<Map<string, PatientIdentityView>> {
  const distinct = [...new Set(ids)];
  const listed = distinct.length > CHECKED_SINGLY_MAX ? (await careIndex(context)).patients : [];
  const ownPatients = new Set(listed.filter(isInCharge).map(({ id }) => id));
  const others = await patientsWith(
    context,
    'read',
    distinct.filter((id) => !ownPatients.has(id)),
  );
  const mine = distinct.filter((id) => ownPatients.has(id) || others.has(id));
  const named = await Promise.all(
    mine.map(async (id) => [id, await tryLoadPatientIdentity(listChartAccess(context, id))] as const),
  );
  return new Map(named.filter(([, { name }]) => name !== ''));
}

/** The names of these patients in their newest current or past share that has one, by hex id. */
export async function namesInShares(
  { signedIn, signal }: WorkerContext,
  ids: readonly string[],
): Promise<Map<string, PatientIdentityView>> {
  const [{ client }, options] = [signedIn(), withView({ signal })];
  const grants = await client.sharing.receivedOf([...new Set(ids)].map(parseHexId), options);
  const names = new Map<string, PatientIdentityView>();
  await mapConcurrently([...Map.groupBy(grants, ({ patient }) => toHex(patient))], async ([id, own]) => {
    for (const grant of own.toReversed()) {
      const letter = (await sharesAmong(client, [grant], options))[0]?.letter;
      if (!letter?.patient) continue;
      names.set(id, { name: letter.patient, born: letter.born });
      break;
    }
  });
  return names;
}

/** Patients who were approved with this name and date of birth: their numbers, and where they are registered. */
export interface FoundPatients {
  found: { id: string; home: string; isAlias?: true }[];
  /** Institutions whose patients could not all be searched. */
  unchecked: string[];
  limit: IdentityLimit | null;
}

/** The patients whom this doctor has found by name during this sign-in. */
const searched = mapPerClient<PatientIdentityView>();

/** Somebody whom this doctor has found by name in this sign-in. */
export const searchedPatient = (client: PhrClient, id: string): PatientIdentityView | undefined =>
  searched(client).get(id);

/**
 * The name of the encrypted view that stores the names of requested patients, which the requests do not
 * contain.
 */
const ASKED = 'asked 1';
const ASKED_MAX = 500;

/** Undefined if the view cannot be fetched, in which case it must not be replaced. */
const askedPatients = (client: PhrClient): Promise<[string, PatientIdentityView][] | undefined> =>
  loadCachedView<[string, PatientIdentityView][]>(client, ASKED, { mustReachNode: true }).then(
    (view) => view ?? [],
    () => undefined,
  );

/**
 * Saves the name of a requested patient, as typed or as searched for, for the doctor's other devices and
 * later visits.
 */
export async function rememberRequestedPatient(client: PhrClient, id: string, typed: string): Promise<void> {
  const person = typed === '' ? searchedPatient(client, id) : { name: typed, born: '' };
  if (person === undefined) return;
  const others = (await askedPatients(client))?.filter(([other]) => other !== id);
  if (others) saveCachedView(client, ASKED, [[id, person], ...others].slice(0, ASKED_MAX));
}

/** @throws ClientError `input-invalid` without a name or birth date */
export async function findPatient(
  { signedIn, signal }: WorkerContext,
  input: { family: string; given: string; birthDate: string; isEmergency?: boolean },
): Promise<FoundPatients> {
  const { client } = signedIn();
  const identity = { familyName: input.family, givenNames: input.given, birthDate: input.birthDate };
  const emergency = input.isEmergency === true;
  const { matches, unchecked, limit = null } = await client.identities.find(identity, { signal, emergency });
  const own = limit === null ? [] : await findInRosters(client, input, signal);
  const ids = new Map([...matches.map(({ person }) => person), ...own].map((id) => [toHex(id), id]));
  const found = await mapConcurrently([...ids.values()], async (id) => {
    const person = await client.people.find(id, { signal });
    const isThere = isPresentPatient(person);
    const theirs = matches.filter((match) => equalBytes(match.person, id));
    const mark = theirs.length > 0 && theirs.every(({ isAlias }) => isAlias) && { isAlias: true as const };
    return isThere ? [{ id: toHex(id), home: institutionDisplayName(client, person.home), ...mark }] : [];
  });
  const institutions = unchecked.map(({ institution }) => institution);
  const name = listedName(input);
  for (const { id } of found.flat()) searched(client).set(id, { name, born: input.birthDate });
  return { found: found.flat(), unchecked: institutionNames(client, institutions), limit };
}

/**
 * The rate limit protects against guessing strangers, so a rate-limited search still checks the rosters of
 * the doctor's teams.
 */
async function findInRosters(
  client: PhrClient,
  { family, given, birthDate }: { family: string; given: string; birthDate: string },
  signal: AbortSignal,
): Promise<Uint8Array[]> {
  const isSame = (a: string, b: string): boolean =>
    a.trim().localeCompare(b.trim(), 'en', { sensitivity: 'base' }) === 0;
  return (await listRosterEntries(client, { signal }))
    .filter(
      (entry) =>
        ['same', 'compatible'].includes(compareBirthDates(entry.birthDate, birthDate)) &&
        [entry.family, ...(entry.former?.split(', ') ?? [])].some((one) => isSame(one, family)) &&
        isSame(entry.given, given),
    )
    .map(({ patient }) => patient);
}

/**
 * The names of patients who are in the doctor's care, were shared with the doctor, or were found by a search.
 */
export async function namesOfPatients(
  context: WorkerContext,
  ids: readonly string[],
): Promise<Map<string, PatientIdentityView>> {
  const own = await patientsByName(context, ids);
  const others = ids.filter((id) => !own.has(id));
  if (others.length === 0) return own;
  const { client } = context.signedIn();
  const [known, stored = []] = await Promise.all([namesInShares(context, others), askedPatients(client)]);
  const found = searched(client);
  const remembered = new Map([...stored, ...found]);
  const unchecked = others.filter((id) => remembered.has(id) && !known.has(id));
  const erased = await findErasedPatients(client, unchecked.map(parseHexId), { signal: context.signal });
  for (const id of erased) found.delete(id);
  // The view is read again, because a request may have added a name meanwhile.
  const latest = stored.length > 0 ? await askedPatients(client) : undefined;
  const asked = (latest ?? []).filter(([id]) => !erased.has(id));
  // Save again, because a view that is not saved for a month expires.
  if (latest) saveCachedView(client, ASKED, asked);
  return new Map([...asked, ...found, ...known, ...own]);
}

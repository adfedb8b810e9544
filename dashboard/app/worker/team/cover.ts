/**
 * Cover: a colleague stands in for a doctor, with full access to all of the doctor's own and home team
 * patients.
 */
import { equalBytes, fromHex, toHex } from '#crypto';
import {
  positionsOf,
  readCovers,
  rightOf,
  rulesAt,
  standing,
  type Get,
  type Moment,
} from '#consensus/ledger';
import {
  byPersonName,
  ClientError,
  errorFor,
  followState,
  isInCharge,
  loadNames,
  mapConcurrently,
  personOf,
  rememberName,
  type CareIndex,
  type CarePatient,
} from '#client/sdk';
import { careIndex } from '../care-index.ts';
import { lookUpPeople, parseHexId } from '../directory.ts';
import { listChartAccess, requireInCharge } from '../record/chart-access.ts';
import { tryLoadPatientIdentity, type PatientIdentityView } from '../record/patient-identity.ts';
import { callerOf, transaction, type WorkerContext } from '../rpc/context.ts';
import type { SerializedError } from '../rpc/protocol.ts';
import { serializeError } from '../rpc/serialize-error.ts';
import { findEndings, type Ending } from './ended-cover.ts';
import { requireOtherCarer, type DoctorDeparture } from './ending-care.ts';

/** Each patient needs one transaction in flight, and a node accepts at most 64 from one sender. */
const PATIENTS_CONCURRENT = 24;
const NAMES_OPENED_MAX = 50;
/** Failures that would repeat for every patient. */
const STOPPING_CODES: ReadonlySet<string> = new Set(['unreachable', 'timed-out', 'no-keys']);

/** A patient for whom cover was not started or ended. */
export interface LeftOut {
  id: string;
  person: PatientIdentityView;
  /**
   * `rules`: home doctors cannot name cover yet. `keys`: the doctor lacks the patient's keys. `pending`: the
   * change was not tried or did not finish. `shared`: ending this cover would end somebody else's too.
   */
  why: 'rules' | 'keys' | 'pending' | 'shared' | Ending | SerializedError;
}

/** One colleague's cover, as recorded on the ledger. */
export interface Arrangement {
  doctor: string;
  name: string;
  /** False while the colleague is suspended or has left, and therefore covers nobody. */
  isActive: boolean;
  /** Whether the ledger names the colleague as cover for any patient, so that there is cover to end. */
  isNamed: boolean;
  untilMs: number;
  covered: number;
  /** The patients who are covered until another day, because a change of the last day did not finish. Earliest first. */
  otherEnds: { untilMs: number; patients: number }[];
  /** The number of patients whose home team also includes the colleague. They need no cover. */
  inTeam: number;
  leftOut: LeftOut[];
}

export interface CoverOverview {
  /** The number of patients that a new arrangement would apply to. */
  patients: number;
  arrangements: Arrangement[];
}

interface Terms {
  doctor: string;
  untilMs: number;
}

export async function getCoverOverview(context: WorkerContext): Promise<CoverOverview> {
  const index = await careIndex(context);
  const newest = index.patients.flatMap(runningCovers).toSorted((a, b) => a.height - b.height);
  const terms = [...new Map(newest.map((cover) => [cover.doctor, cover])).values()];
  return {
    patients: index.patients.filter(needsCover).length,
    arrangements: await Promise.all(terms.map((one) => describe(context, index, one))),
  };
}

/**
 * Names a colleague as cover for every patient who lacks that cover, unless somebody has ended it for her. Call it again to
 * resume or to change the end.
 */
export async function arrangeCover(context: WorkerContext, terms: Terms): Promise<Arrangement> {
  const { client } = context.signedIn();
  const index = await careIndex(context);
  const statusOf = await readStatus(context, index, terms);
  const pending = index.patients.filter(
    (one) => needsCover(one) && ['pending', 'other-end'].includes(statusOf(one)),
  );
  const init = { doctors: [parseHexId(terms.doctor)], untilMs: terms.untilMs };
  const named = new Set(coveredBy(index, terms.doctor).map(({ id }) => id));
  const options = { signal: context.signal };
  const failures = await forEachPatient(context, pending, async (patient) => {
    // A large practice takes minutes, in which a patient may end the cover that is being changed.
    const hasEnded =
      named.has(toHex(patient)) &&
      !(await client.guardians.covers(patient, options)).some(({ doctor }) => toHex(doctor) === terms.doctor);
    if (!hasEnded) await client.guardians.cover({ ...init, patient }, options);
  });
  const result = await describe(context, await careIndex(context), terms);
  return {
    ...result,
    leftOut: result.leftOut.map((one) => ({ ...one, why: failures.get(one.id) ?? one.why })),
  };
}

/** Names the colleague again for one patient, for whom somebody had ended his access. */
export const restoreCover = transaction(({ client, options }, input: Terms & { patient: string }) =>
  client.guardians.cover(
    { patient: parseHexId(input.patient), doctors: [parseHexId(input.doctor)], untilMs: input.untilMs },
    options,
  ),
);

/** Ends all cover that this doctor gave the colleague, and returns the patients for whom that failed. */
export async function endAllCover(context: WorkerContext, input: { doctor: string }): Promise<LeftOut[]> {
  const { client } = context.signedIn();
  const options = { signal: context.signal };
  const covered = coveredBy(await careIndex(context), input.doctor);
  const me = toHex(client.keys.id);
  const shared = await followState(
    client,
    (get, block) =>
      new Set(
        covered.filter(({ id }) => endsOtherCover(get, block, { ...input, patient: id, me, seen: [] })),
      ),
    options,
  );
  const failures = await forEachPatient(
    context,
    covered.filter((one) => !shared.has(one)),
    (patient) => client.guardians.endCover(patient, parseHexId(input.doctor), options),
  );
  return covered.flatMap((one) => {
    const why = shared.has(one) ? 'shared' : failures.get(one.id);
    return why === undefined ? [] : { id: one.id, person: personOf(one), why };
  });
}

/** Whether ending a doctor's cover also ends one that was named by somebody other than the user and those in `seen`. */
function endsOtherCover(
  get: Get,
  block: Moment,
  { patient, doctor, me, seen }: DoctorDeparture & { me: string; seen: readonly string[] },
): boolean {
  const hasOther = readCovers(get, fromHex(patient)).some(
    (one) =>
      toHex(one.doctor) === doctor && block.timeMs < one.untilMs && ![me, ...seen].includes(toHex(one.by)),
  );
  return (
    hasOther && (doctor === me || standing(get, fromHex(patient), fromHex(me), block).acts.has('end-access'))
  );
}

const runningCovers = ({ facts }: CarePatient) =>
  (facts.namedCovers ?? []).filter(({ untilMs }) => Date.now() < untilMs);

const coveredBy = ({ patients }: CareIndex, colleague: string): CarePatient[] =>
  patients.filter((one) => runningCovers(one).some(({ doctor }) => doctor === colleague));

const homeTeamOf = ({ facts }: CarePatient): string | undefined =>
  facts.periods.find(({ untilMs }) => untilMs === null)?.team;

const isOwnPatient = ({ facts: { own } }: CarePatient): boolean =>
  own?.status === 'active' && own.isCovering !== true;

/**
 * Whether cover applies to this patient. A ward's patients stay with the ward, and a covering doctor cannot
 * delegate cover further.
 */
const needsCover = (one: CarePatient): boolean =>
  !one.facts.isClosed && (isOwnPatient(one) || homeTeamOf(one) !== undefined);

type Status = 'covered' | 'other-end' | 'in-team' | 'rules' | 'keys' | 'pending' | Ending;

async function readStatus(
  context: WorkerContext,
  index: CareIndex,
  { doctor, untilMs }: Terms,
): Promise<(patient: CarePatient) => Status> {
  const { client, options } = callerOf(context);
  const [teams, rules] = await Promise.all([
    client.teams.find(
      index.teams.map(({ id }) => fromHex(id)),
      options,
    ),
    followState(client, (get, { height }) => rulesAt(get, height + 1), options),
  ]);
  const sharedTeams = new Set(
    teams.flatMap(({ id, members }) =>
      members.some(({ person }) => toHex(person) === doctor) ? toHex(id) : [],
    ),
  );
  const mayHomeDoctor = rules >= (rightOf('home-doctor', 'name-cover')?.since ?? 1);
  const statusOf = (patient: CarePatient): Status => {
    const cover = runningCovers(patient).find((one) => one.doctor === doctor);
    if (cover?.hasKeys) return cover.untilMs === untilMs ? 'covered' : 'other-end';
    const homeTeam = homeTeamOf(patient);
    if (cover === undefined && sharedTeams.has(homeTeam ?? '')) return 'in-team';
    if (homeTeam === undefined) return isInCharge(patient) ? 'pending' : 'keys';
    return mayHomeDoctor || isOwnPatient(patient) ? 'pending' : 'rules';
  };
  const covered = new Set(coveredBy(index, doctor).map(({ id }) => id));
  const uncovered = index.patients.flatMap((one) =>
    needsCover(one) && !covered.has(one.id) && statusOf(one) === 'pending' ? one.id : [],
  );
  const endings = await findEndings({ client, options }, parseHexId(doctor), {
    covered: [...covered],
    uncovered,
  });
  return (patient) => endings.get(patient.id) ?? statusOf(patient);
}

async function describe(context: WorkerContext, index: CareIndex, terms: Terms): Promise<Arrangement> {
  const { client, options } = callerOf(context);
  const { doctor, untilMs } = terms;
  const [statusOf, who, colleague] = await Promise.all([
    readStatus(context, index, terms),
    lookUpPeople(client, [doctor], options),
    client.people.find(parseHexId(doctor), options),
  ]);
  const statuses = index.patients
    .filter(needsCover)
    .map((patient) => ({ patient, status: statusOf(patient) }));
  const missing = statuses.flatMap(({ patient, status }) =>
    status === 'covered' || status === 'other-end' || status === 'in-team' ? [] : { patient, why: status },
  );
  const ends = statuses.flatMap(({ patient, status }) =>
    status === 'other-end' ? runningCovers(patient).filter((one) => one.doctor === doctor) : [],
  );
  await nameEach(
    context,
    index,
    missing.map(({ patient }) => patient),
  );
  return {
    doctor,
    name: who(doctor).name,
    isActive: colleague?.status === 'active',
    isNamed: coveredBy(index, doctor).length > 0,
    untilMs,
    covered: statuses.filter(({ status }) => status === 'covered').length,
    otherEnds: [...Map.groupBy(ends, (one) => one.untilMs)]
      .map(([endMs, { length }]) => ({ untilMs: endMs, patients: length }))
      .toSorted((a, b) => a.untilMs - b.untilMs),
    inTeam: statuses.filter(({ status }) => status === 'in-team').length,
    leftOut: missing
      .map(({ patient, why }) => ({ id: patient.id, person: personOf(patient), why }))
      .toSorted((a, b) => byPersonName(a.person, b.person)),
  };
}

/**
 * Looks up the patients' names. A team patient who is in no roster must be unlocked for this, so only the
 * first few are looked up.
 */
async function nameEach(
  context: WorkerContext,
  index: CareIndex,
  patients: readonly CarePatient[],
): Promise<void> {
  await loadNames(index, patients, { signal: context.signal });
  const unnamed = patients
    .slice(0, NAMES_OPENED_MAX)
    .filter((one) => personOf(one).name === '' && one.facts.periods.length > 0);
  await mapConcurrently(unnamed, async (one) =>
    rememberName(one, await tryLoadPatientIdentity(listChartAccess(context, one.id))),
  );
  if (unnamed.length > 0) index.save(unnamed.length);
}

/** A failure for one patient does not stop the others. Returns the failures by patient. */
async function forEachPatient(
  context: WorkerContext,
  patients: readonly CarePatient[],
  act: (patient: Uint8Array) => Promise<unknown>,
): Promise<Map<string, SerializedError>> {
  const failures = new Map<string, SerializedError>();
  let done = 0;
  const run = async ({ id }: CarePatient): Promise<void> => {
    await act(fromHex(id)).catch((error: unknown) => {
      if (!(error instanceof ClientError) || context.signal.aborted || STOPPING_CODES.has(error.code))
        throw error;
      failures.set(id, serializeError(error));
    });
    context.progress({ what: 'patients', done: (done += 1), total: patients.length });
  };
  context.progress({ what: 'patients', done, total: patients.length });
  await mapConcurrently(patients, run, PATIENTS_CONCURRENT);
  return failures;
}

/** The doctors who cover for one patient, shown in the chart. */
export async function listCover(context: WorkerContext, input: { patient: string }) {
  const { client, patient, options, acts } = await requireInCharge(context, input.patient);
  const covers = await followState(
    client,
    (get, { timeMs }) => {
      const covering = positionsOf(get, patient, { timeMs, isWanted: (ground) => ground === 'cover' });
      return readCovers(get, patient).filter(
        ({ doctor, untilMs }) =>
          timeMs < untilMs && covering.some(({ person }) => equalBytes(person, doctor)),
      );
    },
    options,
  );
  const who = await lookUpPeople(
    client,
    covers.map(({ doctor }) => doctor),
    options,
  );
  return {
    canName: acts.includes('name-cover'),
    rows: covers.map(({ doctor, by, untilMs }) => ({
      id: toHex(doctor),
      by: toHex(by),
      name: who(doctor).name,
      untilMs,
      canEnd: acts.includes('end-access') || [doctor, by].some((id) => equalBytes(id, client.keys.id)),
    })),
  };
}

/** `seen`: those who had named this doctor in the list that was shown. */
export const endCover = transaction(
  async ({ client, options }, input: DoctorDeparture & { seen?: string[] }) => {
    const { seen } = input;
    const me = toHex(client.keys.id);
    if (
      seen &&
      (await followState(client, (get, block) => endsOtherCover(get, block, { ...input, me, seen }), options))
    )
      throw errorFor('cover-changed');
    await requireOtherCarer({ client, options }, input);
    return await client.guardians.endCover(parseHexId(input.patient), parseHexId(input.doctor), options);
  },
);

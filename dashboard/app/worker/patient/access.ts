/**
 * The calls for the "Who can read my record" page: the SDK's access list with names, and the actions that
 * change it. Ids are hex.
 */
import { toHex } from '#crypto';
import {
  ignoreEnded,
  mapConcurrently,
  tolerateFailure,
  type AccessList,
  type PersonAccess,
} from '#client/sdk';
import { lookUpPeople, parseHexId } from '../directory.ts';
import { guardianshipRow } from '../guardianships.ts';
import { chartOf, readingContext, type ChartAccess } from '../record/chart-access.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import { departure, transaction, type WorkerContext } from '../rpc/context.ts';
import { areTeamsAvailable, byName, lookUpTeams } from '../team/teams.ts';
import { grantRows } from './sharing.ts';
import { readDependencies } from './dependencies.ts';
import { decidesErasureAlone } from './own-erasure.ts';

export async function getAccessList(context: WorkerContext, whose?: WriteTarget) {
  const chart = await requireWriteAccess(readingContext(context), whose?.patient);
  const { client, patient, options } = chart;
  const list = await chartOf(chart).accessList(options);
  const { doctors, covers, guardians, teams, emergencies, dormantTeam, barredTeams } = list;
  const people = [
    ...doctors,
    ...guardians,
    ...covers,
    ...emergencies,
    ...teams.flatMap(({ members }) => members),
  ];
  const ids = [...people.map(({ person }) => person), ...covers.flatMap(({ namedBy }) => namedBy)];
  const teamIds = [...teams, ...(dormantTeam ? [dormantTeam] : [])].map(({ team }) => team);
  const isReferred =
    teams.some(({ ground, untilMs }) => ground !== 'emergency' && untilMs !== null) &&
    teams.some(({ untilMs }) => untilMs === null);
  const [who, teamOf, shares, hasTeams, head, erasures, decidesAlone, referred, dependencies] =
    await Promise.all([
      lookUpPeople(client, ids, options),
      lookUpTeams(client, [...teamIds, ...barredTeams], options),
      grantRows(chart, list.shares),
      areTeamsAvailable(client, options),
      client.head(options),
      client.erasure.requests(patient, options),
      decidesErasureAlone(chart),
      isReferred ? client.referrals.list({ patient }, options).catch(tolerateFailure(options)) : undefined,
      readDependencies(chart, list),
    ]);
  const named = ({ person, reads, obstacle }: PersonAccess) => {
    const { id, name, home } = who(person);
    return { id, name, home, reads, obstacle };
  };
  const reader = context.signedIn().person;
  return {
    patient: toHex(patient),
    doctors: doctors.map((one) => ({ ...named(one), status: one.status, whoCanEnd: one.whoCanEnd })),
    covers: covers.map((one) => ({
      ...named(one),
      namedBy: one.namedBy.map(who).filter(({ role }) => role === 'doctor'),
      untilMs: one.untilMs,
      whoCanEnd: one.whoCanEnd,
    })),
    guardians: await mapConcurrently(guardians, async (one) => {
      const isReader = toHex(one.guardian) === reader.id;
      // Only the two parties to a guardianship can read each other's names, so a guardian cannot see the
      // names of other guardians.
      const name = whose?.patient ? '' : await client.guardians.otherName(one, options).catch(() => '');
      return {
        ...guardianshipRow(patient, one, head.time),
        ...named(one),
        name: isReader ? reader.name : name,
        isReader,
        whoCanEnd: one.whoCanEnd,
      };
    }),
    /** Whether the network has teams and cards. */
    hasTeams,
    teams: teams.map(({ team, scope, ground, sinceMs, untilMs, members, whoCanEnd, canBar }, i) => ({
      ...teamOf(team),
      scope,
      ground,
      sinceMs,
      untilMs,
      isOngoing: referred?.referrals.some((one) => one.isOngoing && toHex(one.team) === toHex(team)) === true,
      members: members.map((one) => ({ ...named(one), job: one.job })).toSorted(byName),
      whoCanEnd,
      canBar,
      dependsOn: dependencies.teams[i] ?? [],
    })),
    dormantTeam: dormantTeam && { ...teamOf(dormantTeam.team), canBar: dormantTeam.canBar },
    barredTeams: barredTeams.map(teamOf),
    shares: list.shares.flatMap(({ obstacle, whoCanEnd }, i) => {
      const row = shares[i];
      return row ? { ...row, obstacle, whoCanEnd, dependsOn: dependencies.shares[i] ?? [] } : [];
    }),
    emergencies: emergencies.map((one) => ({
      ...named(one),
      emergency: toHex(one.id),
      untilMs: one.untilMs,
      whoCanEnd: one.whoCanEnd,
    })),
    emergencyAccess: list.emergencyAccess,
    devices: list.devices.map(({ id, whoCanEnd }) => ({ id: toHex(id), whoCanEnd })),
    hasCard: list.hasCard,
    duplicates: await mapConcurrently(list.duplicates, (one) => duplicateRow(chart, one)),
    decidesErasureAlone: decidesAlone,
    erasure: erasures.some(({ records }) => records === null) ? ('requested' as const) : list.erasure,
  };
}

const readersAmong = (people: readonly PersonAccess[]): Uint8Array[] =>
  people.flatMap(({ person, reads }) => (reads ? [person] : []));

/** A merged duplicate with the teams and the people who can read it. */
async function duplicateRow({ client, options }: ChartAccess, duplicate: AccessList['duplicates'][number]) {
  const { doctors, covers, guardians, emergencies, teams, shares } = duplicate;
  const people = [
    ...readersAmong([...doctors, ...covers, ...guardians, ...emergencies]),
    ...shares.flatMap(({ delegate, obstacle }) => (obstacle ? [] : [delegate])),
  ];
  const [who, teamOf] = await Promise.all([
    lookUpPeople(client, [...people, ...teams.flatMap(({ members }) => readersAmong(members))], options),
    lookUpTeams(
      client,
      teams.map(({ team }) => team),
      options,
    ),
  ]);
  const readers = [
    ...teams.map(({ team, members }) => ({ ...teamOf(team), members: readersAmong(members).map(who) })),
    ...new Map(people.map((id) => [toHex(id), { ...who(id), members: [] }])).values(),
  ];
  return { patient: toHex(duplicate.patient), erasableFromMs: duplicate.erasableFromMs, readers };
}

/** Gives the keys to a doctor. The patient's name is written into the record first, so that the doctor sees it. */
export const acceptDoctor = transaction(
  ({ client, options }, { doctor, patient }: WriteTarget & { doctor: string }) =>
    client.care.acceptAssignment(parseHexId(doctor), {
      ...options,
      writeName: true,
      patient: patient ? parseHexId(patient) : client.keys.id,
    }),
);

interface EndAccessInput extends WriteTarget {
  kind: 'doctor' | 'cover' | 'guardian' | 'team';
  id: string;
}

/**
 * Ends a key holder's access and replaces the keys immediately, so that the old keys cannot open even a
 * device's next reading.
 */
export const endAccess = departure(async ({ client, options }, input: EndAccessInput) => {
  const [id, patient] = [parseHexId(input.id), input.patient ? parseHexId(input.patient) : client.keys.id];
  const { care, guardians, carePeriods } = client;
  const ending = {
    doctor: () => care.endAssignment(patient, id, options),
    cover: () => guardians.endCover(patient, id, options),
    guardian: () => guardians.end(patient, id, options),
    team: () => carePeriods.end(patient, id, options),
  }[input.kind]();
  // When a patient removes their own doctor, the SDK replaces the keys.
  if (input.kind === 'doctor' && !input.patient) return await ending;
  await ending.catch(ignoreEnded);
  const { hasKeys } = await care.standing(patient, options);
  const canRenew = hasKeys && (await care.fetchKeys(patient, options)).categories.length > 0;
  return await (canRenew ? care.startGeneration(patient, undefined, options) : ending);
});

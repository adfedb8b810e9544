/** Warns before care expires, and tells a team and the patient's home team when its care has lapsed without a discharge. */
import { DAY_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import {
  readAudit,
  readAuditCount,
  readCare,
  readPerson,
  STATE,
  stateKeys,
  type Get,
} from '#consensus/ledger';
import { nowOf } from '../../../network/environment.ts';
import { followState } from '../../../network/ledger/follow-state.ts';
import { mapConcurrently } from '../../../network/transport/concurrency.ts';
import { tolerateFailure } from '../../../network/transport/tolerate-failure.ts';
import { reuse, stateMark } from '../../../reading/cache/reuse.ts';
import { teamNameOf } from '../../referrals/read-referrals.ts';
import { caredUntilMs } from '../../teams/last-care.ts';
import type { PatientDetails } from '../../teams/patient-details.ts';
import type { CarePatient } from '../care-index.ts';
import type { CareRenewal, OtherTeam, WorkItem, WorkSubject } from '../items.ts';
import { loadRosterNames, personOf } from '../patient-names.ts';
import { subjectOf, type WorkRun, type WorkSource } from '../source.ts';
import { clinicalPeriods } from '../tasks/find-tasks.ts';
import { nameSubjects, taskSubject } from '../tasks/subjects.ts';
import type { Candidate } from '../watched-charts.ts';
import {
  LAPSE_LISTED_MS,
  limitedCare,
  readLapses,
  type LapsedCare,
  type LimitedCare,
} from './lapsed-care.ts';
import { readRenewal } from './renewal.ts';
import {
  hasConnectedDevice,
  hasLeftAfterStay,
  isMonitoring,
  lastWriteMs,
  readTeamWrites,
  type TeamWrite,
} from './finished-stay.ts';

const END_WARNING_MS = 7 * DAY_MS;
/** Patients checked concurrently, so that their state reads share requests. */
const CHECKS_CONCURRENT = 96;
/** How many of the newest audit lines are searched for a discharge that the clinician did not see. */
const AUDIT_LINES_MAX = 128;

interface Ending {
  readonly subject: WorkSubject;
  /** Set while the patient's name can be read. */
  readonly entry?: CarePatient | undefined;
  readonly timeMs: number;
  readonly isLastCare: boolean;
  readonly renewal?: CareRenewal | undefined;
  readonly otherTeam?: OtherTeam;
}

export const endingCare: WorkSource = {
  async find(run) {
    const { index } = run;
    const isWanted = ({ patient }: LimitedCare): boolean => (run.patient ?? patient) === patient;
    const due = index.patients.flatMap((entry) =>
      limitedCare(entry.id, clinicalPeriods(index, entry))
        .filter((care) => isWanted(care) && isDue(run, care.untilMs))
        .map((care) => ({ entry, care })),
    );
    const lapses = index.lapses.filter((one) => isWanted(one) && one.isListed !== false);
    const found = await Promise.all([
      mapConcurrently(due, ({ entry, care }) => teamEnding(run, entry, care), CHECKS_CONCURRENT),
      mapConcurrently(lapses, (lapse) => lapsedEnding(run, lapse), CHECKS_CONCURRENT),
      Promise.all(run.charts.map((candidate) => personalEnding(run, candidate))),
    ]);
    const endings = found.flat().filter((one) => one !== undefined);
    await loadNames(
      run,
      endings.flatMap(({ entry }) => entry ?? []),
    );
    return { items: endings.map((one) => itemOf(one, nowOf(run.client))), unchecked: [] };
  },
};

function isDue({ client, wakeAt }: WorkRun, endsMs: number): boolean {
  if (nowOf(client) >= endsMs - END_WARNING_MS) return true;
  wakeAt(endsMs - END_WARNING_MS);
  return false;
}

/** The end of a cover or share that is her last care, or of a treating share that brings a device's alerts. */
async function personalEnding(run: WorkRun, candidate: Candidate): Promise<Ending | undefined> {
  const { chart, entry, facts, lastCareEndsMs, expiresAtMs = Infinity } = candidate;
  if (lastCareEndsMs !== undefined) {
    const isTeams =
      entry && clinicalPeriods(run.index, entry).some(({ untilMs }) => untilMs === lastCareEndsMs);
    if (isTeams || !isDue(run, lastCareEndsMs)) return undefined;
    return { subject: subjectOf(chart), entry, timeMs: lastCareEndsMs, isLastCare: true };
  }
  if (!chart.mayTreat || !candidate.isMonitoring || !facts.hasDevice || !isDue(run, expiresAtMs))
    return undefined;
  const outlasts = (other: Candidate): boolean =>
    other.chart.patient === chart.patient &&
    other.isMonitoring === true &&
    (other.expiresAtMs ?? 0) > expiresAtMs;
  if (run.charts.some(outlasts)) return undefined;
  const { client, options } = run;
  const isMonitored = await reuse(client, { name: `monitored ${chart.patient}`, mark: facts.revision }, () =>
    followState(client, (get) => hasConnectedDevice(get, fromHex(chart.patient)), options),
  );
  return isMonitored ? { subject: subjectOf(chart), timeMs: expiresAtMs, isLastCare: false } : undefined;
}

async function teamEnding(run: WorkRun, entry: CarePatient, care: LimitedCare): Promise<Ending | undefined> {
  const { client, index } = run;
  const { temporaryCare, revision } = entry.facts;
  const isLastCare = temporaryCare?.endsMs === care.untilMs;
  const nowMs = nowOf(client);
  // A request for an extension puts her on the change list, but changes none of her facts.
  const mark = [revision, index.changeOf(entry), nowMs < care.untilMs].join();
  const read = (get: Get) => ({
    isMonitored: isMonitoring(get, care),
    writes: readTeamWrites(get, care),
    renewal: readRenewal(get, care, nowMs),
  });
  const { isMonitored, writes, renewal } = await reuse(
    client,
    { name: `ending ${care.patient} ${care.team}`, mark },
    () => followState(client, read, { ...run.options, known: index.known }),
  );
  const writtenMs = lastWriteMs(writes);
  const token = [care.untilMs, entry.facts.erasures, writtenMs].join();
  if (writes.length > 0 && !isMonitored && entry.stays?.[care.team]?.token !== token) {
    const options = { ...run.options, known: index.known };
    const hasLeft = await checkStay(run, care, writes).catch(tolerateFailure(options));
    const stay = {
      token: hasLeft === undefined ? '' : token,
      untilMs: care.untilMs,
      writtenMs,
      hasLeft: hasLeft === true,
    };
    entry.stays = { ...entry.stays, [care.team]: stay };
    index.save(1);
  }
  const isListed = renewal && (isMonitored || writes.length === 0 || !entry.stays?.[care.team]?.hasLeft);
  if (!isLastCare && !isListed) return undefined;
  return { subject: taskSubject(entry), entry, timeMs: care.untilMs, isLastCare, renewal };
}

/**
 * Whether she has left after a stay. The first member to find that notes it in the roster, because colleagues who are away until
 * the care has ended cannot open the chart any more.
 */
async function checkStay(run: WorkRun, care: LimitedCare, writes: readonly TeamWrite[]): Promise<boolean> {
  const { client, index, options } = run;
  const mark = stayMark(care, writes);
  if ((await rosterEntryOf(run, care))?.finishedStay === mark) return true;
  const hasLeft = await hasLeftAfterStay(client, care, writes, { ...options, known: index.known });
  if (hasLeft) await client.roster.noteFinishedStay(fromHex(care.team), fromHex(care.patient), mark, options);
  return hasLeft;
}

/** A later write of the team, or a new end of its care, outdates the mark. */
const stayMark = ({ untilMs }: LimitedCare, writes: readonly TeamWrite[]): string =>
  `${untilMs}/${lastWriteMs(writes)}`;

async function rosterEntryOf(
  { client, options }: WorkRun,
  { team, patient }: LimitedCare,
): Promise<PatientDetails | undefined> {
  const [entry] =
    (await client.roster
      .details(fromHex(team), [fromHex(patient)], options)
      .catch(tolerateFailure(options))) ?? [];
  return typeof entry === 'object' ? entry : undefined;
}

/** The team's change list has stopped naming her, so each refresh proves the two entries that can close the row. */
async function lapsedEnding(run: WorkRun, lapse: LapsedCare): Promise<Ending | undefined> {
  const { client, index } = run;
  const [patient, options] = [fromHex(lapse.patient), { ...run.options, known: new Map() }];
  const isOwn = index.teams.some(({ id, job }) => id === lapse.team && job !== 'receptionist');
  const mark = await stateMark(client, [stateKeys.person(patient), STATE.care.key(patient)], options);
  const name = `lapse ${lapse.patient} ${lapse.team} ${lapse.untilMs}`;
  const found = await reuse(client, { name, mark }, async () => {
    const read = await followState(
      client,
      (get, block) => ({
        isEnded: wasEnded(get, lapse),
        isMonitored: isOwn && isMonitoring(get, lapse),
        writes: readTeamWrites(get, lapse),
        auditCount: readAuditCount(get, patient),
        isLastCare: caredUntilMs(get, patient, block) === 0,
        renewal: readRenewal(get, lapse, Infinity),
      }),
      options,
    );
    const details = isOwn && !read.isEnded ? await rosterEntryOf(run, lapse) : undefined;
    const hasLeft = async (): Promise<boolean | undefined> =>
      isOwn
        ? lapse.stayWrittenMs === lastWriteMs(read.writes) ||
          details?.finishedStay === stayMark(lapse, read.writes)
        : await hasLeftAfterStay(client, lapse, read.writes, options).catch(tolerateFailure(options));
    lapse.isListed = !read.isEnded && (read.isMonitored || read.writes.length === 0 || !(await hasLeft()));
    lapse.auditCount = read.auditCount;
    if (!lapse.isListed) delete lapse.names;
    else if (details && personOf(lapse.names ?? {}).name === '')
      lapse.names = { rosters: { [lapse.team]: { link: '', details } } };
    index.save(0);
    const [team] = isOwn || !lapse.isListed ? [] : await client.teams.find([fromHex(lapse.team)], options);
    return { ...read, isListed: lapse.isListed, teamName: teamNameOf(lapse.team, team) };
  });
  if (!found.isListed) return undefined;
  run.wakeAt(lapse.untilMs + LAPSE_LISTED_MS);
  const subject = { patient, person: personOf(lapse.names ?? {}), via: 'team' } as const;
  const ending = { subject, timeMs: lapse.untilMs, isLastCare: found.isLastCare };
  if (isOwn) return { ...ending, renewal: found.renewal };
  return {
    ...ending,
    entry: index.find(lapse.patient),
    otherTeam: { id: fromHex(lapse.team), name: found.teamName },
  };
}

/** Whether somebody ended the care on purpose: by a discharge or a bar, or by closing or erasing the record. */
function wasEnded(get: Get, lapse: LapsedCare): boolean {
  const patient = fromHex(lapse.patient);
  if (readPerson(get, patient)?.status === 'revoked' || readCare(get, patient).closure !== null) return true;
  if (readLapses(get, lapse.patient, lapse.untilMs).some(({ team }) => team === lapse.team)) return false;
  const count = readAuditCount(get, patient);
  return Array.from({ length: Math.min(count - lapse.auditCount, AUDIT_LINES_MAX) }, (_, i) =>
    readAudit(get, patient, count - 1 - i),
  ).some((line) => line?.kind === 'care.end' && line.subject !== null && toHex(line.subject) === lapse.team);
}

/** A record without a name is searched only once an hour. */
async function loadNames(run: WorkRun, entries: readonly CarePatient[]): Promise<void> {
  await loadRosterNames(run.index, entries, run.options);
  const unnamed = entries.filter((entry) => personOf(entry).name === '');
  await mapConcurrently(unnamed, (entry) =>
    reuse(run.client, { name: `name ${entry.id}`, mark: entry.facts.erasures }, async () => {
      await nameSubjects(run, [entry]);
      run.index.save(0);
    }),
  );
}

const APPROVERS = {
  doctor: 'a doctor of the team',
  administrator: 'an administrator',
  'outside-administrator': 'an administrator of another institution',
};

function itemOf({ subject, entry, timeMs, isLastCare, renewal, otherTeam }: Ending, nowMs: number): WorkItem {
  const hasEnded = nowMs >= timeMs;
  const missing = renewal?.missingApprovals.map((one) => APPROVERS[one]) ?? [];
  const text = [
    otherTeam
      ? `The care of ${otherTeam.name} has ended without a discharge`
      : `${hasEnded ? 'Care has ended' : 'Care ends soon'}${isLastCare ? ', and nobody takes over' : ''}`,
    missing.length > 0 && `an extension needs the approval of ${missing.join(' and ')}`,
    renewal?.hasCard && 'scanning the card renews the care',
  ];
  const id = [
    'care-ending',
    toHex(subject.patient),
    timeMs,
    renewal && toHex(renewal.team),
    otherTeam && toHex(otherTeam.id),
    hasEnded && 'ended',
  ];
  return {
    ...subject,
    ...(entry && { person: personOf(entry) }),
    kind: 'care-ending',
    id: id.filter(Boolean).join('/'),
    text: text.filter(Boolean).join('; '),
    timeMs,
    isUrgent: false,
    isLastCare,
    hasEnded,
    ...(renewal && { renewal }),
    ...(otherTeam && { otherTeam }),
  };
}

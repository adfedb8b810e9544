/** Warns before care expires that somebody relies on, and says when a team's care has lapsed. */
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
import { caredUntilMs } from '../../teams/last-care.ts';
import type { CarePatient } from '../care-index.ts';
import type { CareRenewal, WorkItem, WorkSubject } from '../items.ts';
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
  isAtWork,
  isMonitoring,
  readTeamWrites,
  RECENT_WORK_MS,
} from './team-work.ts';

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
  const { temporaryCare, hasDevice, writtenMs, revision } = entry.facts;
  const isLastCare = temporaryCare?.endsMs === care.untilMs;
  if (!isLastCare && !hasDevice && writtenMs < care.untilMs - RECENT_WORK_MS) return undefined;
  const nowMs = nowOf(client);
  // A request for an extension puts her on the change list, but changes none of her facts.
  const mark = [revision, index.changeOf(entry), nowMs < care.untilMs].join();
  const read = (get: Get) => ({
    isWorking: isAtWork(get, care),
    isMonitored: isMonitoring(get, care),
    writes: readTeamWrites(get, care),
    renewal: readRenewal(get, care, nowMs),
  });
  const { isWorking, isMonitored, writes, renewal } = await reuse(
    client,
    { name: `ending ${care.patient} ${care.team}`, mark },
    () => followState(client, read, { ...run.options, known: index.known }),
  );
  const lastWriteMs = Math.max(0, ...writes.map(({ timeMs }) => timeMs));
  const token = [care.untilMs, entry.facts.erasures, lastWriteMs].join();
  if (isWorking && !isMonitored && entry.stays?.[care.team]?.token !== token) {
    const options = { ...run.options, known: index.known };
    const hasLeft =
      care.scope === 'full' &&
      (await hasLeftAfterStay(client, care, writes, options).catch(tolerateFailure(options)));
    const stay = {
      token: hasLeft === undefined ? '' : token,
      untilMs: care.untilMs,
      writtenMs: lastWriteMs,
      hasLeft: hasLeft === true,
    };
    entry.stays = { ...entry.stays, [care.team]: stay };
    index.save(1);
  }
  const isReliedOn = isWorking && renewal && (isMonitored || !entry.stays?.[care.team]?.hasLeft);
  if (!isLastCare && !isReliedOn) return undefined;
  return { subject: taskSubject(entry), entry, timeMs: care.untilMs, isLastCare, renewal };
}

/** The team's change list has stopped naming her, so each refresh proves the two entries that can close the row. */
async function lapsedEnding(run: WorkRun, lapse: LapsedCare): Promise<Ending | undefined> {
  const { client, index } = run;
  const [patient, options] = [fromHex(lapse.patient), { ...run.options, known: new Map() }];
  const mark = await stateMark(client, [stateKeys.person(patient), STATE.care.key(patient)], options);
  const name = `lapse ${lapse.patient} ${lapse.team} ${lapse.untilMs}`;
  const found = await reuse(client, { name, mark }, async () => {
    const read = await followState(
      client,
      (get, block) => ({
        isListed: (lapse.isListed ?? isAtWork(get, lapse, lapse.stayWrittenMs)) && !wasEnded(get, lapse),
        auditCount: readAuditCount(get, patient),
        isLastCare: caredUntilMs(get, patient, block) === 0,
        renewal: readRenewal(get, lapse, Infinity),
      }),
      options,
    );
    [lapse.isListed, lapse.auditCount] = [read.isListed, read.auditCount];
    if (!read.isListed) delete lapse.names;
    else if (personOf(lapse.names ?? {}).name === '') {
      const [details] =
        (await client.roster
          .details(fromHex(lapse.team), [patient], options)
          .catch(tolerateFailure(options))) ?? [];
      if (typeof details === 'object') lapse.names = { rosters: { [lapse.team]: { link: '', details } } };
    }
    index.save(0);
    return read;
  });
  if (!found.isListed) return undefined;
  run.wakeAt(lapse.untilMs + LAPSE_LISTED_MS);
  const subject = { patient, person: personOf(lapse.names ?? {}), via: 'team' } as const;
  return { subject, timeMs: lapse.untilMs, isLastCare: found.isLastCare, renewal: found.renewal };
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

function itemOf({ subject, entry, timeMs, isLastCare, renewal }: Ending, nowMs: number): WorkItem {
  const hasEnded = nowMs >= timeMs;
  const missing = renewal?.missingApprovals.map((one) => APPROVERS[one]) ?? [];
  const text = [
    `${hasEnded ? 'Care has ended' : 'Care ends soon'}${isLastCare ? ', and nobody takes over' : ''}`,
    missing.length > 0 && `an extension needs the approval of ${missing.join(' and ')}`,
    renewal?.hasCard && 'scanning the card renews the care',
  ];
  const id = [
    'care-ending',
    toHex(subject.patient),
    timeMs,
    renewal && toHex(renewal.team),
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
  };
}

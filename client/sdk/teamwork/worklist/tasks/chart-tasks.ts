/** Puts messages, corrections and referrals on the worklist. A chart is searched again only after a change. */
import { DAY_MS, MINUTE_MS } from '#base';
import { fromHex } from '#crypto';
import { nowOf } from '../../../network/environment.ts';
import { mapPerClient } from '../../../reading/cache/per-client.ts';
import type { ChartRecords } from '../../../reading/entries/chart-records.ts';
import { LETTER_LEAD_MS } from '../../referrals/read-referrals.ts';
import { mapConcurrently } from '../../../network/transport/concurrency.ts';
import { tolerateFailure } from '../../../network/transport/tolerate-failure.ts';
import { postponedOf, RECENT_MS } from '../backlog.ts';
import { isInCharge, type CareIndex, type CarePatient } from '../care-index.ts';
import { readCheckStarts } from '../check-start.ts';
import type { WorkRun, WorkSource } from '../source.ts';
import { clinicalPeriods, findTasks, UNREAD_WINDOW_MS, type ChartTasks } from './find-tasks.ts';
import type { TaskItem } from './items.ts';
import { restoredReferral } from './stored-referral.ts';
import { nameSubjects, taskSubject } from './subjects.ts';

/** The last search of a chart, in the care index. */
export interface TaskCheck extends ChartTasks {
  /** The clinician's grounds for care. After a change, the search starts from the beginning. */
  tie: string;
  /** The state of the chart when the search began. */
  token: string;
  /** No earlier record is open. */
  sinceMs: number;
  /** Set while anything is open, even if somebody else must close it. */
  isOpen?: true;
  isIncomplete?: true;
  untilMs?: number;
}

const SEARCHES_CONCURRENT = 48;
const RETRY_MS = MINUTE_MS;
const OPEN_CHARTS_MAX = 128;

/** The charts in which records were opened, so that the next search does not fetch them again. */
const openCharts = mapPerClient<ChartRecords>(OPEN_CHARTS_MAX);

export const chartTasks: WorkSource = {
  async find(run) {
    const { index } = run;
    const entries = index.patients.filter(
      (one) =>
        (run.patient ?? one.id) === one.id && (isInCharge(one) || clinicalPeriods(index, one).length > 0),
    );
    const startOf = await readCheckStarts(index);
    const starts = new Map(run.charts.map((one) => [one.entry, run.patient ? 0 : startOf(one).firstMs]));
    const planned = entries.flatMap((entry) => {
      const sinceMs = plan(run, entry, starts.get(entry));
      return sinceMs === undefined ? [] : { entry, sinceMs };
    });
    const backlog = planned.flatMap(({ entry, sinceMs }) => (isBacklog(run, entry, sinceMs) ? entry : []));
    const postponed = new Set(postponedOf(backlog, run.isFirstRound));
    const due = planned.filter(({ entry }) => !postponed.has(entry));
    await mapConcurrently(due, ({ entry, sinceMs }) => check(run, entry, sinceMs), SEARCHES_CONCURRENT);
    await nameSubjects(
      run,
      due.flatMap(({ entry }) => (itemsOf(entry).length > 0 ? entry : [])),
    );
    if (due.length > 0) index.save(due.length);
    for (const { tasks } of entries) run.wakeAt(tasks?.untilMs ?? Infinity);
    return {
      items: entries.flatMap(itemsOf),
      unchecked: entries.flatMap((one) =>
        one.tasks?.isIncomplete ? { ...taskSubject(one), reason: 'failed' } : [],
      ),
      pending: entries.flatMap(({ id, tasks }) =>
        tasks?.isOpen ? { patient: fromHex(id), timeMs: tasks.sinceMs } : [],
      ),
      postponed: [...postponed].map(({ id }) => id),
    };
  },
};

const tieOf = (index: CareIndex, entry: CarePatient): string =>
  [
    Number(isInCharge(entry)),
    Number(entry.facts.temporaryCare !== undefined),
    ...clinicalPeriods(index, entry).map(({ scope, sinceMs, untilMs, referral }) => [
      scope,
      untilMs ?? sinceMs,
      referral?.height,
    ]),
    // An erasure may remove the answer to an earlier message.
    ...(entry.facts.erasureCount ? [entry.facts.erasureCount] : []),
  ].join();

/** An acknowledgement or the end of a team's care changes only the revision. Without teams, there is no referral. */
const tokenOf = (
  { revision, erasures, hasTeams, writtenMs, written }: CarePatient['facts'],
  isOpen: boolean,
): string => (isOpen ? revision : [erasures, hasTeams ? writtenMs : written].join());

export const isReferred = (index: CareIndex, entry: CarePatient): boolean =>
  clinicalPeriods(index, entry).some(({ referral, untilMs }) => referral && untilMs !== null);

/** Whether a search is the first of a chart's history, and can wait. A referral may be urgent. */
const isBacklog = ({ client, index, patient }: WorkRun, entry: CarePatient, sinceMs: number): boolean =>
  patient === undefined &&
  sinceMs < nowOf(client) - RECENT_MS &&
  entry.tasks?.tie !== tieOf(index, entry) &&
  entry.tasks?.isOpen !== true &&
  !isReferred(index, entry);

/**
 * Returns the time from which to search a chart, or undefined if it needs no search.
 * @param teamMs undefined for a team with the summary scope
 */
function plan(
  { client, index, patient }: WorkRun,
  entry: CarePatient,
  teamMs: number | undefined,
): number | undefined {
  const { facts, tasks: last } = entry;
  const periods = clinicalPeriods(index, entry);
  const nowMs = nowOf(client);
  if (last?.tie === tieOf(index, entry) && patient === undefined) {
    const isCurrent =
      last.token === tokenOf(facts, last.isOpen === true) && nowMs < (last.untilMs ?? Infinity);
    return isCurrent ? undefined : last.sinceMs;
  }
  const careMs = teamMs ?? Math.min(...periods.map(({ sinceMs }) => sinceMs - LETTER_LEAD_MS));
  const [byHerSide = 0, byDoctor = 0] = facts.written ?? [];
  // A message that was unread at the update is known only to its addressee, so the team's first checks pass it.
  const mayHaveUnread =
    byHerSide > 0 &&
    periods.some(({ untilMs }) => untilMs === null) &&
    careMs < index.startMs + UNREAD_WINDOW_MS;
  const firstMs = Math.max(0, Math.min(careMs, mayHaveUnread ? index.startMs - UNREAD_WINDOW_MS : Infinity));
  if (last) return Math.min(firstMs, last.sinceMs);
  const mayHaveAny =
    facts.hasTeams ?? (byHerSide > 0 || (byDoctor > 0 && facts.writtenMs > nowMs - UNREAD_WINDOW_MS));
  // Without a referral, a team with the summary scope unlocks her only once something is written during its care.
  const quietMs = teamMs === undefined ? careMs + LETTER_LEAD_MS : Math.max(firstMs, 1);
  return isReferred(index, entry) || (mayHaveAny && facts.writtenMs >= quietMs) ? firstMs : undefined;
}

async function check(run: WorkRun, entry: CarePatient, sinceMs: number): Promise<void> {
  const { client, index } = run;
  // A refresh may replace the facts while the records are being read.
  const [{ facts, tasks: last }, tie] = [entry, tieOf(index, entry)];
  const chart = openCharts(client).get(entry.id) ?? client.chart({ patient: fromHex(entry.id) }).records;
  const options = { ...run.options, known: index.known };
  const found = await findTasks({ index, entry, chart, sinceMs, options }).catch(tolerateFailure(options));
  if (chart.opened.size > 0) openCharts(client).set(entry.id, chart);
  const gaps = found?.flatMap((part) => part.gaps);
  const isFailed = gaps?.some(({ reason }) => reason === 'unavailable') ?? true;
  const isIncomplete = gaps?.length !== 0;
  const openMs = found?.flatMap((part) => part.openMs) ?? [];
  const isOpen = isIncomplete || openMs.length > 0;
  const untilMs = Math.min(
    isIncomplete ? nowOf(client) + (isFailed ? RETRY_MS : DAY_MS) : Infinity,
    ...(found?.flatMap(({ endsMs = [] }) => endsMs) ?? []),
  );
  // After a failure, the earlier tasks stay on the list.
  const tasks: ChartTasks = isFailed
    ? { ...last }
    : last?.lastMessageMs
      ? { lastMessageMs: last.lastMessageMs }
      : {};
  // A letter may have been erased meanwhile.
  if (tasks.referrals)
    tasks.referrals = tasks.referrals.map((one) => ({ ...one, letter: '', isIncomplete: true }));
  for (const part of found ?? []) Object.assign(tasks, part.tasks);
  entry.tasks = {
    ...tasks,
    tie,
    token: tokenOf(facts, isOpen),
    sinceMs: isIncomplete
      ? sinceMs
      : openMs.reduce((a, b) => Math.min(a, b), Math.max(sinceMs, facts.writtenMs)),
    ...(isOpen && { isOpen }),
    ...(isIncomplete && { isIncomplete }),
    ...(untilMs < Infinity && { untilMs }),
  };
}

const OUTCOMES = { waiting: '', declined: ' was declined', lapsed: ' was not answered' };

function itemsOf(entry: CarePatient): TaskItem[] {
  if (entry.tasks?.isOpen !== true) return [];
  const { messages = [], corrections = [], referrals = [] } = entry.tasks;
  const base = { ...taskSubject(entry), isUrgent: false };
  return [
    ...messages.slice(0, 1).map(({ timeMs }): TaskItem => ({
      ...base,
      kind: 'message',
      id: `message/${messages.at(-1)?.record}`,
      text: `${messages.length} ${messages.length === 1 ? 'message' : 'messages'} to answer`,
      timeMs,
      records: messages.map(({ record }) => fromHex(record)),
    })),
    ...corrections.map(({ record, category, timeMs }): TaskItem => ({
      ...base,
      kind: 'correction',
      id: `correction/${record}`,
      text: `Correction to review: ${category}`,
      timeMs,
      record: fromHex(record),
      category,
    })),
    ...referrals.flatMap(({ mark, timeMs, ...referral }): TaskItem | [] => {
      const { status, teamName, isUrgent } = referral;
      if (status === 'accepted') return [];
      return {
        ...base,
        kind: 'referral',
        id: `referral/${entry.id}/${mark}`,
        text: `Referral to ${teamName}${OUTCOMES[status]}`,
        timeMs,
        isUrgent,
        referral: restoredReferral(referral),
      };
    }),
  ];
}

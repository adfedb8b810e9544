/**
 * Determines how far back a chart's records are checked. Checking a team's patient requires unlocking the
 * patient's keys, so the check starts only seven days before the team's last check. The ledger stores that
 * time for members who are new, have been away, or have lost their saved list.
 */
import { DAY_MS, HOUR_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import { RULES, rulesAt, STATE } from '#consensus/ledger';
import { followState } from '../../network/ledger/follow-state.ts';
import { mapPerClient } from '../../reading/cache/per-client.ts';
import { reuse } from '../../reading/cache/reuse.ts';
import { nowOf } from '../../network/environment.ts';
import type { CareIndex } from './care-index.ts';
import type { Candidate } from './watched-charts.ts';
import type { FoundWork } from './source.ts';
import type { WorkItem, WorkSubject } from './items.ts';

const WEEK_MS = 7 * DAY_MS;
/** How far back to look for bookings. Few appointments are booked more than a year ahead. */
const BOOKED_AHEAD_MS = 53 * WEEK_MS;
const RESEND_MS = HOUR_MS;

export interface CheckStart {
  /** The start time for a chart that this clinician has never checked. */
  readonly firstMs: number;
  /**
   * Records before this time need no check: colleagues found no open alerts in them, and this clinician has
   * already searched them for appointments.
   */
  readonly settledMs: number;
}

const FROM_FIRST_RECORD: CheckStart = { firstMs: 0, settledMs: 0 };

/**
 * Release 0.4.0 moves a team's check past everything but urgent values and silent devices. A check of every kind
 * is told apart by its time, which is the last millisecond of an hour.
 */
const coversAllKinds = (throughMs: number): boolean => (throughMs + 1) % HOUR_MS === 0;
const lastMomentBefore = (timeMs: number, stepMs: number): number => Math.floor(timeMs / stepMs) * stepMs - 1;

/** The last check time that each team has recorded. Undefined before rules version 5. */
const recordedChecks = ({ client, teams }: CareIndex) =>
  reuse(client, { name: 'team checks', mark: teams.map(({ id }) => id).join() }, () =>
    followState(client, (get, { height }) => {
      const times = new Map(teams.map(({ id }) => [id, STATE.teamCheck.read(get, fromHex(id))?.throughMs]));
      return teams.length > 0 && rulesAt(get, height + 1) >= RULES.teamJobs ? times : undefined;
    }),
  );

/**
 * Reads the start time of each check. A chart that is shared with the clinician, or whose keys the clinician
 * holds, is checked from its first record. So is a patient who joined her home team after its last check, or who has
 * only wards, because nobody else would list her older items.
 */
export async function readCheckStarts(index: CareIndex): Promise<(candidate: Candidate) => CheckStart> {
  const recorded = await recordedChecks(index);
  const checkOf = (team: string, fallbackMs: number): number => {
    const throughMs = recorded?.get(team) ?? fallbackMs;
    return coversAllKinds(throughMs) ? throughMs : Math.min(throughMs, fallbackMs);
  };
  return ({ chart, entry }) => {
    if (entry === undefined || chart.isCarer !== true) return FROM_FIRST_RECORD;
    const periods = index.fullPeriods(entry);
    // Whoever had her open items before has gone. A team that enrolled her has had them from the start.
    const isInherited = entry.facts.temporaryCare && periods.every(({ ground }) => ground !== 'enrolment');
    const starts = periods.map(({ team, ground, sinceMs, untilMs, homeSinceMs = sinceMs }) => {
      const checkedMs = checkOf(
        team,
        Math.min(index.checkedMs - WEEK_MS, untilMs === null ? index.startMs : sinceMs - WEEK_MS),
      );
      // Waking a dormant team is a second enrolment, and its checks have skipped her since the first.
      const hasAllItems = untilMs === null || ground === 'enrolment';
      const wasNeverChecked = recorded !== undefined && recorded.get(team) === undefined;
      return hasAllItems && (wasNeverChecked || homeSinceMs >= checkedMs) ? 0 : checkedMs;
    });
    if (isInherited || starts.includes(0)) return FROM_FIRST_RECORD;
    return {
      firstMs: Math.min(...starts),
      settledMs: Math.min(
        index.checkedMs - WEEK_MS,
        ...periods.map(({ team }) => (recorded?.get(team) ? checkOf(team, index.startMs) : 0)),
      ),
    };
  };
}

/**
 * Appointments booked for a team's patient before this time may have been missed. Undefined once that no
 * longer matters.
 */
export function appointmentsKnownSince(index: CareIndex): number | undefined {
  const sinceMs = index.teamsSinceMs - WEEK_MS;
  const hasOlderCare = index.patients.some((one) =>
    index.fullPeriods(one).some((period) => period.sinceMs < sinceMs),
  );
  return hasOlderCare && nowOf(index.client) < sinceMs + BOOKED_AHEAD_MS ? sinceMs : undefined;
}

const sentAtMs = mapPerClient<number>();

/**
 * Records a completed check. The team's check time on the ledger advances in steps of at least a week, lags
 * by another week, and never passes an open item. It is coarse so that it cannot identify a record.
 */
export async function finishCheck(
  index: CareIndex,
  { items, unchecked, pending = [] }: FoundWork,
  checkedMs: number,
): Promise<void> {
  const { client } = index;
  if (index.teams.length > 0 && checkedMs - index.checkedMs >= DAY_MS) index.checkedMs = checkedMs;
  const recorded = await recordedChecks(index);
  for (const { id, job } of index.teams) {
    const last = recorded?.get(id) ?? 0;
    const isDue = !coversAllKinds(last) || checkedMs - WEEK_MS >= last + WEEK_MS;
    const mayRecord = recorded !== undefined && job !== 'receptionist' && job !== 'program';
    if (!mayRecord || !isDue || nowOf(client) < (sentAtMs(client).get(id) ?? 0) + RESEND_MS) continue;
    const patients = index.patients.filter((one) => index.fullPeriods(one).some(({ team }) => team === id));
    if (patients.length === 0) continue;
    const ids = new Set(patients.map((one) => one.id));
    const isOurs = ({ patient }: Pick<WorkSubject, 'patient'>): boolean => ids.has(toHex(patient));
    if (unchecked.some(isOurs)) continue;
    const openMs = Math.min(
      ...items.filter(isOurs).map(openSinceMs),
      ...pending.filter(isOurs).map(({ timeMs }) => timeMs),
    );
    const isHeld = openMs < checkedMs - WEEK_MS;
    const throughMs = isHeld
      ? lastMomentBefore(openMs, WEEK_MS)
      : lastMomentBefore(checkedMs - WEEK_MS, HOUR_MS);
    if (throughMs <= last || (isHeld && coversAllKinds(last))) continue;
    sentAtMs(client).set(id, nowOf(client));
    // Do not make the list wait for the commit. A failure only makes colleagues search further back.
    void client.alerts.recordTeamCheck(fromHex(id), throughMs).then(
      () => recorded.set(id, throughMs),
      () => undefined,
    );
  }
}

/** How far back the records must be searched to find an item again; `Infinity` if that does not matter. */
function openSinceMs(item: WorkItem): number {
  switch (item.kind) {
    case 'urgent-value':
      return item.firstMs;
    case 'silent-device':
      return item.measure ? item.timeMs : Infinity;
    case 'hidden-value':
    case 'results':
    case 'message':
    case 'correction':
    case 'referral':
      return item.timeMs;
    case 'appointment':
    case 'device-ending':
    case 'care-ending':
    case 'request':
    case 'merge':
      return Infinity;
  }
}

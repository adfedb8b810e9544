/**
 * Remembers the periods that have just expired. The ledger drops an expired period, and the patient's name in the roster, with
 * her next change of keys or teams, so the care index keeps what the row needs.
 */
import { DAY_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import { readAuditCount, readCare, type Get } from '#consensus/ledger';
import type { TeamPeriod } from '../care-facts.ts';
import type { CarePatient } from '../care-index.ts';

/** How long a lapse stays on the worklist. */
export const LAPSE_LISTED_MS = 14 * DAY_MS;

/** A team's period that has an end. Ids are hex. */
export interface LimitedCare extends Pick<TeamPeriod, 'team' | 'scope' | 'sinceMs' | 'ground'> {
  readonly patient: string;
  readonly untilMs: number;
}

export interface LapsedCare extends LimitedCare {
  /** The length of her audit log when the period was last known not to have been ended by anybody. */
  auditCount: number;
  names?: Pick<CarePatient, 'named' | 'rosters'>;
  /** The team's writes until this time belong to a stay that is over. */
  stayWrittenMs?: number;
  /** Undefined until the worklist has decided. */
  isListed?: boolean;
}

/** Leaves out the home team and an emergency, neither of which can be extended. */
export const limitedCare = (patient: string, periods: readonly TeamPeriod[]): LimitedCare[] =>
  periods.flatMap(({ team, scope, sinceMs, untilMs, ground }) =>
    untilMs === null || ground === 'emergency'
      ? []
      : { patient, team, scope, sinceMs, untilMs, ...(ground && { ground }) },
  );

/** The periods in a patient's stored facts that have expired since. She may have been discharged meanwhile. */
export function storedLapses(
  { id, facts, named, rosters, stays }: CarePatient,
  timeMs: number,
): LapsedCare[] {
  return limitedCare(id, [...facts.periods, ...(facts.otherCare ?? [])])
    .filter(({ untilMs }) => untilMs <= timeMs)
    .map((care) => {
      const lapse = { ...care, auditCount: Number(facts.revision.split('/').at(-1)) };
      const stay = stays?.[care.team];
      const isOver = stay?.hasLeft && stay.untilMs === care.untilMs;
      return {
        ...lapse,
        ...(isOver && { stayWrittenMs: stay.writtenMs }),
        names: { ...(named && { named }), rosters: { ...rosters } },
      };
    });
}

/** The expired periods that the ledger still holds. */
export function readLapses(get: Get, patient: string, timeMs: number): LapsedCare[] {
  const periods = readCare(get, fromHex(patient)).periods.map((one) => ({ ...one, team: toHex(one.team) }));
  return limitedCare(patient, periods)
    .filter(({ untilMs }) => untilMs <= timeMs)
    .map((care) => ({ ...care, auditCount: readAuditCount(get, fromHex(patient)) }));
}

/**
 * A team has one care period, but may have several grounds for it: the patient's consent, referrals and an
 * emergency. The period shows the strongest ground. The others are stored separately, so that ending one
 * ground does not end the rest.
 */
import { equalBytes } from '#crypto';
import { OTHER_GROUNDS_MAX } from '../../bounds.ts';
import { readCare, STATE, type CarePeriod, type PatientCare } from '../../schema/index.ts';
import type { Run } from '../rule.ts';

/** Whether the period can end with the referral or the emergency that opened it. */
const isDerived = ({ ground, untilMs }: CarePeriod): boolean =>
  untilMs !== null && (ground === 'referral' || ground === 'emergency');

const isSameSource = (a: CarePeriod, b: CarePeriod): boolean =>
  isDerived(a) ? a.ground === b.ground && equalBytes(a.openedBy, b.openedBy) : !isDerived(b);

const strongestFirst = (a: CarePeriod, b: CarePeriod): number =>
  Number(b.scope === 'full') - Number(a.scope === 'full') || (b.untilMs ?? 0) - (a.untilMs ?? 0);

function readOthers({ state, context }: Run, patient: Uint8Array): CarePeriod[] {
  const stored = STATE.otherGrounds.read(state.get, patient)?.periods ?? [];
  return stored.filter(({ untilMs }) => context.timeMs < (untilMs ?? 0));
}

function putOthers({ state }: Run, patient: Uint8Array, periods: CarePeriod[]): void {
  if (periods.length > 0) STATE.otherGrounds.write(state, patient, { periods });
  else if (STATE.otherGrounds.read(state.get, patient)) state.remove(STATE.otherGrounds.key(patient));
}

/**
 * Stores a ground that the stronger ground `shown` has replaced, as a fallback. The patient's own consent is
 * never evicted from the list.
 */
export function keepGround(run: Run, patient: Uint8Array, outranked: CarePeriod, shown: CarePeriod): void {
  if (!isDerived(shown)) return;
  const isOfTeam = ({ team }: CarePeriod): boolean => equalBytes(team, shown.team);
  const others = readOthers(run, patient);
  const kept = [outranked, ...others.filter(isOfTeam)]
    .toSorted(strongestFirst)
    .filter((one, i, all) => all.findIndex((other) => isSameSource(one, other)) === i)
    .toSorted((a, b) => Number(isDerived(a)) - Number(isDerived(b)))
    .slice(0, OTHER_GROUNDS_MAX);
  putOthers(run, patient, [...others.filter((one) => !isOfTeam(one)), ...kept]);
}

/** Ends some grounds, and returns the periods that remain. A team with another ground falls back to it. */
export function endGrounds(
  run: Run,
  patient: Uint8Array,
  isEnded: (period: CarePeriod) => boolean,
): PatientCare['periods'] {
  const others = readOthers(run, patient)
    .filter((one) => !isEnded(one))
    .toSorted(strongestFirst);
  const promoted = new Set<CarePeriod>();
  const periods = readCare(run.state.get, patient).periods.flatMap((period) => {
    if (!isEnded(period)) return period;
    const fallback = others.find(({ team }) => equalBytes(team, period.team));
    if (fallback === undefined || (period.untilMs ?? Infinity) <= run.context.timeMs) return [];
    promoted.add(fallback);
    return { ...fallback, card: period.card };
  });
  putOthers(
    run,
    patient,
    others.filter((one) => !promoted.has(one)),
  );
  return periods;
}

/** Drops the grounds of teams whose period is over. */
export function pruneGrounds(run: Run, patient: Uint8Array, periods: readonly CarePeriod[]): void {
  const isCurrent = ({ team, sinceMs }: CarePeriod): boolean =>
    periods.some((one) => equalBytes(one.team, team) && one.sinceMs === sinceMs);
  putOthers(run, patient, readOthers(run, patient).filter(isCurrent));
}

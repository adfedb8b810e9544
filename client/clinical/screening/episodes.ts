/**
 * Episodes: the stretches in which one source's readings of one measure are beyond a limit. The gateway raises its alerts
 * from this definition, and readers build their rows from it.
 *
 * The first reading of an episode always alerts. Durations only space out the repeats, and tell which episodes were brief.
 * Later readings never change an earlier alert, and missing readings never count as recovery.
 *
 * Sources: the consensus on glucose sensors (Battelino et al., doi:10.1016/S2213-8587(22)00319-9), a study of monitored
 * wards (doi:10.1111/aas.14048, table 2), Apple's HT208931, and section 11.3 of the Dexcom G5 guide. The values marked
 * "ours", the gaps, the test for a continuous source and the use of these sources for triage are model-labelled. No
 * clinician has reviewed them.
 */
import { MINUTE_MS } from '#base';
import { ageInYears } from '../datatypes/person.ts';
import { onLimitScale, urgentRangeFor, type UrgentSide } from '../laboratory/urgent-limits.ts';
import { lookupOwn } from '../resource.ts';
import type { WriterLimits } from './urgent-findings.ts';

/** An episode ends after this long within the limit (consensus). */
const RECOVERY_MS = 15 * MINUTE_MS;
/** A longer gap between two readings ends an episode, without recovery. */
export const EPISODE_GAP_MS = 30 * MINUTE_MS;
/** A continuous source has a reading in every span of this length. Some sensors report every 15 minutes. */
const SPAN_MS = 20 * MINUTE_MS;
/** How far the readings before an episode affect it. */
export const EPISODE_LEAD_MS = 2 * SPAN_MS;
/** The interval between alerts wherever `EPISODE_BOUNDS` does not apply. */
const REPEAT_MINUTES = 15;
/** An episode alerts again once it is worse by this fraction. */
const WORSE_SHARE = 0.05;
const ADULT_YEARS = 18;

export interface EpisodeBounds {
  /** An episode is brief if it is shorter than this, and never reaches `severe`. */
  readonly briefMinutes: number;
  readonly repeatMinutes: number;
  readonly severe: number;
}

/** The bounds for adults' continuous sources, by LOINC code and in the measure's unit. */
export const EPISODE_BOUNDS: Readonly<Record<string, Readonly<Record<UrgentSide, EpisodeBounds>>>> = {
  '15074-8': {
    low: { briefMinutes: 15, repeatMinutes: 30, severe: 2.5 }, // consensus, Dexcom, ours
    high: { briefMinutes: 120, repeatMinutes: 120, severe: 22.2 }, // consensus, ours, ours
  },
  '8867-4': {
    low: { briefMinutes: 10, repeatMinutes: 30, severe: 30 }, // Apple, ours, ward study
    high: { briefMinutes: 30, repeatMinutes: 30, severe: 180 }, // ward study, ours, ours
  },
};

/** One side of one patient's limits for a measure. Without bounds, no episode is brief and alerts repeat every 15 minutes. */
export interface EpisodeRule extends Partial<EpisodeBounds> {
  readonly code: string;
  readonly side: UrgentSide;
  readonly limit: number;
}

export interface EpisodeReading {
  readonly timeMs: number;
  readonly value: number;
  /** Set if the value is only a sensor's bound, or the time only that of arrival. Such an episode is not brief. */
  readonly isInexact?: boolean;
}

/**
 * - `continuing`: readings still arrive, and have not been within the limit for 15 minutes.
 * - `recovered`: they have been.
 * - `silent`: they stopped before that, and none has arrived since.
 * - `unknown`: nothing shows how it ended, for example because of a gap in the readings.
 */
export type EpisodeState = 'continuing' | 'recovered' | 'silent' | 'unknown';

export interface Episode<R extends EpisodeReading = EpisodeReading> {
  state: EpisodeState;
  /** The times of the first and the last reading beyond the limit. */
  readonly startMs: number;
  endMs: number;
  /** The newest of the worst readings. */
  worst: R;
  /** The episode's last reading, which may be within the limit. */
  latest: R;
  isBrief: boolean;
  /** The interval at which it alerts while it does not worsen. */
  repeatMs: number;
}

/** Whether a patient is old enough for `EPISODE_BOUNDS`. Without a date of birth, she counts as an adult. */
export const hasEpisodeBounds = (birthDate: string | undefined, atMs: number): boolean =>
  (ageInYears(birthDate, atMs) ?? ADULT_YEARS) >= ADULT_YEARS;

/** Undefined if the patient has no limit on that side. */
export function episodeRule(
  { code, side }: { readonly code: string; readonly side: UrgentSide },
  { birthDate, limits, local }: WriterLimits,
  atMs: number,
): EpisodeRule | undefined {
  const limit = urgentRangeFor(code, { limits, local, years: ageInYears(birthDate, atMs) })?.[side] ?? null;
  if (limit === null) return undefined;
  const bounds = hasEpisodeBounds(birthDate, atMs) ? lookupOwn(EPISODE_BOUNDS, code)?.[side] : undefined;
  // A doctor who has set a limit of her own is watching that measure closely.
  return {
    code,
    side,
    limit,
    ...bounds,
    ...(Object.hasOwn(limits, code) && { repeatMinutes: REPEAT_MINUTES }),
  };
}

/** Whether a value is at or beyond a bound. */
const reaches = (side: UrgentSide, value: number, bound: number): boolean =>
  side === 'high' ? value >= bound : value <= bound;

export const reachesLimit = ({ code, side, limit }: EpisodeRule, value: number): boolean =>
  reaches(side, onLimitScale(code, value), onLimitScale(code, limit));

/** Sorts readings for a tracker. An app stores an interval's minimum and maximum under one time, and the worse goes last. */
export const inEpisodeOrder = <R extends EpisodeReading>(readings: readonly R[], side: UrgentSide): R[] =>
  readings.toSorted((a, b) => a.timeMs - b.timeMs || (side === 'high' ? 1 : -1) * (a.value - b.value));

/** The episodes among the plausible readings of one source, oldest first. */
export function episodesOf<R extends EpisodeReading>(
  readings: readonly R[],
  rule: EpisodeRule,
  nowMs: number,
): Episode<R>[] {
  const tracker = new EpisodeTracker<R>(rule);
  const episodes: Episode<R>[] = [];
  for (const reading of inEpisodeOrder(readings, rule.side))
    if (tracker.add(reading) === 'start' && tracker.open) episodes.push(tracker.open);
  if (tracker.open && nowMs - tracker.lastMs > EPISODE_GAP_MS) tracker.open.state = 'silent';
  return episodes;
}

/** Whether a doctor may have an episode moved from the urgent values to the results to review. */
export const maySettle = ({ state, isBrief }: Episode): boolean => state === 'recovered' && isBrief;

/** Whether any of these times, oldest first, has the readings before it that a continuous source would have. */
export function hasContinuousStretch(timesMs: readonly number[]): boolean {
  const cadence = new Cadence();
  return timesMs.some((timeMs) => cadence.add(timeMs));
}

/** Tells a continuous source from spot readings, in constant memory. */
class Cadence {
  /** The recent times, thinned to one a minute. */
  #timesMs: number[] = [];

  copy(): Cadence {
    const copy = new Cadence();
    copy.#timesMs = [...this.#timesMs];
    return copy;
  }

  /** @returns whether each of the two spans before this reading has one. Three cuff readings in a row do not qualify. */
  add(timeMs: number): boolean {
    const times = this.#timesMs;
    while (timeMs - (times[0] ?? timeMs) >= 2 * SPAN_MS) times.shift();
    const [firstMs = timeMs, lastMs = -Infinity] = [times[0], times.at(-1)];
    if (timeMs - lastMs >= MINUTE_MS) times.push(timeMs);
    return timeMs - firstMs >= SPAN_MS && timeMs - lastMs < SPAN_MS;
  }
}

/** `start`, `worse` and `repeat` raise an alert. `inside` is any other reading of an open episode. */
export type EpisodeEvent = 'start' | 'worse' | 'repeat' | 'inside' | 'recovered';

/** Follows one source's readings, one at a time and in order. It has no clock. */
export class EpisodeTracker<R extends EpisodeReading = EpisodeReading> {
  rule: EpisodeRule;
  /** The episode that the last reading left open. */
  open: Episode<R> | undefined;
  lastMs = Number.NEGATIVE_INFINITY;
  #cadence = new Cadence();
  /** Since when the open episode's readings have been within the limit. */
  #backMs: number | undefined;
  /** The time of the last alert, and the episode's worst value then. */
  #alerted = { timeMs: 0, value: 0 };

  constructor(rule: EpisodeRule) {
    this.rule = rule;
  }

  copy(): EpisodeTracker<R> {
    const copy = new EpisodeTracker<R>(this.rule);
    [copy.open, copy.lastMs] = [this.open && { ...this.open }, this.lastMs];
    [copy.#cadence, copy.#backMs, copy.#alerted] = [this.#cadence.copy(), this.#backMs, { ...this.#alerted }];
    return copy;
  }

  /** Applies new limits. An open episode goes on, and its next reading beyond them alerts. */
  changeRule(rule: EpisodeRule): void {
    this.rule = rule;
    this.#alerted.timeMs = Number.NEGATIVE_INFINITY;
  }

  add(reading: R): EpisodeEvent | undefined {
    const { side, briefMinutes = 0, repeatMinutes = REPEAT_MINUTES } = this.rule;
    const { timeMs, value } = reading;
    const isContinuous = this.#cadence.add(timeMs);
    this.#passTo(timeMs);
    if (!reachesLimit(this.rule, value)) return this.#addWithin(reading);
    const isNew = this.open === undefined;
    const open = (this.open ??= {
      state: 'continuing',
      startMs: timeMs,
      endMs: timeMs,
      worst: reading,
      latest: reading,
      isBrief: isContinuous,
      repeatMs: REPEAT_MINUTES * MINUTE_MS,
    });
    [open.endMs, open.latest, this.#backMs] = [timeMs, reading, undefined];
    if (reaches(side, value, open.worst.value)) open.worst = reading;
    if (isContinuous) open.repeatMs = repeatMinutes * MINUTE_MS;
    if (reading.isInexact || this.#isSevere(value) || timeMs - open.startMs >= briefMinutes * MINUTE_MS)
      open.isBrief = false;
    const event = isNew ? 'start' : this.#eventOf(reading, open);
    if (event !== 'inside') this.#alerted = { timeMs, value: open.worst.value };
    return event;
  }

  #passTo(timeMs: number): void {
    const [{ open }, gapMs] = [this, timeMs - this.lastMs];
    this.lastMs = timeMs;
    if (open === undefined) return;
    // The value may have stayed beyond the limit, or worsened, throughout the gap.
    if (this.#backMs === undefined && gapMs >= SPAN_MS) open.isBrief = false;
    if (gapMs > EPISODE_GAP_MS) [open.state, this.open] = ['unknown', undefined];
  }

  #addWithin(reading: R): EpisodeEvent | undefined {
    const { open } = this;
    if (open === undefined) return undefined;
    open.latest = reading;
    if (reading.isInexact) open.isBrief = false;
    this.#backMs ??= reading.timeMs;
    if (reading.timeMs - this.#backMs < RECOVERY_MS) return 'inside';
    [open.state, this.open] = ['recovered', undefined];
    return 'recovered';
  }

  #eventOf({ timeMs, value }: R, { repeatMs }: Episode<R>): EpisodeEvent {
    const [{ side }, last] = [this.rule, this.#alerted];
    const worseBy = side === 'high' ? value - last.value : last.value - value;
    if (worseBy >= last.value * WORSE_SHARE || (this.#isSevere(value) && !this.#isSevere(last.value)))
      return 'worse';
    return timeMs - last.timeMs >= repeatMs ? 'repeat' : 'inside';
  }

  #isSevere(value: number): boolean {
    const { side, severe } = this.rule;
    return severe !== undefined && reaches(side, value, severe);
  }
}

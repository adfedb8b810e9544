/** Decides which readings of a gateway raise an alert, by following each source's episodes. */
import { isDeepStrictEqual } from 'node:util';
import { DAY_MS } from '#base';
import {
  ALERT_AGE_MS_MAX,
  episodeRule,
  EpisodeTracker,
  inEpisodeOrder,
  type EpisodeEvent,
  type EpisodeReading,
  type EpisodeRule,
  type MeasureFinding,
  type WriterLimits,
} from '#client/clinical';
import {
  isCrossed,
  isWithinSensorLimits,
  vitalSignsForCode,
  type FlaggedReading,
} from '../intake/device-reading.ts';

const SIDES = ['low', 'high'] as const;

/** Readings of one source that arrived together, or that go into one record. */
export interface ScreenedPart {
  readonly source: string;
  readonly readings: readonly Pick<FlaggedReading, 'code' | 'values' | 'timeMs'>[];
}

export interface Screening {
  /** The alerts that each part raises. */
  readonly findings: readonly (readonly MeasureFinding[])[];
  /** Everything that happened to an episode. */
  readonly events: ReadonlySet<EpisodeEvent>;
  /** Forgets these measures' episodes until `commit`. If an upload's fate stays unknown, the next urgent reading alerts. */
  readonly suspend: () => void;
  /** Remembers the readings. */
  readonly commit: () => void;
}

type PartReading = EpisodeReading & { readonly part: number };

/** The episodes are kept only in memory. After a restart, the next urgent reading therefore alerts again. */
export class UrgentScreen {
  readonly #trackers = new Map<string, EpisodeTracker>();

  /** Changes nothing by itself, so the same readings can be screened again. */
  screen(parts: readonly ScreenedPart[], limits: WriterLimits, wallMs: number): Screening {
    const findings = parts.map(() => new Set<MeasureFinding>());
    const events = new Set<EpisodeEvent>();
    const advanced = new Map<string, EpisodeTracker | undefined>();
    for (const [name, { code, readings }] of seriesIn(parts, wallMs))
      for (const side of SIDES) {
        const [key, finding] = [`${name}/${side}`, { code, side }];
        const ruleAt = (timeMs: number): EpisodeRule | undefined => episodeRule(finding, limits, timeMs);
        const note = (event: EpisodeEvent, { part }: PartReading): void => {
          events.add(event);
          if (raisesAlert(event)) findings[part]?.add(finding);
        };
        const known = this.#trackers.get(key);
        // Late readings are judged by themselves, because they may belong to an episode that nobody has heard of.
        const { late = [], fresh = [] } = Object.groupBy(inEpisodeOrder(readings, side), ({ timeMs }) =>
          timeMs <= (known?.lastMs ?? Number.NEGATIVE_INFINITY) ? 'late' : 'fresh',
        );
        follow(undefined, late, ruleAt, note);
        advanced.set(key, follow(known?.copy(), fresh, ruleAt, note));
      }
    const suspend = (): void => {
      for (const key of advanced.keys()) this.#trackers.delete(key);
    };
    const commit = (): void => {
      suspend();
      for (const [key, tracker] of advanced) if (tracker) this.#trackers.set(key, tracker);
    };
    return { findings: findings.map((found) => [...found]), events, suspend, commit };
  }
}

const raisesAlert = (event: EpisodeEvent): boolean => event !== 'inside' && event !== 'recovered';

/** Adds readings to a tracker. The rule can change with new limits, or on a birthday. */
function follow(
  known: EpisodeTracker | undefined,
  readings: readonly PartReading[],
  ruleAt: (timeMs: number) => EpisodeRule | undefined,
  note: (event: EpisodeEvent, reading: PartReading) => void,
): EpisodeTracker | undefined {
  let tracker = known;
  for (const [day, ofDay] of Map.groupBy(readings, ({ timeMs }) => Math.floor(timeMs / DAY_MS))) {
    const rule = ruleAt(day * DAY_MS);
    tracker = rule && (tracker ?? new EpisodeTracker(rule));
    if (rule && !isDeepStrictEqual(rule, tracker?.rule)) tracker?.changeRule(rule);
    for (const reading of ofDay) {
      const event = tracker?.add(reading);
      if (event) note(event, reading);
    }
  }
  return tracker;
}

/** The values of each source and measure. A value that is implausible or over a week old is left out. */
function seriesIn(
  parts: readonly ScreenedPart[],
  wallMs: number,
): Map<string, { code: string; readings: PartReading[] }> {
  const series = new Map<string, { code: string; readings: PartReading[] }>();
  for (const [part, { source, readings }] of parts.entries())
    for (const { code, values, timeMs } of readings) {
      if (isCrossed(values) || timeMs < wallMs - ALERT_AGE_MS_MAX) continue;
      for (const [i, sign] of (vitalSignsForCode(code) ?? []).entries()) {
        const [name, value] = [`${source}/${sign.code}`, values[i]];
        // An implausible systolic or diastolic value must not hide an urgent value in the other.
        if (value === undefined || !isWithinSensorLimits(values, i, sign)) continue;
        const known = series.get(name) ?? { code: sign.code, readings: [] };
        known.readings.push({ timeMs, value, part });
        series.set(name, known);
      }
    }
  return series;
}

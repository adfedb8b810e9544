/** Finds the episodes behind a patient's open alerts about vital signs. Loaded on demand. */
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { toHex } from '#crypto';
import {
  at,
  courseOf,
  DIASTOLIC,
  EPISODE_GAP_MS,
  EPISODE_LEAD_MS,
  episodeRule,
  episodesOf,
  maySettle,
  originOf,
  reachesLimit,
  readingAt,
  seriesOf,
  SYSTOLIC,
  type EpisodeReading,
  type MeasureFinding,
  type Resource,
  type SeriesRecord,
  type WriterLimits,
} from '#client/clinical';
import { uniqueBy } from '../../network/collections.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';
import type { Alert, AlertedValue, AlertEpisode, AlertSource } from './alert-list.ts';
import { AlertReader, type AlertReaderParts } from './alert-reader.ts';
import { readNearby, type AlertSpan, type NearbyReadings } from './nearby-readings.ts';

/**
 * How far from its alerts an episode is looked for. The first margin exceeds the longest interval between two alerts, and
 * a wider one is tried only if an episode reaches the edge.
 */
const MARGINS_MS = [3 * HOUR_MS, DAY_MS, 7 * DAY_MS];
/** How much of the readings before and after an episode its course shows. */
const COURSE_MARGIN_MS = 3 * HOUR_MS;
/** After a failure, the readings are looked for again after this long. */
const RETRY_MS = 5 * MINUTE_MS;

/** The alerted values of one measure and side, oldest record first. */
type Row = readonly AlertedValue[];
type StoredRecord = SeriesRecord & { readonly resource: Resource };
type Reading = EpisodeReading & { readonly recordId: string };

/** An episode, with the alerted values whose records hold a part of it. */
interface Traced {
  readonly episode: AlertEpisode;
  readonly values: Row;
  readonly isSettled: boolean;
  /** Whether it may reach beyond the readings that were opened. */
  readonly isCut: boolean;
}

/** The episode of one measure and side. */
interface TracedFinding extends Traced {
  readonly finding: MeasureFinding;
  /** How far its worst value is beyond the limit, as a fraction of that limit. */
  readonly excess: number;
}

/**
 * Makes one alert of each row, and a second one of its settled records. A failure to read the surrounding records leaves
 * every alert urgent.
 * @returns `nextMs`: when the alerts can next change without a write
 */
export async function traceAlerts(
  parts: AlertReaderParts,
  source: AlertSource,
  given: readonly Row[],
  options: CallOptions,
): Promise<{ alerts: Alert[]; nextMs: number }> {
  const reader = new AlertReader(parts, source, options);
  const rows = withPressuresJoined(given);
  const series = rows.flat().filter(({ stored }) => stored !== undefined);
  let hasFailed = false;
  const onFailure = (error: unknown): undefined => {
    hasFailed = true;
    return tolerateFailure(options)(error);
  };
  const limits = series.length === 0 ? undefined : reader.limits().catch(onFailure);
  const own = new Map(series.map((value) => [value, new SourceReadings([recordOf(value)])]));
  const spans = series.flatMap((value) => spanOf(value, own.get(value)) ?? []);
  let traced: Traced[][] = [];
  let opened: readonly StoredRecord[] = [];
  for (const marginMs of MARGINS_MS) {
    const [nearby, known] = await Promise.all([
      spans.length === 0 ? undefined : readNearby(reader, spans, marginMs).catch(onFailure),
      limits,
    ]);
    hasFailed ||= nearby?.hasFailed === true;
    opened = nearby?.records ?? [];
    traced = rows.map((row) => traceRow(row, { nearby, limits: known, own, nowMs: reader.nowMs }));
    if (!nearby?.mayWiden || !traced.flat().some(({ isCut }) => isCut)) break;
  }
  // The ledger acknowledges whole records, so a record moves only if all its episodes do.
  const urgent = new Set(
    traced.flat().flatMap(({ values, isSettled }) => (isSettled ? [] : values.map(idOf))),
  );
  const silences = traced
    .flat()
    .flatMap(({ episode }) =>
      episode.state === 'continuing' ? episode.latest.timeMs + EPISODE_GAP_MS + 1 : [],
    );
  const alerts = rows.flatMap((row, i) =>
    [...Map.groupBy(row, (value) => !urgent.has(idOf(value)))].flatMap(
      ([isSettled, values]) => alertOf(values, traced[i] ?? [], isSettled) ?? [],
    ),
  );
  const readings = new SourceReadings(opened);
  return {
    alerts: alerts.map((alert) => withCourse(alert, readings)),
    nextMs: Math.min(hasFailed ? reader.nowMs + RETRY_MS : Infinity, ...silences),
  };
}

/** Only a gateway's alert gets a course. Of other values only the urgent ones are open, and a line would skip the rest. */
function withCourse(alert: Alert, readings: SourceReadings): Alert {
  const [lead, ...earlier] = alert.episodes;
  const [finding] = alert.findings;
  if (lead?.repeatMs === undefined || finding === undefined) return alert;
  const isNear = ({ timeMs }: Reading): boolean =>
    timeMs >= lead.startMs - COURSE_MARGIN_MS && timeMs <= lead.endMs + COURSE_MARGIN_MS;
  const codes = isPressure(finding) ? [SYSTOLIC.code, DIASTOLIC.code] : [finding.code];
  const course = courseOf(codes.map((code) => readings.of(code).filter(isNear)));
  return course ? { ...alert, episodes: [{ ...lead, course }, ...earlier] } : alert;
}

/** A cuff's readings form one row for each side, whichever of their two values is beyond its limit. */
function withPressuresJoined(rows: readonly Row[]): Row[] {
  const keyOf = (row: Row): Row | string => {
    const findings = row.flatMap((value) => value.findings);
    const isCuff = row.every(({ stored }) => stored !== undefined) && findings.every(isPressure);
    return isCuff ? [...new Set(findings.map(({ side }) => side))].join() : row;
  };
  return [...Map.groupBy(rows, keyOf).values()].map((same) =>
    same.flat().toSorted((a, b) => a.hit.timeMs - b.hit.timeMs),
  );
}

const idOf = ({ hit }: AlertedValue): string => toHex(hit.recordId);

const deviceOf = (resource: unknown): string => JSON.stringify(at(resource, 'device') ?? null);

const recordOf = (value: AlertedValue): StoredRecord => ({
  recordId: idOf(value),
  writer: toHex(value.hit.writer),
  isAmended: false,
  resource: value.stored?.resource ?? value.resource,
});

/** A gateway tags each record with its day and measure. Undefined for the record of any other writer. */
function streamOf({ hit, stored }: AlertedValue): Pick<AlertSpan, 'writer' | 'keyword'> | undefined {
  const find = (prefix: string): string | undefined => stored?.keywords.find((one) => one.startsWith(prefix));
  const keyword = find('day:') && find('loinc:');
  return keyword ? { writer: toHex(hit.writer), keyword } : undefined;
}

function spanOf(value: AlertedValue, own: SourceReadings | undefined): AlertSpan | undefined {
  const [stream, readings = []] = [streamOf(value), own?.of(value.findings[0]?.code ?? '')];
  const [first, last] = [readings[0], readings.at(-1)];
  return stream && first && last && { ...stream, fromMs: first.timeMs, toMs: last.timeMs };
}

/** The plausible readings in some records of one source. They are the ones that the chart plots. */
class SourceReadings {
  readonly #records: ReadonlyMap<string, StoredRecord>;
  readonly #byCode: ReadonlyMap<string, Reading[]>;

  constructor(records: readonly StoredRecord[]) {
    this.#records = new Map(records.map((record) => [record.recordId, record]));
    this.#byCode = new Map(
      seriesOf([...this.#records.values()]).map(({ sign, readings }) => [
        sign.code,
        readings
          .filter(({ flags }) => !flags.includes('implausible'))
          .map(({ timeMs, value, recordId, bound, flags }) => ({
            timeMs,
            value,
            recordId,
            isInexact: bound !== undefined || flags.includes('clock'),
          })),
      ]),
    );
  }

  /** Oldest first. */
  of(code: string): readonly Reading[] {
    return this.#byCode.get(code) ?? [];
  }

  shown({ recordId, timeMs }: Reading, finding: MeasureFinding): AlertEpisode['worst'] {
    const { resource = { resourceType: 'Observation' } } = this.#records.get(recordId) ?? {};
    return { resource: readingAt(resource, timeMs, finding), timeMs, record: recordId };
  }
}

interface Surroundings {
  readonly nearby: NearbyReadings | undefined;
  /** Undefined if they could not be read. The defaults then group the readings, but prove no recovery. */
  readonly limits: WriterLimits | undefined;
  /** The readings in each value's own record. */
  readonly own: ReadonlyMap<AlertedValue, SourceReadings>;
  readonly nowMs: number;
}

/** Returns the episodes newest first. Each source is judged by itself. */
function traceRow(row: Row, around: Surroundings): Traced[] {
  const bySource = Map.groupBy(
    row,
    ({ hit, stored }) => `${toHex(hit.writer)}/${deviceOf(stored?.resource)}`,
  );
  return [...bySource.values()]
    .flatMap((values) => {
      const found = traceSource(values, around);
      const matched = new Set(found.flatMap((one) => one.values));
      const others = values.filter((value) => !matched.has(value));
      return [...found, ...traceAlone(others)];
    })
    .toSorted((a, b) => b.episode.endMs - a.episode.endMs || severityOf(b.values) - severityOf(a.values));
}

/** The episodes that these values' records touch, among all the readings of their source. */
function traceSource(values: Row, { nearby, limits, own, nowMs }: Surroundings): Traced[] {
  const newest = values.at(-1);
  if (newest?.stored === undefined) return [];
  const [{ writer, resource }, stream] = [recordOf(newest), streamOf(newest)];
  const readings = new SourceReadings([
    ...values.map(recordOf),
    ...(nearby?.records ?? []).filter(
      (one) => one.writer === writer && deviceOf(one.resource) === deviceOf(resource),
    ),
  ]);
  const judgedBy = { limits: {}, ...limits, local: originOf(resource).local?.limits };
  const covers = (timeMs: number): boolean => stream !== undefined && nearby?.covers(timeMs) === true;
  const findings = uniqueBy(
    values.flatMap((value) => value.findings),
    ({ code, side }) => `${code}/${side}`,
  );
  const all = findings.flatMap((finding) => {
    const rule = episodeRule(finding, judgedBy, newest.timeMs ?? nowMs);
    if (rule === undefined) return [];
    const urgentIn = new Map(
      values.map((one) => [
        one,
        own
          .get(one)
          ?.of(finding.code)
          .filter(({ value }) => reachesLimit(rule, value)),
      ]),
    );
    return episodesOf(readings.of(finding.code), rule, nowMs).flatMap((episode): TracedFinding[] => {
      const { startMs, endMs, worst, latest, repeatMs } = episode;
      const touching = values.filter((one) =>
        urgentIn.get(one)?.some(({ timeMs }) => timeMs >= startMs && timeMs <= endMs),
      );
      if (touching.length === 0) return [];
      const isEndKnown = covers(startMs) && covers(Math.min(latest.timeMs + EPISODE_GAP_MS, nowMs));
      const isCut = !isEndKnown || !covers(startMs - EPISODE_LEAD_MS);
      const isResumed = stream !== undefined && nearby?.hasLater(stream, latest.timeMs) === true;
      const isProven = isEndKnown && (episode.state === 'silent' ? !isResumed : limits !== undefined);
      const shown = {
        state: isProven || episode.state === 'continuing' ? episode.state : 'unknown',
        startMs,
        endMs,
        worst: readings.shown(worst, finding),
        latest: readings.shown(latest, finding),
        ...(stream && { repeatMs }),
      } as const;
      const isSettled = !isCut && maySettle(episode) && limits?.settling?.includes(finding.code) === true;
      const excess = Math.abs(worst.value / rule.limit - 1);
      return [
        {
          episode: shown,
          values: touching,
          isSettled,
          isCut: isCut && stream !== undefined,
          finding,
          excess,
        },
      ];
    });
  });
  return joinSimultaneous(all);
}

/** A blood pressure can be beyond both of its limits at once. That is one episode, wherever its two values peak. */
function joinSimultaneous(all: readonly TracedFinding[]): Traced[] {
  const groups: TracedFinding[][] = [];
  for (const one of all.toSorted((a, b) => a.episode.startMs - b.episode.startMs)) {
    const group = groups.find((others) => others.some((other) => isSameEvent(other, one)));
    if (group === undefined) groups.push([one]);
    else group.push(one);
  }
  return groups.flatMap((same) => {
    const [last] = same.toSorted((a, b) => b.episode.endMs - a.episode.endMs);
    const [furthest] = same.toSorted((a, b) => b.excess - a.excess);
    if (last === undefined || furthest === undefined) return [];
    const startMs = Math.min(...same.map(({ episode }) => episode.startMs));
    return {
      episode: { ...last.episode, startMs, worst: furthest.episode.worst },
      values: [...new Set(same.flatMap(({ values }) => values))],
      isSettled: same.every(({ isSettled }) => isSettled),
      isCut: same.some(({ isCut }) => isCut),
    };
  });
}

/** @param later starts no earlier than `earlier` */
const isSameEvent = (earlier: TracedFinding, later: TracedFinding): boolean =>
  earlier.episode.worst.timeMs === later.episode.worst.timeMs ||
  (isPressure(earlier.finding) &&
    isPressure(later.finding) &&
    earlier.finding.side === later.finding.side &&
    later.episode.startMs <= earlier.episode.endMs);

const isPressure = ({ code }: MeasureFinding): boolean => code === SYSTOLIC.code || code === DIASTOLIC.code;

/**
 * Groups values of which only their writer's finding is known: those that people entered, and those that match no episode
 * under today's limits. They are never settled.
 */
function traceAlone(values: Row): Traced[] {
  const readings = values.map((one) => ({ one, timeMs: one.timeMs ?? one.hit.timeMs, value: one.severity }));
  const shown = ({ one, timeMs }: (typeof readings)[number]) => ({
    resource: one.resource,
    timeMs,
    record: idOf(one),
  });
  const episodes = episodesOf(readings, { code: '', side: 'high', limit: -Infinity }, 0);
  return episodes.map(({ startMs, endMs, worst, latest }) => ({
    episode: { state: 'unknown', startMs, endMs, worst: shown(worst), latest: shown(latest) },
    values: readings.flatMap(({ one, timeMs }) => (timeMs >= startMs && timeMs <= endMs ? one : [])),
    isSettled: false,
    isCut: false,
  }));
}

const severityOf = (values: Row): number => Math.max(...values.map(({ severity }) => severity));

function alertOf(values: Row, traced: readonly Traced[], isSettled: boolean): Alert | undefined {
  const listed = traced.filter((one) => one.values.some((value) => values.includes(value)));
  const [lead] = listed;
  const ofLead = values.filter((value) => lead?.values.includes(value));
  const worst = ofLead.findLast(({ severity }) => severity === severityOf(ofLead));
  if (lead === undefined || worst === undefined) return undefined;
  return {
    resource: lead.episode.worst.resource,
    timeMs: lead.episode.worst.timeMs,
    hit: worst.hit,
    hits: [...new Set(values.map(({ hit }) => hit))],
    acknowledgement: null,
    findings: worst.findings,
    episodes: listed.map(({ episode }) => episode),
    isSettled,
  };
}

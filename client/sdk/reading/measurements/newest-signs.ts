/**
 * Opens the newest value of each vital sign for a list of patients, with far fewer records than `readLatest`.
 *
 * Tags show only when a record was written, so the first choice is a guess. A value is measured before it is written,
 * so the guess is then checked against every record that was written after the newest value found.
 */
import { DAY_MS } from '#base';
import { equalBytes } from '#crypto';
import {
  anyValueKeywords,
  BEDSIDE_CODES,
  BLOOD_PRESSURE_PANEL,
  DIASTOLIC,
  displayResource,
  GLUCOSE,
  HEART_RATE,
  INDEXED_KEYWORD,
  latestValues,
  MEASURED,
  monthAt,
  monthsBetween,
  OXYGEN_SATURATION,
  RESPIRATION,
  seriesOf,
  seriesWithCode,
  SYSTOLIC,
  TEMPERATURE,
  unconfirmedSigns,
  WEIGHT,
  type RecordContext,
  type Series,
  type UnconfirmedSign,
  type VitalSign,
} from '#client/clinical';
import { uniqueBy } from '../../network/collections.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { MEASUREMENT_CATEGORIES } from '../../records/search/long-lanes.ts';
import type { Hit } from '../../records/search/search.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { isReplaced, oldestFirst } from '../../records/store/versions.ts';
import { idOf } from '../checkpoint/key-sources.ts';
import type { ChartRecords } from '../entries/chart-records.ts';
import type { FoundRecords, RecordQuery } from '../entries/source.ts';
import { maybeAfter, ZONES_MS } from './filing-time.ts';
import { OpenedMeasurements, toSeriesRecord } from './opened-measurements.ts';
import { openingGaps } from '../entries/gaps.ts';

/** The longer window is searched only if the shorter one has no value. It must match the text on the pages. */
const [RECENT_MS, EARLIER_MS] = [3 * DAY_MS, 30 * DAY_MS];
/** The signs that are looked for. Another is shown only if it is among the records written last. */
const WARD_SIGNS = [SYSTOLIC, HEART_RATE, RESPIRATION, OXYGEN_SATURATION, TEMPERATURE, GLUCOSE, WEIGHT];
const BEDSIDE_KEYWORDS = [BEDSIDE_CODES.consciousness, BEDSIDE_CODES.therapy].map(
  ([code]) => `snomed:${code}`,
);
/** The number of records in a full set of observations. */
const SET_RECORDS = 7;
/** The late records of each sign that the first check opens. A newer value among them may rule out the rest. */
const FIRST_LATE_RECORDS = 32;
/** Maximum number of late records that are opened for one sign. */
const LATE_RECORDS_MAX = 512;
/** The same under a share, where each record involves several institutions. */
const SHARED_LATE_RECORDS_MAX = 256;

/** An early warning score, with the hex ids of its set's records. */
interface Score {
  readonly timeMs: number;
  readonly records: readonly string[];
}

/** Gives the context in which the caller shows these records, and their newest score. */
type Interpret<S> = (
  records: readonly OpenedRecord[],
) => Promise<{ context: RecordContext; score: S | undefined }>;

interface Values<S> {
  /** The series of the opened records. Only the latest value of each is checked. */
  readonly series: readonly Series[];
  /** The newer values that seem to be signs, but join no series. */
  readonly unconfirmed: readonly UnconfirmedSign[];
  readonly score: S | undefined;
  /** Whether the past 30 days have nothing, not even a record that gives no value. A withdrawn one does not count. */
  readonly isEmpty: boolean;
  /** The time of each sign's latest value. */
  readonly times: ReadonlyMap<VitalSign, number>;
}

interface SignsReading<S> extends Omit<Values<S>, 'times'> {
  /** False if a record that may be newer is unavailable, or out of the reader's reach. */
  readonly isComplete: boolean;
  /** Whether more records arrived late than are opened. Reading again would give the same result. */
  readonly isCapped: boolean;
}

/** One reading of one chart. Its options should have a view, so that its searches share their proofs. */
export class NewestSigns {
  readonly #opened: OpenedMeasurements;
  readonly #nowMs = Date.now();
  /** The results for the records written since `#sinceMs`, by query. */
  readonly #searches = new Map<string, Promise<FoundRecords>>();
  #sinceMs = this.#nowMs - RECENT_MS;

  constructor(chart: ChartRecords, options: CallOptions) {
    this.#opened = new OpenedMeasurements(chart, { identity: [] }, options);
  }

  /** The records that `read` opens first. A list can open those of all its patients together. */
  async guess(): Promise<Hit[]> {
    const all = await this.#find();
    const bySign = await Promise.all(WARD_SIGNS.map((sign) => this.#findSign(sign)));
    const bedside = await this.#findBedside();
    const hits = [
      ...all.slice(0, SET_RECORDS),
      ...[...bySign, bedside].flatMap(likelyNewest),
      ...writtenWith(bedside.slice(0, 1), all).slice(0, 2 * SET_RECORDS),
    ];
    return hits.length === 0 && this.#widen(this.#nowMs - EARLIER_MS)
      ? await this.guess()
      : uniqueBy(hits, idOf);
  }

  async read<S extends Score>(interpret: Interpret<S>): Promise<SignsReading<S>> {
    const opened = this.#opened;
    const limit = opened.chart.share ? SHARED_LATE_RECORDS_MAX : LATE_RECORDS_MAX;
    let next = await this.guess();
    for (let count = FIRST_LATE_RECORDS; ; count = limit) {
      await opened.open(next, () => true);
      const { times, ...values } = await this.#values(interpret);
      // A value from before the window may be older than one that was written before it.
      const shownMs = Math.min(...times.values(), values.score?.timeMs ?? Infinity);
      const isWidened = this.#widen(times.size === 0 ? this.#nowMs - EARLIER_MS : shownMs);
      next = isWidened ? opened.rest(await this.guess()) : [];
      if (next.length > 0) continue;
      const late = await this.#findLate({ times, ...values });
      next = late.flatMap((hits) => opened.rest(hits.slice(0, limit)).slice(0, count));
      if (next.length > 0) continue;
      const { complete } = await this.#search({});
      return {
        ...values,
        isComplete: complete && openingGaps(opened).length === 0,
        isCapped: opened.rest(late.flat()).length > 0,
      };
    }
  }

  async #values<S extends Score>(interpret: Interpret<S>): Promise<Values<S>> {
    const { records } = this.#opened;
    if (records.length === 0)
      return { series: [], unconfirmed: [], score: undefined, isEmpty: true, times: new Map() };
    const { context, score } = await interpret(records);
    const readings = records.map(toSeriesRecord);
    const all = seriesOf(readings, context);
    const values = latestValues(all, this.#nowMs);
    const isRecent = ({ timeMs }: { readonly timeMs: number }): boolean => timeMs >= this.#nowMs - EARLIER_MS;
    const old = new Set(
      all.flatMap(({ readings }) => readings.flatMap((one) => (isRecent(one) ? [] : one.recordId))),
    );
    const latest = values
      .filter(isRecent)
      .flatMap(({ code, timeMs }) => seriesWithCode(all, code).map((series) => ({ series, timeMs })));
    return {
      series: latest.map(({ series }) => series),
      unconfirmed: unconfirmedSigns(readings, values, context).filter(isRecent),
      score: score && isRecent(score) ? score : undefined,
      isEmpty:
        latest.length === 0 &&
        readings.every(
          ({ recordId, resource }) =>
            old.has(recordId) || displayResource(resource, context).standing === 'void',
        ),
      times: new Map(latest.map(({ series, timeMs }) => [series.sign, timeMs])),
    };
  }

  /** The records that may change the values, in groups that are limited separately. */
  async #findLate({ series, times, score }: Values<Score>): Promise<Hit[][]> {
    // The two pressures may have come as separate results.
    const pressure = latestValues(series, this.#nowMs).find(({ code }) => code === BLOOD_PRESSURE_PANEL.code);
    const since = new Map(times);
    if (pressure?.readings.includes(undefined))
      for (const sign of [SYSTOLIC, DIASTOLIC]) since.set(sign, pressure.timeMs - 1);
    const bySign = [...new Set([...WARD_SIGNS, ...since.keys()])].map(async (sign) =>
      maybeAfter(await this.#findSign(sign), since.get(sign) ?? this.#sinceMs),
    );
    const oldestMs = times.size === 0 ? this.#sinceMs : Math.min(...times.values());
    return await Promise.all([...bySign, this.#findSets(score), this.#findUntagged(oldestMs)]);
  }

  /** A score needs its whole set, even if a wearable has sent newer values of some signs. */
  async #findSets(score: Score | undefined): Promise<Hit[]> {
    if (score === undefined) return [];
    const all = await this.#find();
    const own = all.filter((hit) => score.records.includes(idOf(hit)));
    return writtenWith([...own, ...maybeAfter(await this.#findBedside(), score.timeMs)], all);
  }

  /**
   * A sign has no tags of its own if its code is unconfirmed, or if an older program did not know it. Of the first kind only
   * the last few are opened, because a ward's flowsheet has no such tags either.
   */
  async #findUntagged(afterMs: number): Promise<Hit[]> {
    const late = maybeAfter(await this.#find(), afterMs);
    if (this.#opened.rest(late).length === 0) return [];
    const [indexed, ...tagged] = await Promise.all([
      this.#find({ keywords: [INDEXED_KEYWORD] }),
      ...WARD_SIGNS.map((sign) => this.#findSign(sign)),
      this.#find({ anyOf: MEASURED.map(({ code }) => `loinc:${code}`) }),
      this.#findBedside(),
    ]);
    const ids = new Set(tagged.flat().map(idOf));
    const current = new Set(indexed.map(idOf));
    return late
      .filter((hit) => !ids.has(idOf(hit)))
      .filter((hit, i) => i < FIRST_LATE_RECORDS || !current.has(idOf(hit)));
  }

  /** Returns false if the window reaches back that far already. */
  #widen(sinceMs: number): boolean {
    if (sinceMs >= this.#sinceMs) return false;
    this.#sinceMs = sinceMs;
    this.#searches.clear();
    return true;
  }

  #findSign(sign: VitalSign): Promise<Hit[]> {
    const anyOf = [`loinc:${sign.code}`, ...anyValueKeywords(sign)];
    return this.#find({ categories: MEASUREMENT_CATEGORIES, keywords: [], anyOf });
  }

  #findBedside(): Promise<Hit[]> {
    return this.#find({ categories: MEASUREMENT_CATEGORIES, keywords: [], anyOf: BEDSIDE_KEYWORDS });
  }

  /** The current hits, last written first. */
  async #find(query: RecordQuery = {}): Promise<Hit[]> {
    const { hits } = await this.#search(query);
    return hits.filter((hit) => !isReplaced(hit)).toSorted((a, b) => oldestFirst(b, a));
  }

  #search(query: RecordQuery): Promise<FoundRecords> {
    const [{ chart, options }, sinceMs, name] = [this.#opened, this.#sinceMs, JSON.stringify(query)];
    // A record is filed under its local month.
    const months = monthsBetween(monthAt(sinceMs - DAY_MS), monthAt(this.#nowMs + ZONES_MS));
    const found =
      this.#searches.get(name) ??
      chart.find({ categories: ['vital-signs'], months, sinceMs, ...query }, options);
    this.#searches.set(name, found);
    return found;
  }
}

/** A file may list its newest value first, and a gateway's record of yesterday may follow today's. */
function likelyNewest(hits: readonly Hit[]): Hit[] {
  const [newest] = hits;
  if (newest === undefined) return [];
  const firstOfBatch = hits.findLast(({ height }) => height === newest.height);
  const ofOtherWriter = hits.find(({ writer }) => !equalBytes(writer, newest.writer));
  return [...hits.slice(0, 2), firstOfBatch ?? newest, ofOtherWriter ?? newest];
}

/** The records among `all` that share an anchor with one of `hits`. */
const writtenWith = (hits: readonly Hit[], all: readonly Hit[]): Hit[] =>
  all.filter(({ height, writer }) =>
    hits.some((one) => one.height === height && equalBytes(one.writer, writer)),
  );

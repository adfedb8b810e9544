import { HOUR_MS } from '#base';
import type { RowTime } from './row-time.ts';

/** Maximum rows held: two hours at one row per second, for several measures. */
const HELD_ROWS_MAX = 30_000;

export interface TimedRow {
  /** The row's times. The first one determines the UTC offset for all of them. */
  readonly times: readonly RowTime[];
  /** Identifies the row's series (one person and one measure). Rows of a series are in time order. */
  readonly series: string;
}

const localMsOf = ({ times: [time] }: TimedRow): number | undefined =>
  time !== undefined && 'iso' in time ? time.localMs : undefined;

/**
 * Distinguishes the two passes of the hour that repeats when clocks go back, by the order of the rows. Rows
 * of that hour are held until it ends. If their order does not show exactly one step back, all stay in the
 * first pass.
 */
export class RepeatedHour<Row extends TimedRow> {
  #held: Row[] = [];
  #beforeMs: number | undefined;

  /** Adds a row, and returns the rows that are ready, in order. */
  push(row: Row): Row[] {
    const [time] = row.times;
    const localMs = localMsOf(row);
    const isRepeated = time !== undefined && 'iso' in time && time.repeatedIso !== undefined;
    const [first] = this.#held;
    const continues =
      first !== undefined &&
      this.#held.length < HELD_ROWS_MAX &&
      (localMs === undefined || (isRepeated && Math.abs(localMs - (localMsOf(first) ?? 0)) < HOUR_MS));
    const ready = continues ? [] : this.flush(localMs);
    if (continues || isRepeated) this.#held.push(row);
    else {
      ready.push(row);
      this.#beforeMs = localMs ?? this.#beforeMs;
    }
    return ready;
  }

  /** @param afterMs the local time of the row that follows */
  flush(afterMs?: number): Row[] {
    const held = this.#held;
    if (held.length === 0) return [];
    this.#held = [];
    const timed = held.filter((row) => localMsOf(row) !== undefined);
    const bySeries = [...Map.groupBy(timed, ({ series }) => series).values()];
    const later = new Set(bySeries.flatMap((rows) => this.#secondPass(rows, afterMs)));
    return held.map((row) => (later.has(row) ? { ...row, times: row.times.map(inSecondPass) } : row));
  }

  #secondPass(rows: readonly Row[], afterMs: number | undefined): readonly Row[] {
    const firstMs = (rows[0] && localMsOf(rows[0])) ?? 0;
    const isNewestFirst =
      this.#beforeMs === undefined ? (afterMs ?? Infinity) < firstMs : this.#beforeMs > firstMs;
    const oldestFirst = isNewestFirst ? rows.toReversed() : rows;
    const times = oldestFirst.map((row) => localMsOf(row) ?? 0);
    // In an hourly series, the repeated hour appears as two equal times instead of a step back.
    const isHourly =
      times.length === 2 && [this.#beforeMs, afterMs].some((ms) => Math.abs((ms ?? 0) - firstMs) === HOUR_MS);
    const turns = times.flatMap((ms, i) => {
      const step = ms - (times[i - 1] ?? -Infinity);
      return step < 0 || (step === 0 && isHourly) ? i : [];
    });
    return turns.length === 1 ? oldestFirst.slice(turns[0]) : [];
  }
}

const inSecondPass = (time: RowTime): RowTime =>
  'iso' in time ? { ...time, iso: time.repeatedIso ?? time.iso } : time;

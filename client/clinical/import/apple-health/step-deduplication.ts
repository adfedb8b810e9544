/** A value that one source measured in one interval. */
export interface HealthRecord {
  readonly source: string;
  readonly unit: string;
  readonly start: string;
  readonly end: string;
  readonly value: number;
  readonly line: number;
}

/**
 * Maximum overlap at which two records still count as separate walks, since two devices never start and stop
 * at exactly the same moment.
 */
const EDGE_MS_MAX = 30_000;
const EDGE_SHARE = 0.1;
/** The length of `2026-03-13T08:00:00`. */
const LOCAL_LENGTH = 19;
const [FROM, TO, VALUE, LINE, START, END, LABEL, FIELDS] = [0, 1, 2, 3, 4, 5, 6, 7];

/**
 * Holds the step records of an export, as seven numbers each, until the export ends. A phone and a watch may
 * both count the same walk, so where records from different sources overlap, the set with the highest total
 * is kept.
 */
export class StepRecords {
  readonly #numbers: number[] = [];
  /** The distinct combinations of source, unit and time zones. An export has only a few. */
  readonly #labels: (readonly string[])[] = [];
  readonly #labelIndexes = new Map<string, number>();

  add({ source, unit, start, end, value, line }: HealthRecord): void {
    const key = JSON.stringify([source, unit, start.slice(LOCAL_LENGTH), end.slice(LOCAL_LENGTH)]);
    const label = this.#labelIndexes.get(key) ?? this.#labels.push(JSON.parse(key) as string[]) - 1;
    this.#labelIndexes.set(key, label);
    const [from, to] = [Date.parse(start), Date.parse(end)];
    const edge = Math.min(EDGE_MS_MAX, (to - from) * EDGE_SHARE);
    const locals = [start, end].map((time) => Date.parse(`${time.slice(0, LOCAL_LENGTH)}Z`));
    this.#numbers.push(from + edge, Math.max(to - edge, from + edge + 1), value, line, ...locals, label);
  }

  /** Yields every record in export order, and whether its steps are counted. */
  *take(): Generator<readonly [HealthRecord, boolean]> {
    for (const [i, mark] of this.#choose().entries()) {
      const [source = '', unit = '', startZone, endZone] = this.#labels[this.#get(i, LABEL)] ?? [];
      const local = (field: number): string =>
        new Date(this.#get(i, field)).toISOString().slice(0, LOCAL_LENGTH);
      const [start, end] = [`${local(START)}${startZone}`, `${local(END)}${endZone}`];
      const record = { source, unit, start, end, value: this.#get(i, VALUE), line: this.#get(i, LINE) };
      yield [record, mark === 1];
    }
  }

  #get(record: number | undefined, field: number): number {
    return this.#numbers[(record ?? -1) * FIELDS + field] ?? Number.NaN;
  }

  /** Weighted interval scheduling (Kleinberg and Tardos, Algorithm Design, 6.1). */
  #choose(): Uint8Array {
    const count = this.#numbers.length / FIELDS;
    const byEnd = Array.from({ length: count }, (_, i) => i).sort(
      (a, b) => this.#get(a, TO) - this.#get(b, TO) || a - b,
    );
    /** The highest step total among the first n records. */
    const best = new Float64Array(count + 1);
    for (const [n, record] of byEnd.entries()) {
      const withRecord = this.#get(record, VALUE) + (best[this.#endedBefore(byEnd, record)] ?? 0);
      best[n + 1] = Math.max(best[n] ?? 0, withRecord);
    }
    const chosen: number[] = [];
    for (let n = count; n > 0;) {
      const record = byEnd[n - 1] ?? 0;
      const isBetter = best[n] !== best[n - 1];
      if (isBetter) chosen.push(record);
      n = isBetter ? this.#endedBefore(byEnd, record) : n - 1;
    }
    chosen.reverse();
    const sourceOf = (record = -1): string | undefined => this.#labels[this.#get(record, LABEL)]?.[0];
    // Overlapping records from the same source are all kept.
    return Uint8Array.from({ length: count }, (_, record) => {
      const first = this.#endedBefore(chosen, record);
      for (let n = first; this.#get(chosen[n], FROM) < this.#get(record, TO); n += 1)
        if (sourceOf(chosen[n]) !== sourceOf(record)) return 0;
      return 1;
    });
  }

  /** The number of records in `byEnd` (sorted by end time) that end before this record begins. */
  #endedBefore(byEnd: readonly number[], record: number): number {
    let [low, high] = [0, byEnd.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#get(byEnd[middle], TO) <= this.#get(record, FROM)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

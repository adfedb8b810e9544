import { measureBloodPressure } from '../../fhir/measure.ts';
import { observationItem } from '../observation-item.ts';
import { rejection, type ParsedItem } from '../import-item.ts';
import { digest64, DigestSet } from '../../identity/digest-set.ts';
import type { HealthRecord } from './step-deduplication.ts';

/** One component of a blood pressure, from a Record element of the export. */
export type PressureComponent = HealthRecord & { readonly isUpper: boolean };

/** Maximum number of values waiting for their Correlation. Correlations come at the end of an export. */
const WAITING_MAX = 500_000;
/** Maximum gap between the two values, for apps that write them one after the other. */
const APART_MS_MAX = 5_000;

const keyOf = ({ isUpper, source, start, end, value }: PressureComponent): string =>
  `${isUpper ? 'upper' : 'lower'}|${source}|${start}|${end}|${value}`;

/**
 * Pairs the systolic and diastolic values of each blood pressure, using the export's Correlation elements.
 * Uncorrelated values are paired if they are the only two within a few seconds, and are reported otherwise.
 */
export class BloodPressurePairer {
  readonly #subject: string;
  readonly #waiting = new Map<string, PressureComponent>();
  readonly #joined = new DigestSet();
  #open: PressureComponent[] | undefined;

  constructor(subject: string) {
    this.#subject = subject;
  }

  openCorrelation(): void {
    this.#open = [];
  }

  *closeCorrelation(): Generator<ParsedItem> {
    const [upper, lower] = halvesIn(this.#open ?? []);
    this.#open = undefined;
    if (!upper || !lower) return;
    for (const half of [upper, lower]) {
      // Each value of a correlation also appears on its own, earlier or later in the file.
      if (!this.#waiting.delete(keyOf(half))) this.#joined.add(...digest64(keyOf(half)));
    }
    yield this.#pressure(upper, lower);
  }

  *add(half: PressureComponent): Generator<ParsedItem> {
    if (this.#open) this.#open.push(half);
    else if (this.#joined.has(...digest64(keyOf(half)))) return;
    else if (this.#waiting.size >= WAITING_MAX) yield rejection(half.line, 'too-large');
    else this.#waiting.set(keyOf(half), half);
  }

  /** Handles the values that were in no correlation. */
  *finish(): Generator<ParsedItem> {
    const left = [...this.#waiting.values()].map((half) => ({ half, timeMs: Date.parse(half.start) }));
    this.#waiting.clear();
    left.sort(
      (a, b) => compare(a.half.source, b.half.source) || a.timeMs - b.timeMs || a.half.line - b.half.line,
    );
    let halves: PressureComponent[] = [];
    for (const [i, { half, timeMs }] of left.entries()) {
      halves.push(half);
      const next = left[i + 1];
      if (next?.half.source === half.source && next.timeMs - timeMs <= APART_MS_MAX) continue;
      const [upper, lower] = halvesIn(halves);
      const code = upper && lower ? 'ambiguous' : 'half-pressure';
      if (halves.length === 2 && upper && lower) yield this.#pressure(upper, lower);
      else for (const { line } of halves) yield rejection(line, code, { column: 'BloodPressure' });
      halves = [];
    }
  }

  #pressure(upper: PressureComponent, lower: PressureComponent): ParsedItem {
    const { source, start, end } = upper;
    const key = `pressure|${source}|${start}|${end}|${upper.value}|${lower.value}`;
    return observationItem(
      { line: Math.max(upper.line, lower.line), subject: this.#subject, effective: start },
      { key, make: (context) => measureBloodPressure(upper, lower, context) },
      { column: 'BloodPressure', unit: upper.unit },
    );
  }
}

const halvesIn = (halves: readonly PressureComponent[]): (PressureComponent | undefined)[] =>
  [true, false].map((isUpper) => halves.find((half) => half.isUpper === isUpper));

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

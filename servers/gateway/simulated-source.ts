import { seededRandom, simulateWearable, type VitalSignsObservation } from '#client/clinical';
import type { DeviceReading } from './intake/device-reading.ts';

/** The chance per second that the sensor loses contact, and the longest such gap. */
const GAP_CHANCE = 0.002;
const GAP_SECONDS_MAX = 30;
/** Chance that a reading is an artefact: a finger that moved, a strap that slipped. */
const ARTEFACT_CHANCE = 0.003;
const ARTEFACT_VALUES = [0, 999] as const;

export interface SimulatedMessage {
  /** The time at which it is sent, in milliseconds after the start. */
  readonly atMs: number;
  readonly readings: readonly DeviceReading[];
}

/**
 * Simulates a wearable: one message a second with the daily curves of `simulateWearable`, gaps where the
 * sensor loses contact, and impossible values as artefacts. The same seed and start give the same messages.
 * Counters begin at the start time, so that a later run continues above an earlier one.
 */
export function* simulateSource(init: {
  readonly seed: number;
  readonly startMs: number;
  readonly seconds: number;
  /** Readings per second, 1 to 100. */
  readonly hz: number;
}): Generator<SimulatedMessage> {
  const { seed, startMs, seconds, hz } = init;
  const random = seededRandom(seed ^ 0x9e3779b9);
  const endMs = startMs + seconds * 1000;
  const wearable = simulateWearable({ seed, subject: 'Patient/1', startMs, endMs, intervalMs: 1000 / hz });
  let gapLeft = 0;
  let n = startMs;
  for (let second = 0; second < seconds; second += 1) {
    const measured = Array.from({ length: hz }, () => wearable.next().value);
    if (gapLeft === 0 && random() < GAP_CHANCE) gapLeft = 1 + Math.floor(random() * GAP_SECONDS_MAX);
    if (gapLeft > 0) {
      gapLeft -= 1;
      continue;
    }
    const readings = measured.flatMap((observation: VitalSignsObservation | undefined) => {
      n += 1;
      return observation === undefined ? [] : [readingOf(observation, n, random)];
    });
    yield { atMs: (second + 1) * 1000, readings };
  }
}

function readingOf(observation: VitalSignsObservation, n: number, random: () => number): DeviceReading {
  const quantities =
    'component' in observation
      ? observation.component.map(({ valueQuantity }) => valueQuantity)
      : [observation.valueQuantity];
  const isArtefact = random() < ARTEFACT_CHANCE;
  const artefact = ARTEFACT_VALUES[random() < 0.5 ? 0 : 1];
  return {
    n,
    timeMs: Date.parse(observation.effectiveDateTime),
    code: observation.code.coding[0].code,
    values: quantities.map(({ value }) => (isArtefact ? artefact : value)),
  };
}

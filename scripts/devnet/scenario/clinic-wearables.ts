import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { DOMAIN, hash, utf8 } from '#crypto';
import { streamUploadRecord } from '#servers/gateway';
import type { UploadRecord } from '#client/sdk';
import { BLOOD_PRESSURE_PANEL, HEART_RATE, simulateWearable } from '#client/clinical';
import type { PlannedDevice } from './clinic-plan.ts';
import { CHART_PROFILES } from './clinic-profiles.ts';
import { seededDraws, seedNumber } from './seeded-random.ts';

/** The interval between readings. The simulator's four vital signs take turns, so each is measured every five minutes. */
const INTERVAL_MS = 75_000;
/** The watch charges for this long every day, which leaves a gap that plots must show. */
const CHARGING_MS = 45 * MINUTE_MS;
/** How much higher the systolic pressure was before a new medicine, and how long that takes to work. */
const UNTREATED_MMHG = 18;
const ONSET_MS = 5 * DAY_MS;
/** The last two hours of a patient whose atrial fibrillation speeds up. Only the last pulse is beyond his limit. */
const FAST_PULSES = [
  72, 75, 71, 74, 78, 73, 70, 76, 74, 79, 75, 72, 77, 74, 80, 76, 83, 91, 88, 102, 97, 112, 118, 148,
];
const PULSE_INTERVAL_MS = 4 * INTERVAL_MS;

/** The same seed and time give the same bytes. */
interface DeviceSource {
  seed: string;
  /** The time up to which the clinic's devices have sent. */
  nowMs: number;
  /** Set after a restart: the time up to which they had sent before. */
  sinceMs?: number;
  /** The ids of the patient and the device, 32 bytes each. */
  patient: Uint8Array;
  writer: Uint8Array;
}

interface Sample {
  timeMs: number;
  values: number[];
  claimedMs: null;
}

interface DayOfSign {
  code: string;
  samples: Sample[];
}

/** A device's records of the last `days` UTC days, including today. */
export function deviceRecords(planned: PlannedDevice, source: DeviceSource, days: number): UploadRecord[] {
  const untilMs = source.nowMs - (planned.silentDays ?? 0) * DAY_MS;
  const dayRecords = planned.kind === 'cuff' ? cuffDay : watchDay;
  return Array.from({ length: days }, (_, i) => midnightBefore(source.nowMs) - (days - 1 - i) * DAY_MS)
    .filter((dayMs) => dayMs <= untilMs)
    .flatMap((dayMs) => dayRecords(planned, source, dayMs, untilMs));
}

/** The records of `FAST_PULSES`, which end now. The last pulse has a record of its own, as every urgent value does. */
export function fastPulseRecords({ device }: PlannedDevice, source: DeviceSource): UploadRecord[] {
  const samples = FAST_PULSES.map((pulse, i) => ({
    timeMs: source.nowMs - (FAST_PULSES.length - 1 - i) * PULSE_INTERVAL_MS,
    values: [pulse],
    claimedMs: null,
  }));
  const days = Map.groupBy(samples.slice(0, -1), ({ timeMs }) => midnightBefore(timeMs));
  return [...days.values(), samples.slice(-1)].map((some, i) =>
    recordOf(`${device}/run/${i}`, 'watch', { code: HEART_RATE.code, samples: some }, 'segment', source),
  );
}

const midnightBefore = (timeMs: number): number => Math.floor(timeMs / DAY_MS) * DAY_MS;
const dayOf = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 10);

/** A watch's day as the gateway stores it: one SampledData resource for each vital sign. */
function watchDay(
  { device, hasFastPulse }: PlannedDevice,
  source: DeviceSource,
  dayMs: number,
  untilMs: number,
): UploadRecord[] {
  const name = `${device}/${dayOf(dayMs)}`;
  const pulsesUntilMs =
    untilMs - (hasFastPulse && source.sinceMs === undefined ? FAST_PULSES.length * PULSE_INTERVAL_MS : 0);
  return daySamples(`${source.seed}/${name}`, dayMs, untilMs).flatMap(({ code, samples: all }) => {
    const { sinceMs = -Infinity } = source;
    const samples = all.filter(
      ({ timeMs }) => timeMs > sinceMs && timeMs <= (code === HEART_RATE.code ? pulsesUntilMs : untilMs),
    );
    // The earlier part of a day has a record already.
    const rest = dayMs <= sinceMs ? `/after ${sinceMs}` : '';
    const kind = dayMs < midnightBefore(source.nowMs) && rest === '' ? 'day' : 'segment';
    return samples.length === 0
      ? []
      : recordOf(`${name}/${code}${rest}`, 'watch', { code, samples }, kind, source);
  });
}

/** A cuff's reading of the morning. The pressure falls after the start of a recent medicine. */
function cuffDay(
  { patient, device }: PlannedDevice,
  source: DeviceSource,
  dayMs: number,
  untilMs: number,
): UploadRecord[] {
  const { systolic: usual = 120, newMedicine } = CHART_PROFILES[patient] ?? {};
  const treatedMs = midnightBefore(source.nowMs) - (newMedicine?.daysAgo ?? Infinity) * DAY_MS;
  const name = `${device}/${dayOf(dayMs)}`;
  const draw = seededDraws(`${source.seed}/${name}`);
  const untreated = Math.min(1, Math.max(0, 1 - (dayMs - treatedMs) / ONSET_MS));
  const systolic = Math.round(usual - 6 + untreated * UNTREATED_MMHG) + draw.between(-5, 5);
  const values = [systolic, Math.round(systolic * 0.6) + draw.between(-3, 3)];
  const timeMs = dayMs + draw.between(420, 500) * MINUTE_MS;
  const sign = { code: BLOOD_PRESSURE_PANEL.code, samples: [{ timeMs, values, claimedMs: null }] };
  const isDue = timeMs <= untilMs && timeMs > (source.sinceMs ?? -Infinity);
  return isDue ? [recordOf(name, 'blood-pressure-cuff', sign, 'spot', source)] : [];
}

function recordOf(
  name: string,
  streamSource: string,
  { code, samples }: DayOfSign,
  kind: 'spot' | 'segment' | 'day',
  source: DeviceSource,
): UploadRecord {
  const stream = { source: streamSource, code, day: dayOf(samples[0]?.timeMs ?? 0), flags: [] };
  return streamUploadRecord(
    { kind: samples.length === 1 ? 'spot' : kind, stream, samples, covers: [], amends: null },
    hash(DOMAIN.devnet, utf8('record'), utf8(`${source.seed}/${name}`)),
    source,
  );
}

function daySamples(name: string, dayMs: number, untilMs: number): DayOfSign[] {
  const seed = seedNumber(name);
  const chargingMs = dayMs + 6 * HOUR_MS + (seed % 8) * 600_000;
  // A watch that is charging when the clinic starts would look like one that has stopped.
  const chargedMs = chargingMs + CHARGING_MS < untilMs - HOUR_MS ? chargingMs + CHARGING_MS : chargingMs;
  const days = new Map<string, DayOfSign>();
  const wearable = {
    seed,
    subject: 'Patient/1',
    startMs: dayMs,
    endMs: dayMs + DAY_MS,
    intervalMs: INTERVAL_MS,
    // Keep the effort low, so that the only urgent values are the planned ones.
    effortMax: 0.35,
  };
  for (const reading of simulateWearable(wearable)) {
    const timeMs = Date.parse(reading.effectiveDateTime);
    const { code } = reading.code.coding[0];
    // A watch cannot measure blood pressure.
    if ('component' in reading) continue;
    if (timeMs >= chargingMs && timeMs < chargedMs) continue;
    const values = [reading.valueQuantity.value];
    const known = days.get(code) ?? { code, samples: [] };
    days.set(code, known);
    known.samples.push({ timeMs, values, claimedMs: null });
  }
  return [...days.values()];
}

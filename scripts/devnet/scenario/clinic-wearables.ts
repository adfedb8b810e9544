import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { DOMAIN, hash, utf8 } from '#crypto';
import { streamUploadRecord } from '#servers/gateway';
import type { UploadRecord } from '#client/sdk';
import { BLOOD_PRESSURE_PANEL, HEART_RATE, simulateWearable } from '#client/clinical';
import { CHART_PROFILES } from './clinic-profiles.ts';
import { seededDraws, seedNumber } from './seeded-random.ts';

/** The interval between readings. The simulator's four vital signs take turns, so each is measured every five minutes. */
const INTERVAL_MS = 75_000;
/** The watch charges for this long every day, which leaves a gap that plots must show. */
const CHARGING_MS = 45 * MINUTE_MS;
/** How much higher the systolic pressure was before a new medicine, and how long that takes to work. */
const UNTREATED_MMHG = 18;
const ONSET_MS = 5 * DAY_MS;

/** The same seed gives the same bytes. */
interface DeviceMonth {
  seed: string;
  device: string;
  /** The ids of the patient and the device, 32 bytes each. */
  patient: Uint8Array;
  writer: Uint8Array;
  startMs: number;
  endMs: number;
}

interface DayOfSign {
  code: string;
  samples: { timeMs: number; values: number[]; claimedMs: null }[];
}

/** A month of a watch's readings as the gateway stores them: one SampledData resource per day and vital sign. */
export function wearableMonth(init: DeviceMonth): UploadRecord[] {
  const { seed, device, startMs, endMs } = init;
  const records: UploadRecord[] = [];
  const source = 'watch';
  for (let dayMs = startMs; dayMs < endMs; dayMs += DAY_MS) {
    const day = new Date(dayMs).toISOString().slice(0, 10);
    for (const { code, samples } of daySamples(`${seed}/${device}/${day}`, dayMs)) {
      const nonce = hash(DOMAIN.devnet, utf8('record'), utf8(`${seed}/${device}/${day}/${code}`));
      const stream = { source, code, day, flags: [] };
      records.push(
        streamUploadRecord({ kind: 'day', stream, samples, covers: [], amends: null }, nonce, init),
      );
    }
  }
  return records;
}

/** A month of a cuff's readings, one each morning. They fall after the start of a recent medicine. */
export function cuffMonth(account: string, init: DeviceMonth): UploadRecord[] {
  const { seed, device, startMs, endMs } = init;
  const { systolic: usual = 120, newMedicine } = CHART_PROFILES[account] ?? {};
  const treatedMs = endMs - (newMedicine?.daysAgo ?? Infinity) * DAY_MS;
  const records: UploadRecord[] = [];
  for (let dayMs = startMs; dayMs < endMs; dayMs += DAY_MS) {
    const day = new Date(dayMs).toISOString().slice(0, 10);
    const name = `${seed}/${device}/${day}`;
    const draw = seededDraws(name);
    const untreated = Math.min(1, Math.max(0, 1 - (dayMs - treatedMs) / ONSET_MS));
    const systolic = Math.round(usual - 6 + untreated * UNTREATED_MMHG) + draw.between(-5, 5);
    const values = [systolic, Math.round(systolic * 0.6) + draw.between(-3, 3)];
    const samples = [{ timeMs: dayMs + draw.between(420, 500) * MINUTE_MS, values, claimedMs: null }];
    const stream = { source: 'blood-pressure-cuff', code: BLOOD_PRESSURE_PANEL.code, day, flags: [] };
    const nonce = hash(DOMAIN.devnet, utf8('record'), utf8(name));
    records.push(
      streamUploadRecord({ kind: 'spot', stream, samples, covers: [], amends: null }, nonce, init),
    );
  }
  return records;
}

/** The records of a watch's pulses, five minutes apart and ending at `endMs`. The last one has a record of its own. */
export function pulseRun(pulses: readonly number[], init: Omit<DeviceMonth, 'startMs'>): UploadRecord[] {
  const samples = pulses.map((pulse, i) => ({
    timeMs: init.endMs - (pulses.length - 1 - i) * 5 * MINUTE_MS,
    values: [pulse],
    claimedMs: null,
  }));
  const day = new Date(init.endMs).toISOString().slice(0, 10);
  const stream = { source: 'watch', code: HEART_RATE.code, day, flags: [] };
  // Earlier days have their records already.
  const today = samples.slice(0, -1).filter(({ timeMs }) => timeMs >= Date.parse(day));
  return [today, samples.slice(-1)]
    .filter((some) => some.length > 0)
    .map((some, i) =>
      streamUploadRecord(
        { kind: some.length === 1 ? 'spot' : 'segment', stream, samples: some, covers: [], amends: null },
        hash(DOMAIN.devnet, utf8('record'), utf8(`${init.seed}/${init.device}/run/${i}`)),
        init,
      ),
    );
}

function daySamples(name: string, dayMs: number): DayOfSign[] {
  const seed = seedNumber(name);
  const chargingMs = dayMs + 6 * HOUR_MS + (seed % 8) * 600_000;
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
    if (timeMs >= chargingMs && timeMs < chargingMs + CHARGING_MS) continue;
    const values = [reading.valueQuantity.value];
    const known = days.get(code) ?? { code, samples: [] };
    days.set(code, known);
    known.samples.push({ timeMs, values, claimedMs: null });
  }
  return [...days.values()];
}

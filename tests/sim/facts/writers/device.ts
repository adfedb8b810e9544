/** Writes a vital sign as a device's message to the gateway, or as the export of Apple Health. */
import { isoTime, siteOffsetMinutes, type Wording } from '../wording.ts';

export interface DeviceDraft {
  /** One reading of the manual's message, without its counter. */
  reading: { timeMs: number; code: string; value?: number; values?: number[]; unit?: string };
  /** HealthKit's type, unit and value for each number. */
  samples: { type: string; unit: string; value: string }[];
  source: string;
}

const HEALTH_KIT: Record<string, string> = {
  pulse: 'HeartRate',
  pressure: 'BloodPressureSystolic/BloodPressureDiastolic',
  temperature: 'BodyTemperature',
  saturation: 'OxygenSaturation',
  breathing: 'RespiratoryRate',
  weight: 'BodyMass',
};
const HEALTH_KIT_UNITS: Record<string, string> = {
  '/min': 'count/min',
  'mm[Hg]': 'mmHg',
  Cel: 'degC',
  '[degF]': 'degF',
  '[lb_av]': 'lb',
};

export function writeDevice({ topic, timeMs, code, value, scale }: Wording): DeviceDraft {
  const { ucum } = scale!;
  const numbers = value.split('/').map(Number);
  return {
    reading: {
      timeMs,
      code,
      ...(numbers.length > 1 ? { values: numbers } : { value: Number(value) }),
      unit: ucum,
    },
    samples: HEALTH_KIT[topic.id]!.split('/').map((type, i) => ({
      type: `HKQuantityTypeIdentifier${type}`,
      unit: HEALTH_KIT_UNITS[ucum] ?? ucum,
      // HealthKit keeps a percentage as a fraction.
      value: String(numbers[i]! / (ucum === '%' ? 100 : 1)),
    })),
    source: 'Watch',
  };
}

export function appleHealthText({ reading, samples, source }: DeviceDraft): string {
  const time = isoTime(reading.timeMs, siteOffsetMinutes(reading.timeMs)).replace(/T(.{8})(...):/, ' $1 $2');
  const common = `sourceName="${source}" creationDate="${time}" startDate="${time}" endDate="${time}"`;
  const records = samples
    .map(({ type, unit, value }) => `<Record type="${type}" ${common} unit="${unit}" value="${value}"/>`)
    .join('\n');
  // The parts of a correlation also appear by themselves.
  const correlation =
    samples.length > 1
      ? `<Correlation type="HKCorrelationTypeIdentifierBloodPressure" ${common}>${records}</Correlation>`
      : '';
  return `<?xml version="1.0" encoding="UTF-8"?>\n<HealthData locale="en_GB">\n${records}\n${correlation}</HealthData>`;
}

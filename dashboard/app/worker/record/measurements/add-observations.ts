/** Saves a set of vital signs that somebody typed in, and compares it with the patient's limits. */
import { toHex } from '#crypto';
import { ClientError } from '#client/sdk';
import {
  BLOOD_PRESSURE_PANEL,
  encodeResource,
  measure,
  measureBloodPressure,
  measuredSignOf,
  parseResource,
  recordBedsideFinding,
  seriesOf,
  type Consciousness,
  type OxygenTherapy,
} from '#client/clinical';
import type { WorkerContext } from '../../rpc/context.ts';
import { patientReference, type ChartAccess } from '../chart-access.ts';
import { loadDisplayContext } from '../display-context.ts';
import { isClinician, newEntryAccess, requireFormAccess } from '../resolve-access.ts';
import { saveOrQueue, type FormInput, type FormResult } from '../write-records.ts';
import { observationSets, type ObservationValue } from './observation-sets.ts';
import type { PlainReading } from './plain-reading.ts';

export interface TypedReading extends PlainReading {
  /** The time of a reading that a device had stored. Default: the time of the set. */
  effective?: string;
}

export interface ObservationsInput extends FormInput {
  /** The patient's hex id; empty for the writer's own record. */
  patient: string;
  readings: readonly TypedReading[];
  findings?: readonly (Consciousness | OxygenTherapy)[];
  /** A FHIR dateTime with its offset. */
  effective: string;
}

/** Writes one Observation for each reading, all in one transaction. */
export async function addObservations(context: WorkerContext, input: ObservationsInput): Promise<FormResult> {
  const chart = newEntryAccess(context, input.patient);
  // `encodeResource` checks each reading against its profile.
  const resources = observationResources(context, chart, input).map((one) =>
    parseResource(encodeResource(one)),
  );
  return await saveOrQueue(chart, input, { resources });
}

/**
 * The readings with the flags that the chart gives them. This also works for a set that is still queued in
 * the outbox.
 */
export async function assessObservations(
  context: WorkerContext,
  input: ObservationsInput,
): Promise<ObservationValue[]> {
  const chart = await requireFormAccess(context, input);
  const records = observationResources(context, chart, input).map((resource) => ({
    recordId: '',
    writer: '',
    isAmended: false,
    resource,
  }));
  const displayContext = await loadDisplayContext(chart, [], { hasValues: true });
  return observationSets(seriesOf(records, displayContext)).flatMap(({ values }) => values);
}

export function observationResources(context: WorkerContext, chart: ChartAccess, input: ObservationsInput) {
  const { readings, findings = [] } = input;
  if (readings.length + findings.length === 0) throw new ClientError('input-invalid', { what: 'readings' });
  const performer = `${isClinician(context) ? 'Practitioner' : 'Patient'}/${toHex(chart.client.keys.id)}`;
  const takenAt = (effective = input.effective) => ({
    id: crypto.randomUUID(),
    subject: patientReference(chart),
    effective,
    performer,
  });
  const measured = readings.map(({ code, value, second = Number.NaN, effective }) => {
    const init = takenAt(effective);
    if (code === BLOOD_PRESSURE_PANEL.code) return measureBloodPressure({ value }, { value: second }, init);
    const sign = measuredSignOf(code);
    if (sign === undefined) throw new ClientError('input-invalid', { what: 'measure' });
    return measure(sign, { value }, init);
  });
  return [...measured, ...findings.map((finding) => recordBedsideFinding(finding, takenAt()))];
}

import { MINUTE_MS } from '#base';
import { objectsOf, resourceTypeOf, textOf, type JsonObject, type Resource } from '../../resource.ts';
import { fhirDateEndMs, fhirDateStartMs } from '../datatypes/date.ts';
import { valuePhrase } from '../line.ts';
import { decimalOf } from '../datatypes/decimal.ts';
import { joinPhrases, type Phrase } from '../phrase.ts';
import { displayResource } from '../display-resource.ts';
import type { RecordContext } from '../record-context.ts';

/** An appointment that lies ahead. */
export interface UpcomingAppointment {
  readonly resource: Resource;
  readonly what: Phrase;
  /** With whom, where, and what to bear in mind: as every list of the record says it. */
  readonly aside: Phrase;
  /** `Booked`, `Cancelled`. */
  readonly status: Phrase;
  /** It does not take place. */
  readonly isOff: boolean;
  /** FHIR date, as it was written. */
  readonly start: string;
}

/** Appointments of the record that are not over, the next first. What has no time is in the record alone. */
export function upcomingAppointments(context: RecordContext): UpcomingAppointment[] {
  return context.resources
    .filter((one) => resourceTypeOf(one) === 'Appointment' && !context.isSuperseded(one))
    .flatMap((resource) => toUpcoming(resource, context) ?? [])
    .toSorted((a, b) => (fhirDateStartMs(a.start) ?? 0) - (fhirDateStartMs(b.start) ?? 0));
}

function toUpcoming(resource: Resource, context: RecordContext): UpcomingAppointment | undefined {
  const time = timeOf(resource);
  if (time === undefined || time.endMs < context.nowMs) return undefined;
  const display = displayResource(resource, context);
  const { standing, labels, statement } = display;
  // Somebody entered it by mistake, or it has taken place before its time.
  if (standing === 'void' || standing === 'ended') return undefined;
  return {
    resource,
    what: statement,
    aside: valuePhrase(display),
    status: joinPhrases(labels),
    isOff: standing === 'not-done',
    start: time.start,
  };
}

/** The period that was asked for counts as long as there is no other. */
function timeOf(appointment: JsonObject): { start: string; endMs: number } | undefined {
  const period =
    appointment['start'] === undefined ? objectsOf(appointment['requestedPeriod'])[0] : appointment;
  const [start, end] = [textOf(period?.['start']), textOf(period?.['end'])];
  const lastMs = fhirDateEndMs(end ?? start ?? '');
  if (start === undefined || lastMs === undefined) return undefined;
  const minutes = end === undefined ? (decimalOf(appointment['minutesDuration']) ?? 0) : 0;
  return { start, endMs: lastMs + minutes * MINUTE_MS };
}

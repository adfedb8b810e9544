import { MINUTE_MS } from '#base';
import { objectsOf, resourceTypeOf, textOf, type JsonObject, type Resource } from '../../resource.ts';
import { hasPassed } from '../../datatypes/clock.ts';
import { fhirDateEndMs, fhirDateStartMs } from '../../datatypes/date.ts';
import { valuePhrase } from '../line.ts';
import { decimalOf } from '../../datatypes/decimal.ts';
import { joinPhrases, type Phrase } from '../../wording/phrase.ts';
import { displayResource } from '../display-resource.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { mayBeOtherPatient } from '../../identity/undone-merge.ts';
import { otherPatientPhrase } from '../authorship.ts';

/** An upcoming appointment. */
export interface UpcomingAppointment {
  readonly resource: Resource;
  readonly what: Phrase;
  /** Participants, location and notes, worded as in other lists of the record. */
  readonly aside: Phrase;
  /** The status label, e.g. `Booked` or `Cancelled`. */
  readonly status: Phrase;
  /** Whether the appointment was cancelled. */
  readonly isOff: boolean;
  /** FHIR date, as it was written. */
  readonly start: string;
}

/** The appointments that have not ended, soonest first. Those without a time are left out. */
export function upcomingAppointments(context: RecordContext): UpcomingAppointment[] {
  return context.resources
    .filter((one) => resourceTypeOf(one) === 'Appointment' && !context.isSuperseded(one))
    .flatMap((resource) => toUpcoming(resource, context) ?? [])
    .toSorted((a, b) => (fhirDateStartMs(a.start) ?? 0) - (fhirDateStartMs(b.start) ?? 0));
}

function toUpcoming(resource: Resource, context: RecordContext): UpcomingAppointment | undefined {
  // The requested periods are used until a time is booked.
  const time = (resource['start'] === undefined ? objectsOf(resource['requestedPeriod']) : [resource])
    .flatMap((period) => timeOf(period, resource) ?? [])
    .find(({ last, lastsMs }) => !hasPassed(last, context, lastsMs));
  if (time === undefined) return undefined;
  const display = displayResource(resource, context);
  const { standing, labels, statement } = display;
  // The appointment was entered in error, or has already taken place ahead of schedule.
  if (standing === 'void' || standing === 'ended') return undefined;
  return {
    resource,
    what: mayBeOtherPatient(resource) ? [statement, ' (', otherPatientPhrase(resource), ')'] : statement,
    aside: valuePhrase(display),
    status: joinPhrases(labels),
    isOff: standing === 'not-done',
    start: time.start,
  };
}

function timeOf(
  period: JsonObject,
  appointment: JsonObject,
): { start: string; last: string; lastsMs: number } | undefined {
  const [start, end] = [textOf(period['start']), textOf(period['end'])];
  if (start === undefined || fhirDateEndMs(end ?? start) === undefined) return undefined;
  const minutes = end === undefined ? (decimalOf(appointment['minutesDuration']) ?? 0) : 0;
  return { start, last: end ?? start, lastsMs: minutes * MINUTE_MS };
}

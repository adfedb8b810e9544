import { MINUTE_MS } from '#base';
import { conceptsOf, labelOf } from '../fhir-versions/conversion.ts';
import { at, codingsOf, numberOf, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { BEFORE_CHANGE, unsaidNarrative } from './outdated-narrative.ts';

/** The values of the appointment form; blank fields are empty strings. */
export interface AppointmentEntry {
  readonly what: string;
  /** Date and time with zone. */
  readonly start: string;
  readonly minutes: number;
  readonly who: string;
  readonly place: string;
  /** Instructions for the patient, such as what to bring. */
  readonly note: string;
}

export interface AppointmentContext {
  readonly id: string;
  /** The `Patient/…` reference of the subject. */
  readonly subject: string;
  /** Date and time with zone. */
  readonly now: string;
  /** Finds the resource behind a participant's reference. */
  readonly resolve?: ActorResolver;
}

type ActorResolver = (actor: unknown) => JsonObject | undefined;

const MINUTES_USUAL = 30;
const PEOPLE = ['', 'Practitioner', 'PractitionerRole', 'HealthcareService', 'Organization', 'RelatedPerson'];
const PLACES = ['Location'];

/**
 * Builds a FHIR Appointment. When updating `before`, members that the form does not cover are preserved, and
 * a cancelled appointment is booked again.
 */
export function appointmentResource(
  entry: AppointmentEntry,
  { id, subject, now, resolve }: AppointmentContext,
  before?: Resource,
): Resource {
  const was = before && toAppointmentEntry(before, resolve);
  const typeOf = (one: JsonObject): string => actorTypeOf(one, before && targetOf(one, before, resolve));
  const isChanged = (...fields: (keyof AppointmentEntry)[]): boolean =>
    fields.some((field) => was?.[field] !== entry[field]);
  const kept: JsonObject =
    before === undefined
      ? { id, created: now, participant: [{ actor: { reference: subject }, status: 'accepted' }] }
      : { ...before, meta: updated(before, now), text: undefined };
  const isRebooked =
    before?.['status'] === 'cancelled' ||
    (before?.['status'] === 'noshow' && isChanged('start') && Date.parse(entry.start) > Date.parse(now));
  const isBooked = before !== undefined && !isRebooked;
  let participant = objectsOf(kept['participant']);
  if (isRebooked || Date.parse(entry.start) !== Date.parse(was?.start ?? ''))
    participant = participant.map((one) => withoutRefusal(one, typeOf(one)));
  if (isChanged('who')) participant = withActor(participant, PEOPLE, entry.who.trim(), typeOf);
  if (isChanged('place')) participant = withActor(participant, PLACES, entry.place.trim(), typeOf);
  const unsaid = before && unsaidNarrative(before);
  const all = Object.entries({
    ...kept,
    resourceType: 'Appointment',
    ...(isBooked ? {} : { status: 'booked', cancelationReason: undefined }),
    ...(isChanged('what') ? { description: entry.what.trim() } : {}),
    ...(isChanged('start', 'minutes') ? timed(entry) : {}),
    ...(isChanged('note') ? { patientInstruction: entry.note.trim() || undefined } : {}),
    ...(unsaid && { comment: `${textOf(kept['comment']) ?? ''}\n${BEFORE_CHANGE}${unsaid}`.trim() }),
    participant,
  });
  return Object.fromEntries(all.filter(([, value]) => value !== undefined)) as Resource;
}

/** Marks an appointment as cancelled; it remains readable. */
export const cancelledAppointment = (before: Resource, now: string): Resource => ({
  ...before,
  meta: updated(before, now),
  status: 'cancelled',
});

const updated = (before: Resource, now: string): JsonObject => ({
  ...objectsOf(before['meta'])[0],
  lastUpdated: now,
});

/** FHIR requires both start and end, or neither. */
const timed = ({ start, minutes }: AppointmentEntry): JsonObject => ({
  start,
  end: new Date(Date.parse(start) + minutes * MINUTE_MS).toISOString(),
  minutesDuration: undefined,
});

const targetOf = (
  { actor }: JsonObject,
  { contained }: Resource,
  resolve?: ActorResolver,
): JsonObject | undefined =>
  objectsOf(contained).find(({ id }) => `#${textOf(id)}` === at(actor, 'reference')) ?? resolve?.(actor);

const actorTypeOf = ({ actor, type }: JsonObject, target: JsonObject | undefined): string => {
  const reference = textOf(at(actor, 'reference'));
  const named =
    textOf(target?.['resourceType'] ?? at(actor, 'type')) ??
    /(?:^|\/)([A-Z][A-Za-z]+)\/[^/]+(?:\/_history\/[^/]+)?$/.exec(reference ?? '')?.[1];
  if (named !== undefined || reference !== undefined) return named ?? 'unknown';
  const isPlace = codingsOf(type).some(({ code }) => code === 'LOC');
  return isPlace ? 'Location' : '';
};

/** The patient's refusal answered the earlier booking. Left in place, it would keep the new one off her list. */
const withoutRefusal = (one: JsonObject, type: string): JsonObject =>
  one['status'] === 'declined' && ['Patient', 'unknown'].includes(type)
    ? { ...one, status: 'needs-action' }
    : one;

/** The first participant of these types. A practitioner precedes the others, of whom one with only a name may be a room. */
function findActor(
  participants: readonly JsonObject[],
  types: readonly string[],
  typeOf: (participant: JsonObject) => string,
): JsonObject | undefined {
  const matching = participants.filter((one) => types.includes(typeOf(one)));
  return matching.find((one) => typeOf(one).startsWith('Practitioner')) ?? matching[0];
}

/** The form edits only the first matching participant; the others are preserved. */
function withActor(
  participants: readonly JsonObject[],
  types: readonly string[],
  display: string,
  typeOf: (participant: JsonObject) => string,
): JsonObject[] {
  const first = findActor(participants, types, typeOf);
  const index = first ? participants.indexOf(first) : -1;
  // The type stays, or the next change could take another participant for this one.
  const isPractitioner = first !== undefined && typeOf(first).startsWith('Practitioner');
  const type = types === PLACES ? 'Location' : isPractitioner && 'Practitioner';
  const actor = type ? { type, display } : { display };
  const made = display === '' ? [] : [{ actor, status: 'accepted' }];
  return index === -1 ? [...participants, ...made] : participants.toSpliced(index, 1, ...made);
}

/** Converts a stored Appointment to form values; undefined for any other resource. */
export function toAppointmentEntry(
  resource: Resource,
  resolve?: ActorResolver,
): AppointmentEntry | undefined {
  if (resource.resourceType !== 'Appointment') return undefined;
  const [start, end] = [textOf(resource['start']) ?? '', textOf(resource['end']) ?? ''];
  const minutes = Math.round((Date.parse(end) - Date.parse(start)) / MINUTE_MS);
  const participants = objectsOf(resource['participant']);
  const nameOf = (types: readonly string[]): string => {
    const one = findActor(participants, types, (each) =>
      actorTypeOf(each, targetOf(each, resource, resolve)),
    );
    return textOf(at(one?.['actor'], 'display')) ?? (one && nameIn(targetOf(one, resource, resolve))) ?? '';
  };
  const [service] = conceptsOf(resource['serviceType'] ?? resource['type']);
  const instructions = conceptsOf(resource['patientInstruction']).flatMap((one) => labelOf(one) ?? []);
  return {
    what:
      textOf(resource['description']) ??
      textOf(service?.['text']) ??
      textOf(objectsOf(service?.['coding'])[0]?.['display']) ??
      '',
    start,
    minutes: minutes > 0 ? minutes : (numberOf(resource['minutesDuration']) ?? MINUTES_USUAL),
    who: nameOf(PEOPLE),
    place: nameOf(PLACES),
    note: textOf(resource['patientInstruction']) ?? instructions.join('; '),
  };
}

/** The name of a place or an organisation, or of a person. */
function nameIn(target: JsonObject | undefined): string | undefined {
  const [{ text, prefix, given, family } = {}] = objectsOf(target?.['name']);
  const parts = [prefix, given, family].flat().flatMap((part) => textOf(part) ?? []);
  return textOf(target?.['name']) ?? textOf(text) ?? (parts.join(' ') || undefined);
}

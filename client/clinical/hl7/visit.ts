/** Reads the visit in an ADT message (v2.5.1, chapter 3). */
import { lookupOwn, type JsonObject } from '../resource.ts';
import { dateTime, localSystem, TERMINOLOGY } from './datatypes.ts';
import type { Segment } from './segments.ts';
import type { SenderContext } from './sender.ts';

/** The events that concern a visit, and the status that each gives its Encounter. */
export const VISIT_EVENTS: Readonly<Record<string, { readonly status?: string; readonly cancels?: true }>> = {
  A01: { status: 'in-progress' },
  A02: {},
  A03: { status: 'finished' },
  A04: { status: 'arrived' },
  A05: { status: 'planned' },
  A06: { status: 'in-progress' },
  A07: {},
  A08: {},
  A11: { status: 'cancelled', cancels: true },
  A12: { cancels: true },
  A13: { status: 'in-progress', cancels: true },
  A17: {},
  A38: { status: 'cancelled', cancels: true },
  A54: {},
  A55: {},
};

const CLASSES: Readonly<Record<string, JsonObject>> = {
  I: { code: 'IMP', display: 'inpatient encounter' },
  O: { code: 'AMB', display: 'ambulatory' },
  E: { code: 'EMER', display: 'emergency' },
  P: { code: 'PRENC', display: 'pre-admission' },
  B: { system: `${TERMINOLOGY}/v2-0004`, code: 'B', display: 'Obstetrics' },
  R: { system: `${TERMINOLOGY}/v2-0004`, code: 'R', display: 'Recurring patient' },
};

export interface Visit {
  /** A key that is shared by all messages about this visit. */
  readonly key: unknown;
  /** Elements of an Encounter, with the period as `start` and `end`. `null` deletes one. */
  readonly elements: JsonObject;
  /** The time of an admission event, used as the visit's start if no message gives one. */
  readonly impliedStart: string | undefined;
}

/** The key of the visit that a message mentions, whatever its event. */
export function visitKey(pid: Segment, pv1: Segment | undefined, facility: string): unknown {
  const number = pv1?.at(19) || pid.at(18);
  return number ? [facility, number] : undefined;
}

/** @throws Hl7Error */
export function readVisit(
  pid: Segment,
  pv1: Segment | undefined,
  { event, occurred }: { readonly event: string; readonly occurred: string },
  context: SenderContext,
): Visit | undefined {
  const { facility, problems } = context;
  const rule = lookupOwn(VISIT_EVENTS, event);
  if (rule === undefined || (pv1 === undefined && event === 'A08')) return undefined;
  if (pv1 === undefined) {
    problems.add('the PV1 segment is missing, so no visit was changed');
    return undefined;
  }
  const [start, end] = [44, 45].map((position) =>
    pv1.isNull(position) ? null : dateTime(pv1, position, context),
  );
  const number = pv1.at(19) || pid.at(18);
  const name = number || start;
  if (!name && rule.cancels) problems.add('PV1-19 does not name the visit to cancel');
  if (!name && (rule.cancels || rule.status === undefined)) return undefined;
  const kind = lookupOwn(CLASSES, pv1.at(2));
  const place = [1, 2, 3]
    .map((part) => pv1.field(3).at(part, 1))
    .filter(Boolean)
    .join(', ');
  const doctor = [6, 3, 2]
    .map((part) => pv1.field(7).at(part, 1))
    .filter(Boolean)
    .join(' ');
  const status = end && !rule.cancels ? 'finished' : rule.status;
  return {
    key: [facility, name ?? occurred],
    impliedStart: event === 'A01' || event === 'A04' ? occurred : undefined,
    elements: {
      identifier: number ? [{ system: localSystem('visit', facility), value: number }] : undefined,
      // A visit without an identifier can never be ended by a later message, so it must not be shown as in
      // progress.
      status: name || status === 'finished' ? status : undefined,
      class: kind && { system: `${TERMINOLOGY}/v3-ActCode`, ...kind },
      location: pv1.isNull(3) ? null : place ? [{ location: { display: place } }] : undefined,
      participant: pv1.isNull(7) ? null : doctor ? [{ individual: { display: doctor } }] : undefined,
      start,
      end: event === 'A13' ? null : event === 'A03' ? (end ?? occurred) : end,
    },
  };
}

/**
 * Parses an ADT, ORU, OUL or MDM message into one part for each patient. All validation that does not need
 * the patient's record happens here.
 */
import { joinBytes } from '../streams/byte-reader.ts';
import { resolveTimeZoneInput } from '../datatypes/time-zone.ts';
import type { LocalCodes } from '../screening/local-codes.ts';
import type { JsonObject, Resource } from '../resource.ts';
import { namesAllergen, readAllergies } from './allergies.ts';
import { compact, dateTime, derivedId, instant, offsetOf } from './datatypes.ts';
import { conflictOf, type Block } from './details.ts';
import { readDocument, type SentDocument } from './documents.ts';
import { Hl7Error } from './hl7-error.ts';
import { hasCriticalFlag } from './observation-value.ts';
import { isVitalSign } from './order-category.ts';
import { groupOrders, type OrderGroup } from './order-groups.ts';
import { readOrders, type Order } from './orders.ts';
import { readDemographics, readIdentifiers } from './patient.ts';
import { decodeSegments, type Segment } from './segments.ts';
import { habitsOf, senderOf, type SenderContext } from './sender.ts';
import { readVisit, VISIT_EVENTS, visitKey, type Visit } from './visit.ts';

const PATIENTS_MAX = 100;
const HEADER_BYTES_MAX = 2_048;
const MERGE_EVENTS = ['A18', 'A30', 'A34', 'A36', 'A39', 'A40', 'A47'];
/** The ADT events that update the patient's details. Other events only identify the patient. */
const PATIENT_EVENTS = new Set([...Object.keys(VISIT_EVENTS), 'A28', 'A31', ...MERGE_EVENTS]);
/** Events that delete, move or renumber a person or a visit. Staff must apply them to the record manually. */
const MANUAL_EVENTS = new Set(['A23', 'A29', 'A42', 'A43', 'A44', 'A45', 'A46', 'A48', 'A50']);
const EVENTS = new Map([
  ['ADT', /^[A-Z]\d\d$/],
  ['ORU', /^R(?:0[13]|3[012]|4[02])$/],
  ['OUL', /^R2[1-4]$/],
  ['MDM', /^T(?:0[1-9]|1[01])$/],
]);
/**
 * Segments with clinical content. Unless they are converted, that content is available only in the original
 * message.
 */
const CLINICAL_SEGMENTS = ['AL1', 'IAM', 'DG1', 'PR1', 'OBX'];

export interface Hl7Settings extends Pick<SenderContext, 'zone' | 'authorities' | 'hasStrictTimes'> {
  /** The accepted value of MSH-11: production (the default), training or debugging. */
  readonly processingId?: string | undefined;
  /** Overrides MSH-18. */
  readonly charset?: string | undefined;
  /** The institution's local codes, flags and per-sender settings. */
  readonly localCodes?: LocalCodes | undefined;
}

/** The part of a message that is about one patient. */
export interface PatientMessage {
  /** A digest that is the same for a message and its retransmission, even if MSH-7 has changed. */
  readonly digest: string;
  readonly type: string;
  readonly event: string;
  readonly sender: string;
  readonly controlId: string;
  readonly sent: string;
  /** When the sender recorded the event. ADT messages take effect in this order. */
  readonly recorded: string;
  /**
   * The bytes as received. For a message about several patients, only the MSH, EVN and leading ARV segments and this
   * patient's segments.
   */
  readonly original: Uint8Array;
  /** The numbers, names, date of birth and sex, as a Patient. */
  readonly patient: Resource;
  /** PID-25, which tells twins apart. */
  readonly birthOrder: number | undefined;
  readonly demographics: JsonObject;
  /** The numbers that a merge retires. */
  readonly priorIdentifiers: readonly JsonObject[];
  readonly visit: Visit | undefined;
  /** The visit that the message mentions, even if it does not change it. */
  readonly visitKey: unknown;
  readonly allergies: Readonly<Record<string, JsonObject>>;
  readonly orders: readonly Order[];
  /** The other values of an admission or a document. They count only if they change a stored result. */
  readonly updates: readonly Order[];
  readonly document: SentDocument | undefined;
  /** The names of the clinical segments that were not converted. */
  readonly unconverted: readonly string[];
  /**
   * Faults that did not cause the message to be rejected. Each names a field and never quotes it, so it may
   * be logged.
   */
  readonly problems: readonly string[];
}

type Header = Pick<PatientMessage, 'type' | 'event' | 'sender' | 'controlId'>;

/**
 * @returns no parts for a message that is not about a patient, such as a bed status update
 * @throws Hl7Error
 */
export function parseMessage(bytes: Uint8Array, settings: Hl7Settings): PatientMessage[] {
  const problems = new Set<string>();
  const [msh, ...body] = decodeSegments(bytes, settings.charset, problems);
  const evn = body.find(({ name }) => name === 'EVN');
  const shared = evn === undefined ? [msh] : [msh, evn];
  if (shared.some((segment) => segment.bytes.length > HEADER_BYTES_MAX))
    throw new Hl7Error('too-large', `MSH or EVN is longer than ${HEADER_BYTES_MAX} bytes`);
  const [type = '', joined] = msh.at(9).split('_');
  const event = msh.at(9, 2) || joined || (evn?.at(1) ?? 'R01');
  const { application, facility } = senderOf(msh);
  const header = { type, event, sender: `${application} ${facility}`.trim(), controlId: msh.at(10) };
  checkHeader(msh, header, settings);
  if (event === 'A20') return [];
  const { authorities, localCodes, hasStrictTimes } = settings;
  const habits = habitsOf(localCodes, application, facility);
  // The offset in MSH-7 is the default for the whole message, unless the sender is known to use another zone.
  const known = habits?.zone === undefined ? undefined : resolveTimeZoneInput(habits.zone);
  const zone = known ?? offsetOf(msh.at(7)) ?? settings.zone;
  const sender = { application, facility, zone, authorities, localCodes, habits, hasStrictTimes, problems };
  const obr = body.find(({ name }) => name === 'OBR');
  const sent =
    dateTime(msh, 7, sender) ??
    dateTime(evn, 2, sender) ??
    dateTime(obr, 22, sender) ??
    dateTime(obr, 7, sender);
  if (sent === undefined) throw new Hl7Error('field-missing', 'MSH-7 has no valid time');
  const recorded = instant(dateTime(evn, 2, sender)) ?? sent;
  const occurred = dateTime(evn, 6, sender) ?? recorded;
  // An ARV before the first PID restricts every patient's part (v2.9).
  const leading = body
    .slice(
      0,
      body.findIndex(({ name }) => name === 'PID'),
    )
    .filter(({ name }) => name === 'ARV');
  const groups = groupByPatient(body.filter((segment) => segment !== evn));
  const parts = groups.map((group) => ({
    ...header,
    digest: derivedId(
      header,
      [evn, ...group].map((segment) => segment?.identity),
    ),
    sent,
    recorded,
    original:
      groups.length === 1
        ? bytes
        : joinBytes(
            [...shared, ...leading, ...group].flatMap((segment) => [segment.bytes, Uint8Array.of(0x0d)]),
          ),
    ...readContent(group, { ...header, occurred }, { ...sender, problems: new Set(problems) }),
  }));
  return parts.map((part) => withoutBlocked(part, ['control']));
}

/** Leaves out the orders with these blocks, so that the others can be filed. A message without others stays as it is. */
export function withoutBlocked(message: PatientMessage, blocks: readonly Block[]): PatientMessage {
  const orders = message.orders.filter(({ block }) => block === undefined || !blocks.includes(block));
  const problems = blocks
    .filter((block) => message.orders.some((order) => order.block === block))
    .map((block) => `an order is left out, because ${conflictOf(block).message}`);
  return orders.length === 0 ? message : { ...message, orders, problems: [...message.problems, ...problems] };
}

function readContent(
  group: readonly [Segment, ...Segment[]],
  { type, event, occurred }: Header & { readonly occurred: string },
  context: SenderContext,
): Omit<PatientMessage, keyof Header | 'digest' | 'sent' | 'recorded' | 'original'> {
  const [pid] = group;
  const find = (name: string): Segment | undefined => group.find((segment) => segment.name === name);
  const demographics = readDemographics(pid, context);
  const { name, birthDate, gender } = demographics;
  const identifier = readIdentifiers(pid, [3, 2], context);
  if (identifier.length === 0 && name === undefined)
    throw new Hl7Error('field-missing', 'PID has neither a patient number nor a name');
  const hasResults = type === 'ORU' || type === 'OUL';
  const groups = groupOrders(group, event);
  if (hasResults && groups.length === 0)
    throw new Hl7Error('segment-sequence', 'a patient has no OBR segment');
  const converted = hasResults ? groups : incidentalResults(groups, context);
  const results = new Set(
    (type === 'ADT' ? converted : groups).flatMap((one) => one.results.map(({ obx }) => obx)),
  );
  const left = group.filter((segment) => !namesAllergen(segment) && !results.has(segment));
  if (left.some((segment) => ['AL1', 'IAM'].includes(segment.name) && segment.raw(5) + segment.raw(6) !== ''))
    context.problems.add('an AL1 or IAM segment does not name its allergen');
  if (MANUAL_EVENTS.has(event))
    context.problems.add(
      `the event ${event} is kept but not applied: check whether the record needs the same change`,
    );
  return {
    patient: compact({ resourceType: 'Patient', identifier, name, birthDate, gender }),
    birthOrder: /^[1-9]$/.test(pid.at(25)) ? Number(pid.at(25)) : undefined,
    demographics: PATIENT_EVENTS.has(event) ? demographics : {},
    priorIdentifiers: MERGE_EVENTS.includes(event) ? readPrior(find('MRG'), context) : [],
    visit: readVisit(pid, find('PV1'), { event, occurred }, context),
    visitKey: type === 'ADT' ? visitKey(pid, find('PV1'), context.facility) : undefined,
    allergies: readAllergies(group, context.facility),
    orders: readOrders(converted, context),
    updates: hasResults ? [] : readUpdates(groups, converted, context),
    document: type === 'MDM' ? readDocument(find('TXA'), groups, event, context) : undefined,
    unconverted: CLINICAL_SEGMENTS.filter((kind) => left.some((segment) => segment.name === kind)),
    problems: [...context.problems],
  };
}

/**
 * Selects the OBX segments of an admission or a document that also count as results: dated vital signs, and
 * anything flagged as critical. Later messages repeat these segments, so they are grouped into one order per
 * observation time.
 */
function incidentalResults(groups: readonly OrderGroup[], context: SenderContext): OrderGroup[] {
  return groups.flatMap((group) => {
    const results = group.results.filter(
      ({ obx }) =>
        hasCriticalFlag(obx, context) ||
        (obx.raw(5) !== '' && isVitalSign(obx, context) && dateTime(obx, 14, context) !== undefined),
    );
    return [...Map.groupBy(results, ({ obx }) => obx.raw(14)).values()].map((some) => ({
      ...group,
      notes: [],
      results: some,
    }));
  });
}

/** Reads each value that is no result as an order of its own. Its faults are no problems of the message. */
function readUpdates(
  groups: readonly OrderGroup[],
  converted: readonly OrderGroup[],
  context: SenderContext,
): Order[] {
  // A value beside a result of the same test and time is a second measurement.
  const nameOf = (obx: Segment): string => [3, 4, 14].map((position) => obx.raw(position)).join('|');
  const taken = new Set(converted.flatMap(({ results }) => results.map(({ obx }) => nameOf(obx))));
  const quiet = { ...context, zone: context.zone ?? 0, problems: new Set<string>() };
  return groups.flatMap((group) =>
    group.results
      .filter(({ obx }) => !taken.has(nameOf(obx)) && !['TX', 'FT', 'ED'].includes(obx.at(2)))
      .flatMap((one) => readOrders([{ ...group, notes: [], results: [one] }], quiet)),
  );
}

function checkHeader(msh: Segment, { type, event }: Header, { processingId = 'P' }: Hl7Settings): void {
  const events = EVENTS.get(type);
  if (events === undefined) throw new Hl7Error('message-type', 'MSH-9 must be ADT, ORU, OUL or MDM');
  if (!events.test(event) || (type === 'ADT' && /^[RT]/.test(event)))
    throw new Hl7Error('event-code', 'the event in MSH-9 is not supported');
  if (msh.at(11) !== processingId)
    throw new Hl7Error(
      'processing-id',
      `MSH-11 must be ${processingId}, so that test and production data stay apart`,
    );
  if (!/^v?2\.\d|^$/i.test(msh.at(12))) throw new Hl7Error('version', 'MSH-12 must name a version 2.x');
}

function groupByPatient(body: readonly Segment[]): [Segment, ...Segment[]][] {
  const groups: [Segment, ...Segment[]][] = [];
  for (const segment of body) {
    const { name } = segment;
    if (name === 'ADD' || (name === 'DSC' && segment.at(1) !== ''))
      throw new Hl7Error(
        'segment-sequence',
        'it continues in another message (ADD, DSC): send the message whole',
      );
    if (groups.length === 0 && ['OBR', 'OBX', 'PV1', 'MRG', 'AL1', 'IAM'].includes(name))
      throw new Hl7Error('segment-sequence', `${name} has no PID segment before it`);
    if (name === 'PID') groups.push([segment]);
    else groups.at(-1)?.push(segment);
  }
  if (groups.length === 0) throw new Hl7Error('segment-sequence', 'the PID segment is missing');
  if (groups.length > PATIENTS_MAX)
    throw new Hl7Error('too-large', `the message has more than ${PATIENTS_MAX} patients`);
  return groups;
}

function readPrior(mrg: Segment | undefined, context: SenderContext): JsonObject[] {
  const identifiers = mrg === undefined ? [] : readIdentifiers(mrg, [1, 4], context);
  if (identifiers.length === 0) throw new Hl7Error('field-missing', 'MRG-1 has no prior patient number');
  return identifiers;
}

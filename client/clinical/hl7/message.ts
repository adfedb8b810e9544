/** Parses an ADT or ORU message into one part for each patient. Every check that needs no record happens here. */
import { joinBytes } from '../import/streams/byte-reader.ts';
import type { JsonObject, Resource } from '../resource.ts';
import { namesAllergen, readAllergies } from './allergies.ts';
import { compact, dateTime, derivedId, instant, offsetOf } from './datatypes.ts';
import { Hl7Error } from './hl7-error.ts';
import { readOrders, type Order } from './orders.ts';
import { readDemographics, readIdentifiers, type SenderContext } from './patient.ts';
import { decodeSegments, type Segment } from './segments.ts';
import { readVisit, VISIT_EVENTS, type Visit } from './visit.ts';

const PATIENTS_MAX = 100;
const HEADER_BYTES_MAX = 2_048;
const MERGE_EVENTS = ['A18', 'A34', 'A40', 'A47'];
const EVENTS = new Map([
  ['ADT', [...Object.keys(VISIT_EVENTS), 'A28', 'A31', ...MERGE_EVENTS].toSorted()],
  ['ORU', ['R01']],
]);
/** Segments with clinical content that stays in the original, except for the allergens of an ADT message. */
const UNCONVERTED = ['AL1', 'IAM', 'DG1', 'PR1'];

export interface Hl7Settings extends Pick<SenderContext, 'zone' | 'authorities'> {
  /** The accepted value of MSH-11: production (the default), training or debugging. */
  readonly processingId?: string | undefined;
  /** Overrides MSH-18. */
  readonly charset?: string | undefined;
}

/** The part of a message that is about one patient. */
export interface PatientMessage {
  /** Equal for a message and its retransmission, even with a new MSH-7. */
  readonly digest: string;
  readonly type: string;
  readonly event: string;
  readonly sender: string;
  readonly controlId: string;
  readonly sent: string;
  /** When the sender recorded the event. ADT messages take effect in this order. */
  readonly recorded: string;
  /** The bytes as received. If the message has several patients, its MSH and EVN and this patient's segments. */
  readonly original: Uint8Array;
  /** The numbers, names, date of birth and sex, as a Patient. */
  readonly patient: Resource;
  readonly demographics: JsonObject;
  /** The numbers that a merge retires. */
  readonly priorIdentifiers: readonly JsonObject[];
  readonly visit: Visit | undefined;
  readonly allergies: Readonly<Record<string, JsonObject>>;
  readonly orders: readonly Order[];
  readonly unconverted: readonly string[];
}

/** @throws Hl7Error */
export function parseMessage(bytes: Uint8Array, settings: Hl7Settings): PatientMessage[] {
  const [msh, ...body] = decodeSegments(bytes, settings.charset);
  const evn = body.find(({ name }) => name === 'EVN');
  const shared = evn === undefined ? [msh] : [msh, evn];
  if (shared.some((segment) => segment.bytes.length > HEADER_BYTES_MAX))
    throw new Hl7Error('too-large', `MSH or EVN is longer than ${HEADER_BYTES_MAX} bytes`);
  const [type, event] = [msh.at(9), msh.at(9, 2) || (evn?.at(1) ?? 'R01')];
  checkHeader(msh, event, settings);
  // The offset in MSH-7 is the default for the whole message.
  const zone = offsetOf(msh.at(7)) ?? settings.zone;
  const [application, facility] = [msh.at(3) || msh.at(3, 2), msh.at(4) || msh.at(4, 2)];
  const context = { application, facility, zone, authorities: settings.authorities };
  const sent = dateTime(msh, 7, zone);
  if (sent === undefined) throw new Hl7Error('field-missing', 'MSH-7 has no time');
  const recorded = instant(dateTime(evn, 2, zone)) ?? sent;
  const occurred = dateTime(evn, 6, zone) ?? recorded;
  const header = { type, event, sender: `${application} ${facility}`.trim(), controlId: msh.at(10) };
  const groups = groupByPatient(body.filter((segment) => segment !== evn));
  return groups.map((group) => {
    const [pid] = group;
    const find = (name: string): Segment | undefined => group.find((segment) => segment.name === name);
    const demographics = readDemographics(pid, context);
    const { name, birthDate, gender } = demographics;
    const identifier = readIdentifiers(pid, [3, 2], context);
    if (identifier.length === 0 && name === undefined)
      throw new Hl7Error('field-missing', 'PID has neither a patient number nor a name');
    return {
      ...header,
      digest: derivedId(
        header,
        [evn, ...group].map((segment) => segment?.toString().trimEnd()),
      ),
      sent,
      recorded,
      original:
        groups.length === 1
          ? bytes
          : joinBytes([...shared, ...group].flatMap((segment) => [segment.bytes, Uint8Array.of(0x0d)])),
      patient: compact({ resourceType: 'Patient', identifier, name, birthDate, gender }),
      demographics,
      priorIdentifiers: MERGE_EVENTS.includes(event) ? readPrior(find('MRG'), context) : [],
      visit: readVisit(pid, find('PV1'), { event, occurred }, context),
      allergies: type === 'ADT' ? readAllergies(group, facility) : {},
      orders: type === 'ORU' ? readOrders(group, context) : [],
      unconverted: [...UNCONVERTED, ...(type === 'ADT' ? ['OBX'] : [])].filter((kind) =>
        group.some((segment) => segment.name === kind && !(type === 'ADT' && namesAllergen(segment))),
      ),
    };
  });
}

function checkHeader(msh: Segment, event: string, { processingId = 'P' }: Hl7Settings): void {
  const events = EVENTS.get(msh.at(9));
  if (events === undefined) throw new Hl7Error('message-type', 'MSH-9 must be ADT or ORU');
  if (!events.includes(event))
    throw new Hl7Error('event-code', `the event in MSH-9 must be one of ${events.join(' ')}`);
  if (msh.at(10) === '') throw new Hl7Error('field-missing', 'MSH-10 has no control id');
  if (msh.at(11) !== processingId)
    throw new Hl7Error(
      'processing-id',
      `MSH-11 must be ${processingId}, so that test and production data stay apart`,
    );
  if (!/^2\.\d/.test(msh.at(12))) throw new Hl7Error('version', 'MSH-12 must name a version 2.x');
}

function groupByPatient(body: readonly Segment[]): [Segment, ...Segment[]][] {
  const groups: [Segment, ...Segment[]][] = [];
  for (const segment of body) {
    const { name } = segment;
    if (name === 'ADD' || (name === 'DSC' && segment.at(1) !== ''))
      throw new Hl7Error(
        'segment-sequence',
        'continuations (ADD, DSC) are not supported: send the message whole',
      );
    if (groups.length === 0 && ['OBR', 'OBX', 'PV1', 'MRG'].includes(name))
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

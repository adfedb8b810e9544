/** Writes a fact as an HL7 v2.5.1 message: ORU^R01, MDM or ADT^A60. */
import { isoTime, localCode, printedRange, printedValue, type Wording } from '../wording.ts';

/** A segment's name, and its fields by their numbers in the standard. */
export type Segment = { name: string } & Record<number, string | undefined>;

export interface Hl7Draft {
  segments: Segment[];
  /** The results of a further message about the same order. */
  further?: { segments: Segment[]; isFirst: boolean };
  separator: string;
  encoding: 'utf8' | 'latin1';
}

const ESCAPES: Record<string, string> = { '\\': 'E', '|': 'F', '^': 'S', '&': 'T', '~': 'R' };
export const escape = (text: string): string =>
  text.replaceAll(/[\\|^&~]/g, (mark) => `\\${ESCAPES[mark]}\\`);

export const hl7Time = (timeMs: number, clock: Wording['clock']): string =>
  isoTime(timeMs, clock)
    .replace('Z', '+0000')
    .replaceAll(/(?<=^\d{4}|^\d{4}-\d\d)-|[T:]/g, '');

export const all = ({ segments }: Hl7Draft, name: string): Segment[] =>
  segments.filter((one) => one.name === name);
export const first = (draft: Hl7Draft, name: string): Segment => all(draft, name)[0]!;

function identifier(wording: Wording, system = 'LN'): string {
  const { coding, code, name } = wording;
  if (coding === 'none') return `^${escape(name)}`;
  return coding === 'standard'
    ? `${code}^${escape(name)}^${system}`
    : `${localCode(wording)}^${escape(name)}^L`;
}

const statusOf = ({ event, isPreliminary }: Wording): string =>
  event === 'withdraw' ? 'W' : event === 'correct' ? 'C' : isPreliminary ? 'P' : 'F';

function observations(wording: Wording): Segment[] {
  const { value, valueText, scale, comparator, unit, flag, topic, print } = wording;
  const common = {
    name: 'OBX',
    1: '1',
    3: identifier(wording),
    6: unit && (unit.ucum ? `${escape(unit.ucum)}^${escape(unit.text)}^UCUM` : escape(unit.text)),
    7: escape(printedRange(wording)),
    8: flag,
    11: statusOf(wording),
    14: hl7Time(wording.timeMs, wording.clock),
  };
  if (!scale || valueText !== undefined)
    return [{ ...common, 2: topic.kind === 'report' ? 'TX' : 'ST', 5: escape(printedValue(wording)) }];
  if (comparator) return [{ ...common, 2: 'SN', 5: `${comparator}^${print(value)}` }];
  if (!value.includes('/')) return [{ ...common, 2: 'NM', 5: print(value) }];
  const parts = ['8480-6^Systolic blood pressure^LN', '8462-4^Diastolic blood pressure^LN'];
  return value
    .split('/')
    .map((digits, i) => ({ ...common, 1: String(i + 1), 2: 'NM', 3: parts[i], 5: digits }));
}

function order(wording: Wording, clock: Wording['clock']): Segment[] {
  const { topic, serial, issuedMs, comment, event } = wording;
  return [
    {
      name: 'OBR',
      1: '1',
      3: `F${serial}^LAB`,
      4:
        topic.kind === 'report'
          ? identifier(wording)
          : topic.kind === 'vital'
            ? 'VS^Vital signs^L'
            : 'P1^Laboratory panel^L',
      7: hl7Time(wording.timeMs, wording.clock),
      22: issuedMs === undefined ? undefined : hl7Time(issuedMs, clock),
      24: topic.section,
      25: event === 'withdraw' ? 'C' : statusOf(wording),
    },
    ...observations(wording),
    ...(comment ? [{ name: 'NTE', 1: '1', 2: 'L', 3: comment }] : []),
  ];
}

function document(wording: Wording): Segment[] {
  const { serial, timeMs, clock, value, event } = wording;
  const time = hl7Time(timeMs, clock);
  return [
    { name: 'PV1', 1: '1', 2: 'O' },
    {
      name: 'TXA',
      1: '1',
      2: identifier(wording),
      3: 'TX',
      4: time,
      6: time,
      12: `D${serial}`,
      17: 'AU',
      19: event === 'withdraw' ? 'CA' : 'AV',
    },
    ...(event === 'withdraw'
      ? []
      : [{ name: 'OBX', 1: '1', 2: 'TX', 3: identifier(wording), 5: value, 11: 'F' }]),
  ];
}

const allergy = (wording: Wording): Segment => ({
  name: 'IAM',
  1: '1',
  2: 'DA',
  3: identifier(wording, 'SCT'),
  4: wording.severity && 'SV',
  5: wording.value,
  6: wording.event === 'withdraw' ? 'D' : wording.version <= 1 ? 'A' : 'U',
  7: `A${wording.serial}`,
  13: hl7Time(wording.timeMs, wording.clock),
  17: wording.event === 'stop' ? 'I' : wording.event === 'withdraw' ? 'E' : 'C',
});

export function writeHl7(wording: Wording): Hl7Draft {
  const { topic, person, event, serial, version, writtenMs } = wording;
  const clock = wording.clock === 'day' ? 'site' : wording.clock;
  const sent = hl7Time(writtenMs, clock);
  const [given, ...middle] = person.given.split(' ');
  const noteEvent = event === 'withdraw' ? 'T11' : event === 'correct' ? 'T08' : 'T02';
  const type = topic.kind === 'note' ? `MDM^${noteEvent}` : topic.kind === 'allergy' ? 'ADT^A60' : 'ORU^R01';
  const segments: Segment[] = [
    {
      name: 'MSH',
      2: '^~\\&',
      3: 'LAB',
      4: 'EAST',
      7: sent,
      9: type,
      10: `M${serial}.${version}`,
      11: 'P',
      12: '2.5.1',
      18: 'UNICODE UTF-8',
    },
    ...(type === 'ORU^R01' ? [] : [{ name: 'EVN', 2: sent }]),
    {
      name: 'PID',
      1: '1',
      3: `${person.number}^^^EAST^MR`,
      5: [person.family, given, ...middle].join('^'),
      7: person.birthDate.replaceAll('-', ''),
      8: person.sex === 'male' ? 'M' : 'F',
    },
    ...(topic.kind === 'note'
      ? document(wording)
      : topic.kind === 'allergy'
        ? [allergy(wording)]
        : order(wording, clock)),
  ];
  return { segments, separator: '\r', encoding: 'utf8' };
}

export function hl7Pieces(draft: Hl7Draft): Hl7Draft[] {
  if (!draft.further) return [draft];
  const { segments, further } = draft;
  const head = structuredClone(segments.slice(0, segments.findLastIndex(({ name }) => name === 'OBR') + 1));
  head[0]![10] += '.part';
  const other = { ...draft, segments: [...head, ...further.segments] };
  return further.isFirst ? [other, draft] : [draft, other];
}

export function hl7Bytes({ segments, separator, encoding }: Hl7Draft): Buffer {
  const lines = segments.map(({ name, ...fields }) => {
    const count = Math.max(...Object.keys(fields).map(Number));
    // MSH-1 is the separator itself.
    return [
      name,
      ...Array.from({ length: count }, (_, i) => fields[i + 1] ?? '').slice(name === 'MSH' ? 1 : 0),
    ].join('|');
  });
  return Buffer.from(lines.join(separator) + separator, encoding);
}

/** Extracts the fields needed to route a message, even if the message as a whole cannot be parsed. */
import { createHash } from 'node:crypto';
import type { JsonObject } from '#client/clinical';
import {
  decodeSegments,
  habitsOf,
  hasCriticalFlag,
  parseMessage,
  peekHeader,
  senderOf,
  type Hl7Settings,
} from '#client/clinical/hl7';

const LABEL_LENGTH_MAX = 64;
const PATIENTS_MAX = 100;
/** The types of a report. A message without a valid type may be one too. */
const RESULT_TYPE = /^(?:ORU|OUL|MDM|(?![A-Z]{3}))/i;
const PROCESSING_IDS = ['P', 'T', 'D'];
/** Maximum number of different flags that are parsed in one message. */
const FLAGS_MAX = 100;

export interface Origin {
  /** MSH-3 and MSH-4. */
  readonly sender: string;
  readonly controlId: string;
}

/** A patient's location, from PV1. Missing fields are empty. */
export interface Place {
  /** The point of care in PV1-3. */
  readonly ward: string;
  /** The ward, room and bed. */
  readonly text: string;
  readonly visit: string;
  /** The visit's former number, from MRG-5. */
  readonly priorVisit?: string | undefined;
  /** Undefined if PV1-2 does not say, as for obstetrics. */
  readonly isInpatient: boolean | undefined;
}

const label = (text: string): string =>
  text
    .replaceAll(/[^ -~]/g, '?')
    .trim()
    .slice(0, LABEL_LENGTH_MAX);

export function originOf(bytes: Uint8Array): Origin {
  const header = peekHeader(bytes);
  const name = (position: number): string => header?.at(position) || (header?.at(position, 2) ?? '');
  // A header without its terminator runs into the PID segment, whose fields must not be logged.
  const isWhole =
    header !== undefined && /^[A-Z][A-Z\d]{2}(?:_|$)/.test(header.at(9)) && header.at(11).length <= 1;
  return { sender: label(`${name(3)} ${name(4)}`), controlId: isWhole ? label(header.at(10)) : '' };
}

/**
 * Splits a message into lines, decoded as Latin-1 so that the original bytes can be restored in any character
 * set. Their ends are not trimmed, because the last byte of a letter such as "à" in UTF-8 looks like a no-break space.
 */
export const rawLines = (bytes: Uint8Array): string[] =>
  Buffer.from(bytes)
    .toString('latin1')
    .split(/[\r\n]+/)
    .map((line) => line.trimStart())
    .filter(Boolean);

/** A digest that is the same for a message and its retransmission, even if MSH-7 has changed. */
export function rawDigest(bytes: Uint8Array): string {
  const header = peekHeader(bytes);
  const lines = rawLines(bytes)
    .map((line) => line.trimEnd())
    .map((line, i) => (i === 0 && header ? line.replace(header.raw(7), '') : line));
  return createHash('sha256').update(lines.join('\r')).digest('hex');
}

/**
 * Whether an unparsed message may be urgent. Results cannot be checked, so they always count as urgent. Other
 * messages count only if they have a flag.
 */
export function mayBeUrgent(bytes: Uint8Array, settings: Hl7Settings): boolean {
  const header = peekHeader(bytes);
  const lines = rawLines(bytes);
  // In XML, or without terminators, a segment does not begin a line.
  if (!lines.some((line) => line.includes('OBX'))) return false;
  if (header === undefined) return true;
  const processing = header.at(11).toUpperCase();
  const isForOthers = PROCESSING_IDS.includes(processing) && processing !== (settings.processingId ?? 'P');
  const laterHeaders = lines.slice(1).filter((line) => line.startsWith('MSH'));
  const types = [header.at(9), ...laterHeaders.map((line) => line.split(line.charAt(3), 9)[8] ?? '')];
  if (types.some((type) => RESULT_TYPE.test(type)) && !isForOthers) return true;
  const results = lines.filter((line) => line.startsWith('OBX'));
  const flags = [...new Set(results.map((line) => line.split(line.charAt(3), 9)[8] ?? ''))];
  return flags.length > FLAGS_MAX || flags.some((flag) => mayBeCritical(flag, bytes, settings));
}

function mayBeCritical(flag: string, bytes: Uint8Array, settings: Hl7Settings): boolean {
  const { charset, localCodes, zone } = settings;
  const line = `OBX${peekHeader(bytes)?.raw(1).repeat(8) ?? ''}${flag}`;
  try {
    const [msh, ...body] = decodeSegments(withPlainHeader(bytes, line, settings), charset);
    const sender = senderOf(msh);
    const habits = habitsOf(localCodes, sender.application, sender.facility);
    return body.some((obx) =>
      hasCriticalFlag(obx, { ...sender, zone, localCodes, habits, problems: new Set() }),
    );
  } catch {
    return true;
  }
}

/** The numbers, names, date of birth and sex in each PID. Empty unless all of them can be read. */
export function skimPatients(bytes: Uint8Array, settings: Hl7Settings): JsonObject[] {
  const people = rawLines(bytes).filter((line) => line.startsWith('PID'));
  if (people.length > PATIENTS_MAX) return [];
  try {
    return people.flatMap((line) => {
      const identity = line.split(line.charAt(3), 9).join(line.charAt(3));
      return parseMessage(withPlainHeader(bytes, identity, settings), settings).map(({ patient }) => patient);
    });
  } catch {
    return [];
  }
}

/** The patient numbers in the MRG segments of any message, as one person. */
export function skimPriorPatient(bytes: Uint8Array, settings: Hl7Settings): JsonObject {
  const lines = rawLines(bytes).filter((line) => line.startsWith('MRG'));
  const people = lines.slice(0, PATIENTS_MAX).flatMap((line) => {
    const fields = line.split(line.charAt(3), 5);
    const pid = ['PID', '', fields[4], fields[1]].join(line.charAt(3));
    return skimPatients(withPlainHeader(bytes, pid, settings), settings);
  });
  return { identifier: people.flatMap(({ identifier }) => identifier) };
}

/** The place in the first PV1. */
export function placeOf(bytes: Uint8Array, settings: Hl7Settings): Place {
  const all = rawLines(bytes);
  const lines = ['PV1', 'MRG'].map((name) => all.find((one) => one.startsWith(name)) ?? name).join('\r');
  try {
    const [, pv1, mrg] = decodeSegments(withPlainHeader(bytes, lines, settings), settings.charset);
    const parts = [1, 2, 3].map((part) => (pv1?.field(3).at(part, 1) ?? '').slice(0, LABEL_LENGTH_MAX));
    const kind = pv1?.at(2) ?? '';
    return {
      ward: parts[0] ?? '',
      text: parts.filter(Boolean).join(', '),
      visit: (pv1?.at(19) ?? '').slice(0, LABEL_LENGTH_MAX),
      priorVisit: mrg?.at(5).slice(0, LABEL_LENGTH_MAX) || undefined,
      isInpatient: /^[IEOPR]/i.test(kind) ? /^I/i.test(kind) : undefined,
    };
  } catch {
    return { ward: '', text: '', visit: '', isInpatient: undefined };
  }
}

/** One segment under a valid header that keeps only the message's delimiters, sender and character set. */
function withPlainHeader(bytes: Uint8Array, line: string, { processingId = 'P' }: Hl7Settings): Uint8Array {
  const header = peekHeader(bytes);
  const raw = (position: number): string => header?.raw(position) ?? '';
  const type = `ADT${raw(2).charAt(0)}A31`;
  const fields = [
    'MSH',
    raw(2),
    raw(3),
    raw(4),
    '',
    '',
    '200001010000+0000',
    '',
    type,
    '1',
    processingId,
    '2.5.1',
  ];
  return Buffer.from(`${[...fields, '', '', '', '', '', raw(18)].join(raw(1))}\r${line}`, 'latin1');
}

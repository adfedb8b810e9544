/** Reads the value, unit, range and flags of an OBX segment. A value that does not fit its type is kept as text. */
import { fromHex, utf8 } from '#crypto';
import { toBase64 } from '../fhir/attachment.ts';
import { lookupOwn, type JsonObject } from '../resource.ts';
import { concept, conceptText, decimal, TERMINOLOGY, UCUM } from './datatypes.ts';
import { Hl7Error } from './hl7-error.ts';
import type { Field, Segment } from './segments.ts';

/** The flags of HL7 table 0078 that FHIR has under the same code. */
const FLAGS = new Set('L H LL HH LU HU < > N A AA U D B W S R I POS NEG IND DET ND RR NR WR'.split(' '));

const MEDIA_TYPES: Readonly<Record<string, string>> = {
  pdf: 'application/pdf',
  rtf: 'application/rtf',
  xml: 'application/xml',
  jpeg: 'image/jpeg',
  jpg: 'image/jpeg',
  png: 'image/png',
  gif: 'image/gif',
  tiff: 'image/tiff',
  html: 'text/html',
  plain: 'text/plain',
};

/** @param lines one OBX, or several that hold the lines of one text */
export function readValue(lines: readonly [Segment, ...Segment[]], facility: string): JsonObject {
  const [obx] = lines;
  const type = obx.at(2);
  const unit = readUnit(obx.field(6));
  const values = lines.flatMap((line) => line.repetitions(5));
  const only = values.length === 1 ? values[0] : undefined;
  if (['CE', 'CWE', 'CNE'].includes(type))
    return {
      valueCodeableConcept: only ? concept(only, facility) : { text: values.map(conceptText).join('; ') },
    };
  if (type === 'ED') return { valueString: only?.at(5) || values.length > 1 ? 'Attached to the report' : '' };
  const text =
    type === 'SN' ? values.map(structuredText).join('\n') : lines.map((line) => line.text(5)).join('\n');
  // Some laboratories send every number as ST.
  const isNumeric = type === 'NM' || type === 'SN' || unit.unit !== '';
  const [, comparator, number = ''] = /^(?:([<>]=?)|=)? ?(\S+)$/.exec(text.trim()) ?? [];
  const value = isNumeric ? decimal(number) : undefined;
  if (value !== undefined) return { valueQuantity: { value, comparator, ...unit } };
  return { valueString: /\d$|^[<>= ]*\d.*$/.test(text) ? `${text} ${unit.unit}`.trimEnd() : text };
}

/** SN, as in `>300`, `1:128`, `5-10` or `2+`. Two numbers without a separator must not run together. */
const structuredText = (sn: Field): string =>
  [sn.at(1).replace(/\d$/, '$& '), sn.at(2), sn.at(3).replace(/^(?=\d|$)/, ' '), sn.at(4)].join('').trim();

function readUnit(field: Field): { unit: string; system?: string; code?: string } {
  const [code, text] = [field.at(1), field.at(2)];
  // In `10^9/L`, the caret is rarely escaped.
  if (code.endsWith('10') && /^-?\d/.test(text)) return { unit: `${code}^${text}` };
  if (code !== '' && field.at(3).toUpperCase() === 'UCUM') return { unit: code, system: UCUM, code };
  return { unit: /^\d*$/.test(code) ? text || code : code };
}

export function readRange(obx: Segment): JsonObject {
  const text = obx.text(7).trim();
  const [, from = '', to = ''] = /^(-?[\d.]+) ?- ?([+-]?[\d.]+)$/.exec(text) ?? [];
  const [low, high] = [from, to].map((bound) => ({ value: decimal(bound), ...readUnit(obx.field(6)) }));
  return low?.value === undefined || high?.value === undefined ? { text } : { low, high, text };
}

export function readFlags(lines: readonly Segment[]): JsonObject[] {
  const flags = new Map(
    lines.flatMap((obx) => obx.repetitions(8)).map((flag) => [flag.at(1).toUpperCase(), flag]),
  );
  return [...flags].map(([code, flag]) =>
    FLAGS.has(code)
      ? { coding: [{ system: `${TERMINOLOGY}/v3-ObservationInterpretation`, code }] }
      : { text: conceptText(flag) },
  );
}

/** ED. @throws Hl7Error */
export function readAttachments(obx: Segment): JsonObject[] {
  if (obx.at(2) !== 'ED') return [];
  return obx
    .repetitions(5)
    .filter((ed) => ed.at(5) !== '')
    .map((ed) => ({
      contentType:
        lookupOwn(MEDIA_TYPES, (ed.at(3) || ed.at(2)).toLowerCase().split('/').at(-1) ?? '') ??
        'application/octet-stream',
      data: base64Of(ed.at(4).toUpperCase(), ed.at(5)),
      title: conceptText(obx.field(3)),
    }));
}

function base64Of(encoding: string, data: string): string {
  try {
    if (encoding === 'BASE64') return btoa(atob(data));
    if (encoding === 'HEX') return toBase64(fromHex(data.toLowerCase()));
  } catch {
    throw new Hl7Error('data-type', 'OBX-5 has a file that is not in the encoding it names');
  }
  if (encoding === 'A') return toBase64(utf8(data));
  throw new Hl7Error('table-value', 'OBX-5 has a file whose encoding is not Base64, Hex or A');
}

/** Reads the orders and results of one patient in an ORU message (v2.5.1, chapter 7). */
import { codingsOf, lookupOwn, type JsonObject } from '../resource.ts';
import { LOINC, VITAL_SIGN_CODES } from '../vitals/vital-sign-codes.ts';
import {
  compact,
  concept,
  conceptText,
  dateTime,
  derivedId,
  instant,
  localSystem,
  TERMINOLOGY,
} from './datatypes.ts';
import { Hl7Error } from './hl7-error.ts';
import { readAttachments, readFlags, readRange, readValue } from './observation-value.ts';
import type { SenderContext } from './patient.ts';
import { stageOf, type ResultStatus } from './revision.ts';
import type { Segment } from './segments.ts';

/** Orders and results of one patient. They must fit into one FHIR transaction. */
const RESULTS_MAX = 500;

type StatusTable = Readonly<Record<string, ResultStatus>>;
const COMMON_STATUSES: StatusTable = {
  O: 'registered',
  I: 'registered',
  P: 'preliminary',
  R: 'preliminary',
  F: 'final',
  C: 'corrected',
  X: 'cancelled',
  D: 'entered-in-error',
  W: 'entered-in-error',
};
/** HL7 table 0085. */
const RESULT_STATUSES: StatusTable = {
  ...COMMON_STATUSES,
  S: 'preliminary',
  U: 'final',
  V: 'final',
  A: 'corrected',
  B: 'corrected',
  N: 'cancelled',
};
/** HL7 table 0123. */
const ORDER_STATUSES: StatusTable = {
  ...COMMON_STATUSES,
  S: 'registered',
  N: 'registered',
  A: 'preliminary',
  M: 'preliminary',
};
/** HL7 table 0074. */
const IMAGING_SECTIONS = new Set('RAD RX CT NMR NMS CUS OUS RUS VUS XRC'.split(' '));
const PROCEDURE_SECTIONS = new Set('AU CTH EC EN PF'.split(' '));

export interface Order {
  /** The sender, order number and test. Laboratories reuse numbers, so the collection time counts as well. */
  readonly key: string;
  readonly isNumbered: boolean;
  readonly status: ResultStatus;
  readonly collected: string | undefined;
  readonly issued: string | undefined;
  readonly category: 'laboratory' | 'imaging' | 'procedure';
  /** Further elements of the DiagnosticReport. */
  readonly elements: JsonObject;
  readonly results: readonly Result[];
}

export interface Result {
  /** OBX-3 and OBX-4. */
  readonly key: string;
  readonly status: ResultStatus;
  /** The status U, which makes an earlier value final without repeating it. */
  readonly isStatusOnly: boolean;
  /** Further elements of the Observation. */
  readonly elements: JsonObject;
  readonly attachments: readonly JsonObject[];
}

interface ResultGroup {
  readonly lines: [Segment, ...Segment[]];
  readonly notes: string[];
}

interface OrderGroup {
  readonly obr: Segment;
  readonly orc: Segment | undefined;
  spm?: Segment;
  readonly notes: string[];
  readonly results: Map<string, ResultGroup[]>;
}

/** @throws Hl7Error */
export function readOrders(segments: readonly Segment[], context: SenderContext): Order[] {
  const orders = groupSegments(segments).map((group) => readOrder(group, context));
  if (orders.length === 0) throw new Hl7Error('segment-sequence', 'a patient has no OBR segment');
  const names = orders.flatMap(({ key, collected, results }) => [
    ...new Set(results.map((result) => `${key} ${collected} ${result.key}`)),
  ]);
  if (new Set(names).size < names.length)
    throw new Hl7Error(
      'segment-sequence',
      'two OBR segments report the same result: give each its own OBR-3',
    );
  if (orders.reduce((sum, { results }) => sum + 1 + results.length, 0) > RESULTS_MAX)
    throw new Hl7Error('too-large', `a patient has more than ${RESULTS_MAX} orders and results`);
  return orders;
}

const isText = (obx: Segment): boolean => ['TX', 'FT', 'ST'].includes(obx.at(2)) && obx.at(6) === '';
const testOf = (segment: Segment, position: number): string =>
  segment.at(position) || segment.at(position, 4) || conceptText(segment.field(position));

function groupSegments(segments: readonly Segment[]): OrderGroup[] {
  const orders: OrderGroup[] = [];
  const patientNotes: string[] = [];
  let notes = patientNotes;
  let orc: Segment | undefined;
  for (const segment of segments) {
    const order = orders.at(-1);
    if (segment.name === 'NTE') notes.push(segment.text(3));
    else if (segment.name === 'ORC') [orc, notes] = [segment, []];
    else if (segment.name === 'SPM' && order !== undefined) order.spm ??= segment;
    else if (segment.name === 'OBR') {
      notes = [...(order === undefined ? patientNotes : []), ...(orc === undefined ? [] : notes)];
      orders.push({ obr: segment, orc, notes, results: new Map() });
      orc = undefined;
    } else if (segment.name === 'OBX') {
      if (order === undefined) throw new Hl7Error('segment-sequence', 'an OBX segment comes before its OBR');
      notes = addResult(order, segment).notes;
    }
  }
  return orders;
}

/** Text segments with the same test and sub-id are the lines of one result. */
function addResult({ results }: OrderGroup, obx: Segment): ResultGroup {
  const key = JSON.stringify([testOf(obx, 3), obx.text(4)]);
  const groups = results.get(key) ?? [];
  results.set(key, groups);
  const text = isText(obx) ? groups.find(({ lines }) => isText(lines[0])) : undefined;
  const group = text ?? { lines: [obx], notes: [] };
  if (text === undefined) groups.push(group);
  else text.lines.push(obx);
  return group;
}

function statusAt(segment: Segment, position: number, table: StatusTable): ResultStatus | undefined {
  const code = segment.at(position).toUpperCase();
  const status = lookupOwn(table, code);
  if (status === undefined && code !== '')
    throw new Hl7Error('table-value', `${segment.name}-${position} is not a known result status`);
  return status;
}

function readOrder(group: OrderGroup, context: SenderContext): Order {
  const { obr, orc, spm, notes } = group;
  const { application, facility, zone } = context;
  const filler = obr.at(3) === '' ? orc?.field(3) : obr.field(3);
  const [number, placer] = [filler?.at(1) ?? '', obr.at(2) || (orc?.at(2) ?? '')];
  const stated =
    statusAt(obr, 25, ORDER_STATUSES) ?? (['CA', 'OC'].includes(orc?.at(1) ?? '') ? 'cancelled' : undefined);
  const section = obr.at(24);
  const category = IMAGING_SECTIONS.has(section)
    ? 'imaging'
    : PROCEDURE_SECTIONS.has(section)
      ? 'procedure'
      : 'laboratory';
  const results = [...group.results].flatMap(([key, groups]) =>
    groups.map((one) => ({
      key,
      ...readResult(one, { status: stated ?? 'unknown', category }, group, context),
    })),
  );
  const standing = results
    .map(({ status }) => status)
    .filter((status) => stageOf(status) < stageOf('cancelled'));
  return {
    // OBR-26 tells apart the susceptibility panels of two organisms in one culture.
    key: derivedId(
      application,
      facility,
      number || ['placer', placer],
      filler?.at(2) ?? '',
      testOf(obr, 4),
      obr.at(26, 2),
    ),
    isNumbered: number !== '',
    status: stated ?? standing.toSorted((a, b) => stageOf(a) - stageOf(b))[0] ?? 'unknown',
    collected: dateTime(obr, 7, zone) ?? dateTime(spm, 17, zone),
    issued: instant(dateTime(obr, 22, zone)),
    category,
    results,
    elements: compact({
      identifier: [
        number && { system: localSystem('filler', facility), value: number },
        placer && { system: localSystem('placer', facility), value: placer },
      ],
      category: categoryConcepts(category),
      code: testOf(obr, 4) === '' ? { text: 'Results' } : concept(obr.field(4), facility),
      performer: [{ display: facility }],
      conclusion: [obr.at(26, 3), ...notes].join('\n').trim(),
    }),
  };
}

function readResult(
  { lines: all, notes }: ResultGroup,
  order: Pick<Order, 'status' | 'category'>,
  { obr, spm }: OrderGroup,
  { facility, zone }: SenderContext,
): Omit<Result, 'key'> {
  const statusOf = (line: Segment): ResultStatus =>
    order.status === 'entered-in-error'
      ? order.status
      : (statusAt(line, 11, RESULT_STATUSES) ?? order.status);
  const [obx = all[0], ...more] = all.filter((line) => statusOf(line) !== 'entered-in-error');
  const lines = [obx, ...more] as const;
  if (testOf(obx, 3) === '' && !isText(obx))
    throw new Hl7Error('field-missing', 'OBX-3 does not name the test');
  const code = testOf(obx, 3) === '' ? { text: 'Report text' } : concept(obx.field(3), facility);
  const specimen = spm ? conceptText(spm.field(4)) : obr.field(15).at(1, 2) || obr.field(15).at(1, 1);
  const isVitalSign =
    obr.at(24) + specimen === '' &&
    codingsOf(code).some((one) => one.system === LOINC && VITAL_SIGN_CODES.has(one.code));
  return {
    status:
      (['preliminary', 'corrected'] as const).find((status) => lines.map(statusOf).includes(status)) ??
      statusOf(obx),
    isStatusOnly: obx.at(11).toUpperCase() === 'U' && lines.every((line) => line.raw(5) === ''),
    attachments: readAttachments(obx),
    elements: compact({
      category: categoryConcepts(isVitalSign ? 'vital-signs' : order.category),
      code,
      effectiveDateTime: dateTime(obx, 14, zone),
      ...readValue(lines, facility),
      interpretation: readFlags(lines),
      note: [{ text: notes.join('\n') }],
      specimen: { display: specimen.slice(0, 256) },
      referenceRange: [readRange(obx)],
    }),
  };
}

const categoryConcepts = (code: string): JsonObject[] => [
  { coding: [{ system: `${TERMINOLOGY}/observation-category`, code }] },
];

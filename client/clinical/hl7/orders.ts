/** Reads the orders and results of one patient (v2.5.1, chapter 7). */
import { DAY_MS } from '#base';
import { fhirDateEndMs } from '../datatypes/date.ts';
import { lookupOwn, textOf, type JsonObject } from '../resource.ts';
import { readAttachments } from './attachments.ts';
import {
  compact,
  concept,
  conceptText,
  dateTime,
  derivedId,
  instant,
  localSystem,
  TERMINOLOGY,
  testConcept,
} from './datatypes.ts';
import { readDetails, type Block } from './details.ts';
import { Hl7Error } from './hl7-error.ts';
import { readFlags, readRange, readValue } from './observation-value.ts';
import {
  isDevicePart,
  isVitalSign,
  orderCategory,
  specimenOf,
  type OrderCategory,
} from './order-category.ts';
import {
  groupResults,
  isAppendedLine,
  isolateLabels,
  testOf,
  type OrderGroup,
  type ResultGroup,
} from './order-groups.ts';
import { isWithdrawn, stageOf, type ResultStatus } from './revision.ts';
import type { Segment } from './segments.ts';
import type { SenderContext } from './sender.ts';

/** Maximum number of orders and results per patient, so that they fit into one FHIR transaction. */
const RESULTS_MAX = 500;
/** Maximum number of SPM and SAC segments in one order, since each result is compared with them. */
const SPECIMEN_SEGMENTS_MAX = 200;
/** Maximum time from collection to analysis. After a longer one, OBR-7 may be the start of a standing order. */
const ANALYSIS_MS_MAX = 3 * DAY_MS;

export const ATTACHED = 'Attached to the report';
export const DAMAGED = 'A file was sent, but it is damaged or incomplete';
export const ADDENDUM = /^\W*(?:addend|supplementary|nachtrag|nachbefund|ergänzung|complément)/i;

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
  PRELIMINARY: 'preliminary',
  FINAL: 'final',
  CORRECTED: 'corrected',
  CANCELLED: 'cancelled',
  CANCELED: 'cancelled',
  CA: 'cancelled',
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
  B: 'corrected',
  Y: 'unknown',
  Z: 'unknown',
};

export interface Order {
  /**
   * A key derived from the sender, order number and test. Laboratories reuse order numbers, so a match also
   * requires the same collection time.
   */
  readonly key: string;
  /** The sender and order number, from which `orderKey` derives the keys of other tests on the same order. */
  readonly source: readonly unknown[];
  /** The key that the next repetition of this test under the same order number would get. */
  readonly nextKey: string;
  /** The sender and container of an order without a number. Its key has the message's first container instead. */
  readonly container: string | undefined;
  readonly isNumbered: boolean;
  readonly status: ResultStatus;
  readonly collected: string | undefined;
  readonly issued: string | undefined;
  readonly category: OrderCategory;
  /** OBR-26: the result that this order follows from, such as the isolate of a susceptibility panel. */
  readonly parent: { readonly test: string; readonly subId: string; readonly name: string } | undefined;
  /** The identifiers of the parent order in OBR-29, falling back to this order's identifiers. */
  readonly parentNumbers: readonly JsonObject[];
  /** The filler number in OBR-29, if any. Unlike a placer number, it is not shared by a whole requisition. */
  readonly parentFiller: readonly JsonObject[];
  /** Whether the line numbers in OBX-4 have gaps. */
  readonly skipsLines: boolean;
  /** Whether its results take the collection time, although OBX-14 gives them later ones. */
  readonly isDatedByCollection: boolean;
  /** The values of OBX-14 that cannot be the time of the collection. */
  readonly laboratoryTimes: readonly string[];
  readonly block: Block | undefined;
  /** Further elements of the DiagnosticReport. */
  readonly elements: JsonObject;
  readonly results: readonly Result[];
}

/** The range of OBX-4 line numbers in a text. */
export type LineSpan = readonly [first: number, last: number, count: number];

export interface Result {
  /** OBX-3. */
  readonly test: string;
  /** OBX-4. */
  readonly subId: string;
  readonly kind: ResultGroup['kind'] | 'addendum';
  readonly span: LineSpan | undefined;
  /** OBX-2. */
  readonly valueType: string;
  readonly status: ResultStatus;
  /** Whether the status is U, which makes an earlier value final without repeating it. */
  readonly isStatusOnly: boolean;
  /** Whether the status is A, which some senders use for a correction and others for an addendum. */
  readonly isAmended: boolean;
  /** OBX-14, whatever the sender means by it. */
  readonly observed: string | undefined;
  readonly block: Block | undefined;
  /** Further elements of the Observation. */
  readonly elements: JsonObject;
  readonly attachments: readonly JsonObject[];
}

/** The ids of stored records derive from these two keys, so they must never change. */
export const orderKey = (source: Order['source'], test: string, parentSubId: string): string =>
  derivedId(...source, test, parentSubId);
export const resultId = (reportId: unknown, test: string, subId: string, position = 0): string =>
  derivedId(reportId, JSON.stringify([test, subId]), position);

/** @throws Hl7Error */
export function readOrders(groups: readonly OrderGroup[], context: SenderContext): Order[] {
  const isolates = isolateLabels(groups);
  const sorted = groups.map((group) => ({ group, results: groupResults(group.results, isolates, context) }));
  if (sorted.reduce((sum, { results }) => sum + 1 + results.length, 0) > RESULTS_MAX)
    throw new Hl7Error('too-large', `a patient has more than ${RESULTS_MAX} orders and results`);
  if (groups.some(({ specimens }) => specimens.flat().length > SPECIMEN_SEGMENTS_MAX))
    throw new Hl7Error('too-large', `an order has more than ${SPECIMEN_SEGMENTS_MAX} SPM and SAC segments`);
  return separateRepetitions(sorted.map(({ group, results }) => readOrder(group, results, context)));
}

/**
 * Gives separate keys to orders that report the same result under the same number and time, and so differ
 * only by their position in the message.
 */
function separateRepetitions(orders: readonly Omit<Order, 'nextKey'>[]): Order[] {
  const [seen, counts] = [new Set<string>(), new Map<string, number>()];
  const keyed = orders.map((order) => {
    const name = `${order.key} ${order.collected}`;
    const results = order.results.map(({ test, subId }) => JSON.stringify([name, test, subId]));
    const isRepetition = results.some((result) => seen.has(result));
    for (const result of results) seen.add(result);
    if (isRepetition) counts.set(name, (counts.get(name) ?? 0) + 1);
    return { order, name, key: isRepetition ? derivedId(order.key, counts.get(name)) : order.key };
  });
  return keyed.map(({ order, name, key }) => ({
    ...order,
    key,
    nextKey: derivedId(order.key, (counts.get(name) ?? 0) + 1),
  }));
}

function statusAt(
  segment: Segment,
  position: number,
  table: StatusTable,
  { problems }: SenderContext,
): ResultStatus | undefined {
  const code = segment.at(position).toUpperCase();
  const status = lookupOwn(table, code);
  if (status !== undefined || code === '') return status;
  problems.add(`${segment.name}-${position} is not a known result status`);
  return 'unknown';
}

function statedStatus({ obr, orc, results }: OrderGroup, context: SenderContext): ResultStatus | undefined {
  const status = statusAt(obr, 25, ORDER_STATUSES, context);
  const isCancelled = ['CA', 'OC', 'CR'].includes(orc?.at(1) ?? '') || orc?.at(5) === 'CA';
  if (!isCancelled || isWithdrawn(status)) return status;
  // Some senders cancel in ORC and leave the last status in OBR-25. Any results that they repeat keep their
  // own status.
  return status === undefined || results.every(({ obx }) => obx.at(11) !== '') ? 'cancelled' : status;
}

// oxlint-disable-next-line complexity -- split `readOrder` before adding a branch
function readOrder(
  group: OrderGroup,
  resultGroups: readonly ResultGroup[],
  context: SenderContext,
): Omit<Order, 'nextKey'> {
  const { obr, orc, spm, notes } = group;
  const { application, facility } = context;
  const filler = obr.at(3) === '' ? orc?.field(3) : obr.field(3);
  const placer = obr.at(2) || (orc?.at(2) ?? '');
  const number = (filler?.at(1) ?? '') || (placer === '' ? group.sample : '');
  const tube = group.specimens[0]?.find(({ name }) => name === 'SAC')?.at(3);
  const stated = statedStatus(group, context);
  const category = orderCategory(group, context);
  // A device describes its components in segments without a value, and sometimes only those segments have a
  // timestamp.
  const [parts, measured] = [true, false].map((isPart) =>
    resultGroups.filter(({ lines: [obx] }) => isDevicePart(obx) === isPart),
  );
  const results = (measured ?? []).map((one) => {
    const holder = parts?.findLast(
      ({ lines: [part] }) =>
        part.at(14) !== '' &&
        one.lines[0].text(4).startsWith(`${part.text(4).replace(/(?:\.0){1,4}$/, '')}.`),
    );
    return readResult(
      one,
      { status: stated ?? 'unknown', category, holder: holder?.lines[0] },
      group,
      context,
    );
  });
  const standing = results.map(({ status }) => status).filter((status) => !isWithdrawn(status));
  const source = [application, facility, number || ['placer', placer], filler?.at(2) ?? ''];
  const identifiers = (fillerNumber: string, placerNumber: string): JsonObject[] =>
    Object.entries({ filler: fillerNumber, placer: placerNumber })
      .filter(([, value]) => value !== '')
      .map(([kind, value]) => ({ system: localSystem(kind, facility), value }));
  const named = identifiers(obr.field(29).at(2, 1), obr.field(29).at(1, 1));
  const parent = obr.field(26);
  const collected =
    dateTime(obr, 7, context) ??
    dateTime(spm, 17, context) ??
    (obr.toString() === 'OBR' ? dateTime(group.results[0]?.obx, 14, context) : undefined);
  // A report without results has nowhere else to name its site, or to say why its specimen was rejected.
  const own = results.length === 0 ? readDetails(group) : undefined;
  const isForeign = own?.block !== 'specimen-rejected' && !isWithdrawn(stated);
  const mayRedate = category === 'laboratory' && context.habits?.obx14 === undefined;
  return {
    // OBR-26 tells apart the susceptibility panels of two organisms in one culture.
    key: orderKey(source, testOf(obr, 4), obr.at(26, 2)),
    source,
    container:
      tube && group.sample && !filler?.at(1) && !placer ? derivedId(application, facility, tube) : undefined,
    isNumbered: number !== '',
    status: stated ?? standing.toSorted((a, b) => stageOf(a) - stageOf(b))[0] ?? 'unknown',
    collected,
    issued: instant(dateTime(obr, 22, context)),
    category,
    parent:
      obr.raw(26) === ''
        ? undefined
        : { test: parent.at(1, 1), subId: parent.at(2).replaceAll('&', '^'), name: parent.at(3) },
    parentNumbers: named.length > 0 ? named : identifiers(number, placer),
    parentFiller: identifiers(obr.field(29).at(2, 1), ''),
    skipsLines: skipsLines(group.results.map(({ obx }) => obx)),
    isDatedByCollection: mayRedate && isOneCollection(group, collected, results),
    laboratoryTimes: mayRedate ? laboratoryTimes(group, collected, results, context) : [],
    block: blockOf(results) ?? (isForeign ? own?.block : undefined),
    results,
    elements: compact({
      identifier: identifiers(number, placer),
      category: categoryConcepts(category),
      code: testOf(obr, 4) === '' ? { text: 'Results' } : concept(obr.field(4), facility),
      performer: [{ display: facility }],
      conclusion: [notes.join('\n').trim(), own?.site && `Site: ${own.site}`, own?.note]
        .filter(Boolean)
        .join('\n'),
    }),
  };
}

/** A withdrawal is never blocked, because it may take back a result that was filed. */
function blockOf(results: readonly Result[]): Block | undefined {
  const blocks = results.filter(({ status }) => !isWithdrawn(status)).map(({ block }) => block);
  const block = blocks.find(Boolean);
  return block === 'control' && blocks.some((one) => one !== block) ? 'not-from-patient' : block;
}

/**
 * Whether an order states one moment of collection, and all its results are timed after it. Many laboratories put the time
 * of the analysis in OBX-14, by which a slow result would displace that of a later specimen.
 */
function isOneCollection(
  group: OrderGroup,
  collected: string | undefined,
  results: readonly Result[],
): boolean {
  const { obr, spm } = group;
  const timed = results.filter(({ observed }) => observed !== undefined);
  const isPeriod =
    !['', obr.at(7)].includes(obr.at(8)) || (spm !== undefined && !['', spm.at(17)].includes(spm.at(17, 2)));
  const hasAnalysisTime = group.results.some(({ obx }) => !['', obx.at(14)].includes(obx.at(19)));
  const isSoonAfter = ({ observed = '' }: Result): boolean => {
    const delayMs = Date.parse(observed) - Date.parse(instant(collected) ?? '');
    return delayMs > 0 && delayMs <= ANALYSIS_MS_MAX;
  };
  return !isPeriod && !hasAnalysisTime && !isSeries(timed) && timed.every(isSoonAfter);
}

const isSeries = (timed: readonly Result[]): boolean =>
  new Set(timed.map(({ test, observed }) => `${test} ${observed}`)).size >
  new Set(timed.map(({ test }) => test)).size;

/** A specimen is not taken at the moment of its report, or after its receipt, however long ago its order says it was. */
function laboratoryTimes(
  { obr, spm }: OrderGroup,
  collected: string | undefined,
  results: readonly Result[],
  { zone = 0 }: SenderContext,
): string[] {
  const timed = results.filter(({ observed }) => observed !== undefined);
  if (collected === undefined || isSeries(timed)) return [];
  // These fields are not converted, so a fault in them is no problem of the message.
  const quiet = { zone, problems: new Set<string>() };
  const reportedMs = Date.parse(dateTime(obr, 22, quiet) ?? '');
  const received = dateTime(spm, 18, quiet) ?? dateTime(obr, 14, quiet) ?? '';
  const [collectedMs = Infinity, receivedMs = Infinity] = [collected, received].map(fhirDateEndMs);
  return timed
    .flatMap(({ observed }) => observed ?? [])
    .filter((observed) => {
      const timeMs = Date.parse(observed);
      return timeMs > collectedMs && (timeMs === reportedMs || timeMs >= receivedMs);
    });
}

const lineNumbers = (lines: readonly Segment[]): number[] =>
  [...new Set(lines.map((obx) => obx.text(4)))]
    .filter((subId) => /^\d{1,6}$/.test(subId))
    .map(Number)
    .toSorted((a, b) => a - b);

const skipsLines = (lines: readonly Segment[]): boolean =>
  lineNumbers(lines).some((number, i, all) => number > (all[i - 1] ?? 0) + 1);

const isFinalLine = (obx: Segment): boolean => obx.at(11) === 'F' && obx.raw(5) !== '';

function readResult(
  { lines: all, notes, kind, specimen }: ResultGroup,
  order: Pick<Order, 'status' | 'category'> & { readonly holder: Segment | undefined },
  group: OrderGroup,
  context: SenderContext,
): Result {
  const { facility, habits, problems } = context;
  const statusOf = (line: Segment): ResultStatus =>
    order.status === 'entered-in-error'
      ? order.status
      : (statusAt(line, 11, RESULT_STATUSES, context) ?? order.status);
  const [obx = all[0], ...more] = all.filter((line) => statusOf(line) !== 'entered-in-error');
  const lines = [obx, ...more] as const;
  const test = testOf(obx, 3);
  if (test === '' && kind === 'value') problems.add('OBX-3 does not name the test');
  const unnamed = { text: kind === 'value' ? 'Unnamed result' : 'Report text' };
  const details = readDetails(group, { obx: all[0], specimen });
  const isSign = group.obr.at(24) + specimenOf(group) === '' && isVitalSign(obx, context);
  const { attachments = [], isDamaged = false } = kind === 'file' ? readAttachments(lines, problems) : {};
  const value =
    kind === 'file'
      ? { valueString: isDamaged ? DAMAGED : attachments.length > 0 ? ATTACHED : '' }
      : readValue(lines, context);
  // An addendum with its own code is treated as an ordinary section.
  const isAddendum =
    kind === 'text' &&
    !ADDENDUM.test(conceptText(obx.field(3))) &&
    (isAppendedLine(obx) || ADDENDUM.test(String(value['valueString'])));
  const numbers = lineNumbers(all);
  const isReportTime = habits?.obx14 === 'reported' && group.obr.at(7) + (group.spm?.at(17) ?? '') !== '';
  const observed = dateTime(obx, 14, isReportTime ? { ...context, problems: new Set() } : context);
  // A rejection without a number is news for the doctor, who must order the test again.
  const isNotice =
    details.block === 'specimen-rejected' &&
    !('valueQuantity' in value) &&
    !/^\W*\d/.test(textOf(value['valueString']) ?? '');
  return {
    test,
    subId: all[0].text(4),
    kind: isAddendum ? 'addendum' : kind,
    span: numbers[0] === undefined ? undefined : [numbers[0], Math.max(...numbers), numbers.length],
    valueType: obx.at(2),
    status:
      (['preliminary', 'corrected'] as const).find((status) => lines.map(statusOf).includes(status)) ??
      statusOf(statusOf(obx) === 'cancelled' ? (lines.find(isFinalLine) ?? obx) : obx),
    isStatusOnly: obx.at(11).toUpperCase() === 'U' && lines.every((line) => line.repetitions(5).length === 0),
    isAmended: obx.at(11).toUpperCase() === 'A',
    observed,
    block: isNotice ? undefined : details.block,
    attachments,
    elements: compact({
      category: categoryConcepts(isSign ? 'vital-signs' : order.category),
      code: test === '' ? unnamed : testConcept(obx.field(3), facility),
      effectiveDateTime: isReportTime ? undefined : (observed ?? dateTime(order.holder, 14, context)),
      ...value,
      interpretation: readFlags(lines, context),
      note: [{ text: [notes.join('\n'), details.note].filter(Boolean).join('\n') }],
      bodySite: { text: details.site },
      specimen: { display: details.specimen },
      referenceRange: [readRange(obx)],
    }),
  };
}

const categoryConcepts = (code: string): JsonObject[] => [
  { coding: [{ system: `${TERMINOLOGY}/observation-category`, code }] },
];

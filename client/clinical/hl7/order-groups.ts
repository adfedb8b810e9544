/** Sorts a patient's segments into orders, and the OBX segments of an order into results (v2.5.1, chapter 7). */
import { namesOrganismTest, SUSCEPTIBILITY_TEXT } from '../laboratory/microbiology.ts';
import { continuesFile, isFile } from './attachments.ts';
import { conceptText, dateTime } from './datatypes.ts';
import { LINE_NAME } from './names.ts';
import type { Segment } from './segments.ts';
import type { SenderContext } from './sender.ts';

/**
 * Maximum time between lines of the same text. Some senders give each line its own timestamp, to the second.
 */
const LINE_GAP_MS_MAX = 59_000;

interface NotedResult {
  readonly obx: Segment;
  readonly notes: string[];
}

export interface OrderGroup {
  /** Empty for results that come without an order. */
  readonly obr: Segment;
  orc: Segment | undefined;
  spm: Segment | undefined;
  /** The number of the specimen or its container, in messages that are arranged by specimen. */
  readonly sample: string;
  readonly notes: string[];
  readonly results: NotedResult[];
}

export interface ResultGroup {
  /** One OBX, or several that hold the lines of a text or the parts of a file. */
  readonly lines: [Segment, ...Segment[]];
  readonly notes: string[];
  readonly kind: 'value' | 'text' | 'file';
}

export function testOf(segment: Segment, position: number): string {
  const test = segment.at(position) || segment.at(position, 4) || conceptText(segment.field(position));
  return LINE_NAME.test(test) ? '' : test;
}

/** @param event in OUL R22 to R24 the ORC follows its OBR, and in R22 and R23 the specimen comes before its orders */
export function groupOrders(segments: readonly [Segment, ...Segment[]], event: string): OrderGroup[] {
  const [isSpecimenFirst, isOrcLast] = [/^R2[23]$/.test(event), /^R2[234]$/.test(event)];
  const orders: OrderGroup[] = [];
  let order: OrderGroup | undefined;
  let waiting: Pick<OrderGroup, 'orc' | 'notes' | 'results'> = { orc: undefined, notes: [], results: [] };
  let { notes } = waiting;
  let [spm, sample]: [Segment | undefined, string] = [undefined, ''];
  const open = (obr: Segment): OrderGroup => {
    const opened = { ...waiting, obr, spm, sample };
    orders.push(opened);
    waiting = { orc: undefined, notes: [], results: [] };
    ({ notes } = opened);
    return opened;
  };
  for (const segment of segments) {
    const { name } = segment;
    if (name === 'NTE') notes.push(segment.text(3));
    else if (name === 'OBR') order = open(segment);
    else if (name === 'ORC' && isOrcLast && order !== undefined && order.orc === undefined)
      order.orc = segment;
    else if (name === 'ORC') [waiting.orc, notes] = [segment, waiting.notes];
    else if (name === 'SPM' && isSpecimenFirst) {
      [spm, order, notes] = [segment, undefined, waiting.notes];
      sample = segment.field(2).at(2, 1) || segment.field(2).at(1, 1);
    } else if (name === 'SPM' && order !== undefined) order.spm ??= segment;
    else if (name === 'SAC' && event.startsWith('R2')) sample ||= segment.at(3);
    else if (name === 'OBX') {
      notes = [];
      (order ?? waiting).results.push({ obx: segment, notes });
    }
  }
  if (waiting.results.length > 0) open(segments[0].blank('OBR'));
  return orders;
}

const isText = (obx: Segment): boolean =>
  ['TX', 'FT', 'ST', 'TXT', ''].includes(obx.at(2)) && obx.at(6) === '';

export const isAppendedLine = (obx: Segment): boolean => obx.at(11).toUpperCase() === 'B';

/** Whether a text line holds only a number, a blood pressure or a susceptibility. */
const isBareValue = (obx: Segment): boolean =>
  /^[<>= ]*\d[\d.,/:+ -]*$/.test(obx.text(5)) || isSusceptibilityLine(obx);

const isSusceptibilityLine = (obx: Segment): boolean =>
  SUSCEPTIBILITY_TEXT.test(obx.at(8)) || SUSCEPTIBILITY_TEXT.test(obx.at(5));

/**
 * Returns the OBX-4 values that identify an isolate in these orders, as opposed to numbering the lines of a
 * text.
 */
export const isolateLabels = (orders: readonly OrderGroup[]): Set<string> =>
  new Set(
    orders
      .flatMap(({ obr, results }) => [
        obr.at(26, 2),
        ...results.filter(({ obx }) => isSusceptibilityLine(obx)).map(({ obx }) => obx.text(4)),
      ])
      .filter(Boolean),
  );

/** Joins the lines of each text and the parts of each file. Only segments that follow each other are joined. */
export function groupResults(
  results: readonly NotedResult[],
  isolates: ReadonlySet<string>,
  context: SenderContext,
): ResultGroup[] {
  const groups: ResultGroup[] = [];
  for (const { obx, notes } of results) {
    const isIsolate =
      obx.text(4) !== '' &&
      namesOrganismTest(conceptText(obx.field(3))) &&
      (obx.at(2) === 'ST' || isolates.has(obx.text(4)));
    const kind = isFile(obx) ? 'file' : isText(obx) && !isBareValue(obx) && !isIsolate ? 'text' : 'value';
    const last = groups.at(-1);
    if (last !== undefined && continues(last, obx, kind, context)) {
      last.lines.push(obx);
      last.notes.push(...notes);
    } else groups.push({ lines: [obx], notes: [...notes], kind });
  }
  return groups;
}

function continues(
  { lines, kind }: ResultGroup,
  obx: Segment,
  nextKind: ResultGroup['kind'],
  context: SenderContext,
): boolean {
  const last = lines.at(-1) ?? lines[0];
  if (testOf(last, 3) !== testOf(obx, 3)) return false;
  if (kind === 'file') return continuesFile(lines, obx);
  if (nextKind === 'file' || !isText(last) || !isText(obx)) return false;
  const names = [last.at(3, 2), obx.at(3, 2)];
  const [from = Number.NaN, to = Number.NaN] = [last, obx].map((one) =>
    Date.parse(dateTime(one, 14, context) ?? ''),
  );
  if (testOf(obx, 3) !== '' && !names.includes('') && names[0] !== names[1]) return false;
  if (isAppendedLine(last) !== isAppendedLine(obx)) return false;
  if (context.habits?.obx14 !== 'reported' && Math.abs(to - from) > LINE_GAP_MS_MAX) return false;
  // A line of a text may happen to be a number, and the name of an isolate may take two lines.
  if (kind === 'text') return nextKind === 'text' || (isBareValue(obx) && !isSusceptibilityLine(obx));
  return last.text(4) === obx.text(4) && !isBareValue(last) && !isBareValue(obx);
}

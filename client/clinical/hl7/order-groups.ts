/** Sorts a patient's segments into orders, and the OBX segments of an order into results (v2.5.1, chapter 7). */
import { namesOrganismTest, SUSCEPTIBILITY_TEXT } from '../laboratory/microbiology.ts';
import { continuesFile, isFile } from './attachments.ts';
import { commentOf, conceptText, dateTime } from './datatypes.ts';
import { LINE_NAME } from '../codes/hl7-names.ts';
import type { Segment } from './segments.ts';
import type { SenderContext } from './sender.ts';

/**
 * Maximum time between lines of the same text. Some senders give each line its own timestamp, to the second.
 */
const LINE_GAP_MS_MAX = 59_000;

/** An SPM segment and those of its containers (SAC). Either may be missing. */
type Specimen = Segment[];

interface Annotated {
  readonly notes: string[];
  /** The segments that came with it, other than OBX. */
  readonly segments: Segment[];
}

export interface NotedResult extends Annotated {
  readonly obx: Segment;
  /** Set if the message says which of the order's specimens the result is from. */
  specimen: Specimen | undefined;
}

export interface OrderGroup extends Annotated {
  /** Empty for results that come without an order. */
  readonly obr: Segment;
  orc: Segment | undefined;
  /** The first SPM segment. */
  spm: Segment | undefined;
  readonly specimens: Specimen[];
  /** The number of the specimen or its container, in messages that are arranged by specimen. */
  readonly sample: string;
  readonly results: NotedResult[];
}

export interface ResultGroup extends Pick<NotedResult, 'specimen'> {
  /** One OBX, or several that hold the lines of a text or the parts of a file. */
  readonly lines: [Segment, ...Segment[]];
  readonly notes: string[];
  readonly kind: 'value' | 'text' | 'file';
}

export function testOf(segment: Segment, position: number): string {
  const test = segment.at(position) || segment.at(position, 4) || conceptText(segment.field(position));
  return LINE_NAME.test(test) ? '' : test;
}

/**
 * @param event in OUL R22 to R24 the ORC follows its OBR, and in R21 to R23 the specimen comes before its orders
 */
export function groupOrders(segments: readonly [Segment, ...Segment[]], event: string): OrderGroup[] {
  const [isSpecimenFirst, isOrcLast] = [/^R2[23]$/.test(event), /^R2[234]$/.test(event)];
  const orders: OrderGroup[] = [];
  const blank = (): Pick<OrderGroup, 'orc' | 'notes' | 'segments' | 'results'> => ({
    orc: undefined,
    notes: [],
    segments: [],
    results: [],
  });
  let order: OrderGroup | undefined;
  let waiting = blank();
  /** The order or result that a note belongs to; undefined while the segments are about the patient. */
  let holder: Annotated | undefined;
  let [spm, sample]: [Segment | undefined, string] = [undefined, ''];
  /** The specimen that came before its orders. */
  let leading: Specimen = [];
  let isLeadingUsed = false;
  const open = (obr: Segment): OrderGroup => {
    const opened = { ...waiting, obr, spm, sample, specimens: leading.length > 0 ? [[...leading]] : [] };
    opened.segments.push(...leading);
    orders.push(opened);
    [waiting, isLeadingUsed] = [blank(), true];
    if (!isSpecimenFirst) leading = [];
    return opened;
  };
  for (const segment of segments) {
    const { name } = segment;
    const isSpecimen = name === 'SPM' || name === 'SAC';
    if (name === 'SAC' && event.startsWith('R2')) sample ||= segment.at(3);
    if (name === 'SPM' && isSpecimenFirst) {
      [spm, order] = [segment, undefined];
      sample = segment.field(2).at(2, 1) || segment.field(2).at(1, 1);
    }
    if (name === 'OBX') {
      const result = { obx: segment, notes: [], segments: [], specimen: order?.specimens.at(-1) };
      (order ?? waiting).results.push(result);
      holder = result;
    } else if (isSpecimen && (order === undefined || (name === 'SAC' && /^R2[13]$/.test(event)))) {
      const kept: Specimen = isLeadingUsed ? leading.filter((one) => one.name === 'SPM') : leading;
      [leading, isLeadingUsed] = [name === 'SPM' ? [segment] : [...kept, segment], false];
      holder = waiting;
    } else {
      if (name === 'NTE') {
        if (!endsInOtherEntry(holder)) (holder ?? waiting).notes.push(commentOf(segment));
      } else if (name === 'OBR') holder = order = open(segment);
      else if (name === 'ORC' && isOrcLast && order !== undefined && order.orc === undefined)
        [order.orc, holder] = [segment, order];
      else if (name === 'ORC') [waiting.orc, holder] = [segment, waiting];
      else if (isSpecimen && order !== undefined) holder = addSpecimen(order, segment);
      holder?.segments.push(segment);
    }
  }
  if (waiting.results.length > 0) open(segments[0].blank('OBR'));
  // Segments after the last order describe none of its results, but are still shown with it.
  orders.at(-1)?.segments.push(...(isLeadingUsed ? [] : leading), ...waiting.segments);
  for (const one of orders) assignSpecimens(one);
  return orders;
}

/** Whether a result is followed by an allergy, diagnosis, procedure or insurance, which owns the next notes. */
const endsInOtherEntry = (holder: Annotated | undefined): boolean =>
  holder !== undefined &&
  'obx' in holder &&
  holder.segments.some(({ name }) => /^(?:AL1|IAM|DG1|PR1|GT1|IN1)$/.test(name));

function addSpecimen(order: OrderGroup, segment: Segment): OrderGroup {
  const last = order.specimens.at(-1);
  if (last === undefined || (segment.name === 'SPM' && last.some(({ name }) => name === 'SPM')))
    order.specimens.push([segment]);
  else last.push(segment);
  if (segment.name === 'SPM') order.spm ??= segment;
  return order;
}

/** A result is from the specimen in OBX-33, or from the one before it if every specimen is followed by its results. */
function assignSpecimens({ specimens, results }: OrderGroup): void {
  const preceding = new Set(results.map(({ specimen }) => specimen));
  const isInSequence = !preceding.has(undefined) && preceding.size === specimens.length;
  const numbersOf = (segment: Segment | undefined, position: number): string[] =>
    [1, 2].flatMap((part) => segment?.field(position).at(part, 1) || []);
  const numbers = specimens.map(([spm]) => numbersOf(spm, 2));
  for (const result of results) {
    const own = result.obx.repetitions(33).length === 1 ? numbersOf(result.obx, 33) : [];
    const named =
      own.length === 0 ? [] : specimens.filter((_, i) => own.every((one) => numbers[i]?.includes(one)));
    if (specimens.length > 1 && named.length === 1) [result.specimen] = named;
    else if (!isInSequence) result.specimen = undefined;
  }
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
  for (const { obx, notes, specimen } of results) {
    const isIsolate =
      obx.text(4) !== '' &&
      namesOrganismTest(conceptText(obx.field(3))) &&
      (obx.at(2) === 'ST' || isolates.has(obx.text(4)));
    const kind = isFile(obx) ? 'file' : isText(obx) && !isBareValue(obx) && !isIsolate ? 'text' : 'value';
    const last = groups.at(-1);
    if (last !== undefined && last.specimen === specimen && continues(last, obx, kind, context)) {
      last.lines.push(obx);
      last.notes.push(...notes);
    } else groups.push({ lines: [obx], notes: [...notes], kind, specimen });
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
  if (obx.raw(20) !== '' && obx.raw(20) !== lines[0].raw(20)) return false;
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

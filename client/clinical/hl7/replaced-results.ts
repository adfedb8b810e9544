/**
 * Decides which text findings a later version of a report replaces implicitly. A text is corrected as a whole, an addendum
 * is appended to it, and an organism replaces "no growth". A numeric result is replaced only explicitly. A message may
 * hold only what is new, so a finding that it merely leaves out stays (`mayDrop`).
 */
import {
  findingOf,
  isOrganism,
  isPlaceholder,
  mayBeOrganism,
  mentionsOrganism,
  namesOrganism,
  reportsGrowth,
  testNameOf,
} from '../laboratory/microbiology.ts';
import { textOf, type JsonObject } from '../resource.ts';
import { wordsOf } from '../wording/tokenizer.ts';
import { Hl7Conflict, type IsConfirmed } from './chart-draft.ts';
import { ADDENDUM, type Order, type Result } from './orders.ts';
import { compareRevisions, isWithdrawn, stageOf, type Revision } from './revision.ts';
import { storedTest, timeOf, type StoredResult } from './stored-report.ts';

const NO_GROWTH = /^no (?:\w+ ){0,2}growth|^kein wachstum/i;
const CULTURE_KIND = /(?:an)?aerob|fung|mycobact|\bafb\b/;
const PENDING = /to follow|\bpending|in progress|to date|await|prelim|interim/i;
/** The sub-ids of a test's only or first answer. Any other, such as `B` or `2.1`, labels a further part. */
const FIRST_SUB_IDS = ['', '0', '1', '1.1', 'A', 'a'];
/** Maximum number of sentences compared when looking for one that two texts have in common. */
const SENTENCES_MAX = 200;

/** A finding from a message or from the record, in the form that the rules compare. */
interface Finding extends Pick<Result, 'test' | 'kind'> {
  readonly elements: JsonObject;
  readonly status: unknown;
  readonly hasSubId: boolean;
  readonly isFirstPart: boolean;
  /** Whether its sub-id is absent or a line number, rather than a label. */
  readonly isUnlabelled: boolean;
  readonly hasOrganism: boolean;
  readonly timeMs: number;
  /** Whether the finding's report is final. */
  readonly isComplete: boolean;
}

export interface ReportUpdate {
  readonly order: Order;
  readonly revision: Revision;
  /** The id of each of the order's results. */
  readonly ids: ReadonlyMap<Result, string>;
  /** The stored report's results that have not been withdrawn. */
  readonly standing: readonly StoredResult[];
  readonly storedStatus: unknown;
  readonly isConfirmed: IsConfirmed;
}

const plainTexts = new WeakMap<JsonObject, string>();

/** Returns the finding's text without line breaks, because senders may rewrap a text when they reissue it. */
function plain(elements: JsonObject): string {
  const text = plainTexts.get(elements) ?? findingOf(elements).replaceAll(/\s+/g, ' ').trim();
  plainTexts.set(elements, text);
  return text;
}

const contains = (whole: JsonObject, part: JsonObject): boolean =>
  plain(part) !== '' && plain(whole).includes(plain(part));
const bySentence = (text: string): string =>
  `\n${text}\n`
    .replaceAll(/[.:;!?](?=\s)/g, '\n')
    .replaceAll(/\s+/g, (gap) => (gap.includes('\n') ? '\n' : ' '));
/** Only whole sentences or lines count, because "No mass" also contains "mass". */
const repeats = (whole: JsonObject, part: JsonObject): boolean =>
  contains(whole, part) &&
  [findingOf, plain].some((read) => bySentence(read(whole)).includes(bySentence(read(part))));
/** Another test may have the same value by chance, but not an addendum with its heading. */
const hasAddendum = (whole: Finding, { test, elements }: Finding): boolean =>
  ADDENDUM.test(plain(elements))
    ? contains(whole.elements, elements)
    : whole.test === test && repeats(whole.elements, elements);
const isFinal = (status: unknown): boolean => status === 'final' || stageOf(status) === stageOf('corrected');
const isDraft = (status: unknown): boolean => stageOf(status) < stageOf('unknown');

/** Whether a finding is prose rather than a value of one or two words. */
const isProse = ({ kind }: Pick<Result, 'kind'>, elements: JsonObject): boolean =>
  kind === 'text' && (findingOf(elements).includes('\n') || plain(elements).split(' ', 3).length === 3);

/**
 * Whether a result is a report's main text. A new timestamp makes it a new version, not the next note in a
 * series.
 */
export const isReportText = (result: Pick<Result, 'kind' | 'test' | 'elements'>, order: Order): boolean =>
  isProse(result, result.elements) &&
  (['imaging', 'procedure'].includes(order.category) ||
    ['', storedTest(order.elements)].includes(result.test) ||
    findingOf(result.elements).includes('\n'));

/**
 * Combines new notes of a report or result with the stored ones. Some senders put a whole report in the
 * notes, and later send only its addendum.
 */
export function withEarlierNotes(sent: unknown, stored: unknown, isAddendum = false): string | undefined {
  const [later, earlier] = [textOf(sent) ?? '', textOf(stored) ?? ''];
  if (!(isAddendum || ADDENDUM.test(later)) || repeats({ valueString: later }, { valueString: earlier }))
    return later || undefined;
  const isKnown = repeats({ valueString: earlier }, { valueString: later });
  return (isKnown ? earlier : `${earlier}\n${later}`.trim()) || undefined;
}

/** Treats an addendum that repeats the report as the complete new text. */
export function withWholeText(result: Result, standing: readonly StoredResult[]): Result {
  const texts = standing.filter(({ test, kind }) => test === storedTest(result.elements) && kind === 'text');
  const isWhole =
    result.kind === 'addendum' &&
    texts.length > 0 &&
    texts.every(({ resource }) => plain(resource) === '' || repeats(result.elements, resource));
  return isWhole ? { ...result, kind: 'text' } : result;
}

/**
 * @returns the stored results that the order replaces, and the order's results that a later version has
 * already replaced
 * @throws Hl7Conflict
 */
export function findReplaced(update: ReportUpdate): { replaced: Set<StoredResult>; overtaken: Set<Result> } {
  const { order, revision, ids, standing, storedStatus, isConfirmed } = update;
  const [replaced, overtaken] = [new Set<StoredResult>(), new Set<Result>()];
  const listed = new Set(ids.values());
  const unlisted = standing.filter(({ id }) => !listed.has(id));
  const findings = unlisted.map((one): [StoredResult, Finding] => [
    one,
    {
      ...one,
      elements: one.resource,
      status: one.resource['status'],
      hasSubId: !one.hasSubId(''),
      isFirstPart: FIRST_SUB_IDS.some((subId) => one.hasSubId(subId)),
      isUnlabelled: one.span !== undefined || one.hasSubId(''),
      hasOrganism: reportsGrowth(one.resource),
      timeMs: timeOf(one.resource),
      isComplete: isFinal(storedStatus),
    },
  ]);
  for (const [result, id] of ids) {
    const own = standing.find((one) => one.id === id);
    const verdictOn = (one: StoredResult) =>
      compareRevisions({ ...revision, status: result.status }, one.revision);
    const test = storedTest(result.elements);
    const texts = standing.filter((one) => one.test === test && one.kind === result.kind);
    const isCurrent = texts.every((one) => verdictOn(one) !== 'older');
    const excerpt = result.kind === 'text' && order.skipsLines ? excerptOf(result, texts) : undefined;
    if (
      isCurrent &&
      !isConfirmed('text-unclear') &&
      (excerpt === 'overlapping' || mayBeAddendum(result, texts))
    )
      throw new Hl7Conflict('text-unclear');
    const sent: Finding = {
      ...result,
      test,
      hasSubId: result.subId !== '',
      isFirstPart: FIRST_SUB_IDS.includes(result.subId),
      isUnlabelled: result.span !== undefined || result.subId === '',
      hasOrganism: reportsGrowth(result.elements),
      timeMs: timeOf({ effectiveDateTime: order.collected, ...result.elements }),
      isComplete: isFinal(order.status),
    };
    const rules = { order, isOneText: excerpt !== 'apart' && isOneText(texts, standing) };
    for (const [other, stored] of findings) {
      const verdict = verdictOn(other);
      const isKnown = result.kind === 'addendum' && hasAddendum(stored, sent);
      // Release 0.3.0 stored each line of a text or a file as a result, so the whole takes the place of them all.
      const drops = (later: Finding, earlier: Finding): boolean =>
        replaces(later, earlier, rules) &&
        ((other.isLegacy && earlier === stored && (other.kind === 'file' || other.span !== undefined)) ||
          mayDrop(earlier, later, order));
      if (own === undefined && (isKnown || (verdict === 'older' && drops(stored, sent))))
        overtaken.add(result);
      else if (verdict !== 'older' && drops(sent, stored)) {
        if (verdict === 'unclear' && !isConfirmed('order-unclear')) throw new Hl7Conflict('order-unclear');
        replaced.add(other);
      }
    }
  }
  const sections = unrepeatedSections(
    update,
    unlisted.filter((one) => !replaced.has(one)),
    replaced,
  );
  if (sections.length > 0 && !isConfirmed('text-unclear')) throw new Hl7Conflict('text-unclear');
  return { replaced: new Set([...replaced, ...sections]), overtaken };
}

/** A finding may go only if it announced a result, or if a later one repeats, corrects, withdraws or finishes it. */
function mayDrop(earlier: Finding, later: Finding, order: Order): boolean {
  const isSameTest = earlier.test === later.test;
  const areParts = isSameTest && earlier.hasSubId && later.hasSubId;
  if (isNoGrowth(earlier, order))
    return isSameTest ? !areParts || isDraft(earlier.status) : isAboutWholeCulture(earlier, later, order);
  if (earlier.kind !== 'file') {
    const isTwin = areParts && plain(later.elements) === plain(earlier.elements);
    if (repeats(later.elements, earlier.elements) && !isTwin) return true;
    // "E. coli" repeats "E. coli, sensitivities to follow".
    const rest = plain(earlier.elements).replace(
      later.hasOrganism && !areParts ? plain(later.elements) : '',
      '',
    );
    if (isPlaceholder(rest)) return true;
  }
  return isSameTest && isNextVersion(later, earlier);
}

/** Whether a later answer of the same test is about the same thing as an earlier one with another sub-id. */
function isNextVersion(later: Finding, earlier: Finding): boolean {
  const areFirst = earlier.isFirstPart && later.isFirstPart;
  if (later.status === 'corrected' || isWithdrawn(later.status))
    return areFirst || !later.hasSubId || (earlier.isUnlabelled && later.isUnlabelled);
  if (!isDraft(earlier.status)) return false;
  if ([reportsGrowth, isOrganism, mayBeOrganism].some((is) => is(earlier.elements)))
    return areFirst && later.hasOrganism;
  const isWord = earlier.kind !== 'file' && !isProse(earlier, earlier.elements);
  return areFirst || (isWord && !(earlier.hasSubId && later.hasSubId));
}

const isNoGrowth = ({ hasOrganism, elements }: Finding, order: Order): boolean =>
  !hasOrganism && order.category !== 'imaging' && NO_GROWTH.test(plain(elements));

/** Whether a "no growth" has no subject of its own, as that of a stool's "Salmonella culture" has. A final one stays in doubt. */
function isAboutWholeCulture({ status, elements }: Finding, later: Finding, order: Order): boolean {
  const ordered = new Set(wordsOf(testNameOf(order.elements)));
  const own = wordsOf(testNameOf(elements)).filter((word) => !ordered.has(word) && !CULTURE_KIND.test(word));
  const name = own.join(' ');
  return isDraft(status) || later.status === 'corrected'
    ? !namesOrganism(name)
    : isPlaceholder(name.replaceAll(/\b(?:organism|bacteria|identified|by)\b/g, ''));
}

/** Whether a result belongs after those of a later message that has not repeated it. */
export const isOutdated = (result: JsonObject): boolean =>
  NO_GROWTH.test(plain(result)) ||
  (isDraft(result['status']) && isProse({ kind: 'text' }, result) && !mentionsOrganism(result));

// oxlint-disable-next-line complexity -- split `replaces` before adding a branch
function replaces(
  later: Finding,
  earlier: Finding,
  { order, isOneText: isWhole }: { readonly order: Order; readonly isOneText: boolean },
): boolean {
  const isSameTest = later.test === earlier.test;
  if (earlier.elements['valueQuantity'] !== undefined) return false;
  if (earlier.kind === 'addendum')
    return (
      hasAddendum(later, earlier) ||
      (isSameTest && (later.kind === 'addendum' ? isDraft(earlier.status) : isWithdrawn(later.status)))
    );
  if (later.kind === 'addendum') return false;
  const isSilent = plain(later.elements) === '' && later.elements['valueQuantity'] === undefined;
  if (isSilent && !(isSameTest && isWithdrawn(later.status))) return false;
  const { hasOrganism } = earlier;
  const isSterile = isNoGrowth(earlier, order);
  // Each bottle of a culture has its own sub-id, and only a final report settles a bottle's result.
  const isOtherBottle = isSameTest && earlier.hasSubId && later.hasSubId;
  const announces = (text: string): boolean =>
    PENDING.test(text) && ((isSameTest && !isOtherBottle) || hasOrganism || isPlaceholder(text));
  const isPending =
    isDraft(earlier.status) &&
    (isSterile || [testNameOf(earlier.elements), plain(earlier.elements)].some(announces)) &&
    // An organism with "sensitivities to follow" is a finding, which only the culture's outcome replaces.
    (!hasOrganism || (!isOtherBottle && isOutcomeOf(later, earlier)));
  // A stain or a comment may name an organism that did not grow.
  const hasGrown = isDraft(earlier.status)
    ? mentionsOrganism(later.elements)
    : later.hasOrganism && (isSameTest || isOrganism(later.elements));
  const isContradicted = isSterile && hasGrown && !isWithdrawn(later.status);
  if (isContradicted && !isOtherBottle && !isOtherCulture(later, earlier, order)) return true;
  const isFinished = isDraft(earlier.status) && later.isComplete;
  if (!isSameTest) return isFinished && (isPending || isNextReading(later, earlier, order));
  const isSameTime = !(Math.abs(later.timeMs - earlier.timeMs) > 0);
  const isCorrectedText = later.status === 'corrected' && isProse(later, later.elements);
  if (later.kind === earlier.kind && later.kind !== 'value')
    return isWhole && (isSameTime || later.kind === 'file' || isReportText(later, order) || isCorrectedText);
  if (later.kind === 'file' || earlier.kind === 'file') return false;
  // An isolate is kept until it is explicitly withdrawn by its sub-id, because many senders resend only what
  // has changed.
  if (earlier.hasSubId === later.hasSubId) return isPending && later.isComplete;
  if (earlier.hasSubId) return isFinished || later.status === 'corrected';
  return isSameTime || isDraft(earlier.status) || later.status === 'corrected';
}

const isAddendumSection = (test: string, elements: JsonObject): boolean =>
  ADDENDUM.test(testNameOf(elements)) || test.endsWith('&ADT');

/** A scan's final reading may have another code than its preliminary one. A dose, a link or an addendum is no reading. */
const isNextReading = (later: Finding, earlier: Finding, order: Order): boolean =>
  order.category === 'imaging' &&
  earlier.kind === 'text' &&
  later.kind !== 'value' &&
  !isAddendumSection(later.test, later.elements);

/** One order may have several kinds of culture. A routine one is aerobic. */
function isOtherCulture(later: Finding, earlier: Finding, order: Order): boolean {
  const [sent, stored, ordered] = [later, earlier, order].map(
    ({ elements }) => CULTURE_KIND.exec(testNameOf(elements).toLowerCase())?.[0],
  );
  return stored !== undefined && stored !== (sent ?? ordered ?? 'aerob');
}

/** Another test may be about another isolate or bottle, unless it names the same organism or follows an interim report. */
const isOutcomeOf = (later: Finding, earlier: Finding): boolean =>
  later.test === earlier.test || PENDING.test(testNameOf(earlier.elements))
    ? later.hasOrganism || NO_GROWTH.test(plain(later.elements))
    : later.hasOrganism && contains(earlier.elements, later.elements);

/**
 * Whether the stored texts are lines of a single text, rather than a series or findings on several specimens.
 */
function isOneText(texts: readonly StoredResult[], all: readonly StoredResult[]): boolean {
  const [first] = texts;
  return texts.every(
    (one, i) =>
      first !== undefined &&
      all[all.indexOf(first) + i] === one &&
      !(Math.abs(timeOf(one.resource) - timeOf(first.resource)) >= 60_000),
  );
}

/**
 * Compares the line numbers of a text with the stored ones.
 * - `apart`: the text follows the stored lines, or matches exactly one stored part.
 * - `overlapping`: the text has only some of the stored lines, and the status of the others is unknown.
 */
function excerptOf({ span }: Result, texts: readonly StoredResult[]): 'apart' | 'overlapping' | undefined {
  const spans = texts.flatMap((one) => (one.span === undefined ? [] : [one.span]));
  if (span === undefined || spans.length === 0) return undefined;
  const hasGap = ([from, to, count]: NonNullable<Result['span']>): boolean => to - from + 1 > count;
  const [first] = span;
  if (spans.every(([from]) => first <= from) && (!hasGap(span) || spans.some(hasGap))) return undefined;
  const isPart = texts.some((one) => !one.isLegacy && one.span?.join() === span.join());
  return isPart || spans.every(([, to]) => first > to) ? 'apart' : 'overlapping';
}

/** Whether an "amended" text shares no line with the report, and so may be an addendum. */
function mayBeAddendum(result: Result, texts: readonly StoredResult[]): boolean {
  if (!result.isAmended) return false;
  const lines = texts
    .filter((one) => isProse(one, one.resource))
    .flatMap(({ resource }) => findingOf(resource).split(/\n|(?<=\.) /, SENTENCES_MAX));
  return lines.length > 0 && !lines.some((valueString) => contains(result.elements, { valueString }));
}

/**
 * Finds the stored sections that a message omits when it changes one section of a final narrative. It is
 * unclear whether those sections are still valid.
 */
function unrepeatedSections(
  { order, revision, ids, standing }: ReportUpdate,
  unlisted: readonly StoredResult[],
  replaced: ReadonlySet<StoredResult>,
): StoredResult[] {
  const isNarrative =
    ['imaging', 'procedure'].includes(order.category) ||
    (standing.every(({ kind }) => kind !== 'value') &&
      order.results.every(({ valueType }) => valueType !== 'ST'));
  const isSection = (one: Pick<Result, 'kind' | 'test'>, elements: JsonObject): boolean =>
    isProse(one, elements) && !isAddendumSection(one.test, elements);
  const changed = [...ids].filter(([result, id]) => {
    const before = standing.filter(
      (one) => one.id === id || (replaced.has(one) && one.test === storedTest(result.elements)),
    );
    const isChanged =
      before.length === 0
        ? result.status === 'corrected'
        : before.some(({ resource }) => isFinal(resource['status']) && !contains(result.elements, resource));
    return isChanged && isSection(result, result.elements);
  });
  if (!isNarrative || changed.length === 0) return [];
  return unlisted.filter(
    (one) =>
      isSection(one, one.resource) &&
      !isDraft(one.resource['status']) &&
      changed.every(([{ elements }]) => storedTest(elements) !== one.test) &&
      changed.some(([{ status }]) => compareRevisions({ ...revision, status }, one.revision) !== 'older'),
  );
}

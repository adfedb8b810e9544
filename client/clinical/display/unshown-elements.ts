/**
 * Lists what a FHIR entry says beyond its line, in the source's own words. It shares no formatter with the display rules, so
 * it also shows what a rule or a conversion drops. It is for readers who have the entry, and must not enter extracts or
 * stored summaries.
 */
import { isFromMessage } from '../codes/hl7-names.ts';
import { stripSemanticTag } from '../datatypes/codeable-concept.ts';
import { narrativeText } from '../datatypes/narrative.ts';
import { isSaidIn } from '../datatypes/repetition.ts';
import { loincCodesOf } from '../codes/standard-codes.ts';
import { isBloodPressurePanel } from '../laboratory/known-tests.ts';
import { vitalSignOfPart } from '../measurement/flags.ts';
import { resourceName } from '../meaning/element.ts';
import type { RecordContext } from '../meaning/record-context.ts';
import { isObject, objectsOf, resourceTypeOf, textOf, type JsonObject } from '../resource.ts';
import { ENGLISH_DISPLAY_MESSAGES } from '../wording/english.ts';
import { displayResource } from './display-resource.ts';
import { withoutRangeNotes, renderDisplayLine } from './line.ts';

/** A detail of the source that an entry's line does not show. */
export interface AlsoSent {
  /** The detail's name and place, such as "Method (OBX-17)" or "Dispense request › quantity". */
  readonly label: string;
  /** The results that an HL7 field came with; empty if it applies to all. */
  readonly about: string;
  readonly text: string;
}

const ROWS_MAX = 500;
const TEXT_LENGTH_MAX = 2_000;
const DEPTH_MAX = 24;
/** How far the line may round a result, as a share of it. */
const ROUNDING_MAX = 0.01;

/** The members that get no row, by their reason. */
const QUIET = new Set(
  Object.values({
    bookkeeping: 'resourceType id meta language identifier linkId sequence system url',
    'shown as a file, a letter or a result':
      'hash size contentType valueSampledData section result hasMember',
    'shown in the banner': 'subject patient',
    'worded by a rule': 'timing doNotPerform asNeededBoolean',
  }).flatMap((names) => names.split(' ')),
);
/** The states and categories that a reader assumes anyway. */
const STATE_MEMBER = /^(?:category|intent)$|[sS]tatus$/;
const USUAL_STATE = /^(?:active|final|completed|finished|current|confirmed|order|laboratory|vital-signs)$/;
const OWN_EXTENSION = /^urn:phr-mesh:/;
const TYPE_SUFFIX =
  /(?<=[a-z])(?:Boolean|CodeableConcept|Coding|DateTime|Decimal|Integer|PositiveInt|Reference|String)$/;
const DATE = /^\d{4}(?:-\d\d|$)/;

interface Leaf {
  readonly path: readonly string[];
  readonly text: string;
  /**
   * How to tell that it is on the line. A `bare` number or flag never counts, because it could be there by chance. A
   * `result` counts by its number, because the line may round it, respell its unit, or join two as in "120/80 mmHg".
   */
  readonly kind: 'words' | 'date' | 'bare' | 'result';
}

/**
 * @param stored the entry as it was stored, in any version of FHIR
 * @param entry the same entry as the context has it
 */
export function unshownElements(stored: JsonObject, entry: JsonObject, context: RecordContext): AlsoSent[] {
  // The original message says more than its conversion, and a Bundle is shown by its entries.
  if (isFromMessage(entry) || resourceTypeOf(entry) === 'Bundle') return [];
  const display = displayResource(entry, context);
  if (display.standing === 'void') return [];
  const line = renderDisplayLine(withoutRangeNotes(display), ENGLISH_DISPLAY_MESSAGES);
  const phrases = JSON.stringify(display);
  const numbers = JSON.stringify([display.value, display.parts]).match(/-?\d+(?:\.\d+)?/g) ?? [];
  const isShownRounded = (sent: number): boolean =>
    numbers.some((shown) => Math.abs(Number(shown) - sent) <= Math.abs(sent) * ROUNDING_MAX);
  const isOnLine = ({ text, kind }: Leaf): boolean => {
    if (kind === 'result') return isShownRounded(Number(/-?[\d.]+/.exec(text)?.[0]));
    if (kind === 'bare') return false;
    return (
      phrases.includes(JSON.stringify(text)) || (kind === 'words' && isSaidIn(line, stripSemanticTag(text)))
    );
  };
  const nameOf = (reference: JsonObject): string | undefined => {
    const target = context.resolve(reference, entry);
    const isElsewhere = target === undefined || target === context.patient;
    return isElsewhere ? undefined : textOf(resourceName(target, context));
  };
  return membersOf(stored, [], nameOf)
    .filter((leaf) => leaf.text.trim() !== '' && !isOnLine(leaf))
    .slice(0, ROWS_MAX)
    .map(({ path, text }) => ({
      label: path.join(' › ').replace(/^./, (first) => first.toUpperCase()),
      about: '',
      text: text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX)}…` : text,
    }));
}

type ReferenceNamer = (reference: JsonObject) => string | undefined;

function membersOf(element: JsonObject, path: readonly string[], nameOf: ReferenceNamer): Leaf[] {
  if (path.length > DEPTH_MAX) return [];
  return Object.entries(element).flatMap(([member, value]) => {
    if (isQuiet(member, element, path)) return [];
    const items = [value].flat().filter((item) => !STATE_MEMBER.test(member) || !isUsualState(item));
    return items.flatMap((item: unknown, i) => {
      const url = /^(modifierE|e)xtension$/.test(member) && isObject(item) ? textOf(item['url']) : undefined;
      if (url !== undefined && OWN_EXTENSION.test(url)) return [];
      const name = url === undefined ? wordsOf(member) : wordsOf(url.replace(/^.*[/#:]/, ''));
      const isNumbered = url === undefined && items.length > 1 && isObject(item) && !isValue(item);
      const leaves = leavesOf(item, [...path, isNumbered ? `${name} ${i + 1}` : name], nameOf);
      const isResult = /^value(Quantity|Integer)$/.test(member) && 'code' in element;
      return isResult ? leaves.map((leaf) => ({ ...leaf, kind: 'result' as const })) : leaves;
    });
  });
}

function isQuiet(member: string, element: JsonObject, path: readonly string[]): boolean {
  if (member === 'data') return typeof element[member] === 'string';
  // The line has our own words for a vital sign, and for the answer to a question.
  if (member === 'code')
    return vitalSignOfPart(element) !== undefined || loincCodesOf(element[member]).some(isBloodPressurePanel);
  if (member === 'valueBoolean') return 'code' in element || path.at(-1)?.startsWith('answer') === true;
  return QUIET.has(member) || member.startsWith('_');
}

const primitiveText = (value: unknown): string =>
  typeof value === 'number' ? String(value) : (textOf(value) ?? '');

const isUsualState = (state: unknown): boolean =>
  isObject(state)
    ? objectsOf(state['coding']).some(({ code }) => isUsualState(code))
    : USUAL_STATE.test(textOf(state) ?? '');

/** A member's name as words: `reasonReference` becomes "reason". */
const wordsOf = (member: string): string =>
  member
    .replace(TYPE_SUFFIX, '')
    .replaceAll(/(?<=[a-z])(?=[A-Z])|-/g, ' ')
    .toLowerCase();

const VALUE_MEMBERS = new Set(
  'text coding display code system version userSelected reference value unit comparator'.split(' '),
);

/** Whether an element is one concept, quantity or reference, which gets one row. */
const isValue = (element: JsonObject): boolean =>
  Object.entries(element).every(
    ([member, value]) => VALUE_MEMBERS.has(member) && (member === 'coding' || !isObject([value].flat()[0])),
  );

const isReference = (element: JsonObject): boolean =>
  typeof element['reference'] === 'string' ||
  ('identifier' in element &&
    Object.keys(element).every((member) => /^(?:identifier|type|display)$/.test(member)));

function leavesOf(value: unknown, path: readonly string[], nameOf: ReferenceNamer): Leaf[] {
  const leaf = (text = ''): Leaf => ({
    path,
    text,
    kind: DATE.test(text) ? 'date' : /\p{L}/u.test(text) ? 'words' : 'bare',
  });
  if (typeof value === 'boolean') return [{ path, text: value ? 'yes' : 'no', kind: 'bare' }];
  if (typeof value === 'number') return [{ path, text: String(value), kind: 'bare' }];
  if (!isObject(value)) return [leaf(textOf(value))];
  if ('div' in value)
    return ['generated', 'empty'].includes(String(value['status'])) ? [] : [leaf(narrativeText(value))];
  if (isReference(value)) return [leaf(textOf(value['display']) ?? nameOf(value))];
  if (!isValue(value)) return membersOf(value, path, nameOf);
  const { comparator, unit, code, text, coding = value } = value;
  if ('value' in value)
    return [
      leaf(
        [`${textOf(comparator) ?? ''}${primitiveText(value['value'])}`, textOf(unit ?? code)]
          .join(' ')
          .trim(),
      ),
    ];
  const codings = objectsOf(coding);
  const names = [text, ...codings.map(({ display }) => display)].flatMap((one) => textOf(one) ?? []);
  const shown = names.length > 0 ? names : codings.flatMap((one) => textOf(one['code']) ?? []);
  return [...new Set(shown)].map((name) => ({ path, text: name, kind: 'words' }));
}

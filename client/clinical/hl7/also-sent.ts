/**
 * Lists the fields of a report's messages that its entries do not hold. They are read from the originals each time and
 * never stored, so only a reader who may open an original sees them.
 */
import type { AlsoSent } from '../display/unshown-elements.ts';
import type { RecordContext } from '../meaning/record-context.ts';
import { isObject, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { isFile } from './attachments.ts';
import { conceptText } from './datatypes.ts';
import { notableValues } from './details.ts';
import { LINE_NAME } from '../codes/hl7-names.ts';
import { CODED_TYPES } from './observation-value.ts';
import { isDevicePart } from './order-category.ts';
import { testOf, type OrderGroup } from './order-groups.ts';
import { fieldsOf, wordsOfCode, type SentField } from './result-fields.ts';
import type { Field, Segment } from './segments.ts';
import { clockOf, refersTo, sentOrders } from './sent-orders.ts';
import { storedTest } from './stored-report.ts';

const LINES_MAX = 500;
const TEXT_LENGTH_MAX = 2_000;
const WORDED_MEMBERS = [
  'code',
  'specimen',
  'bodySite',
  'note',
  'conclusion',
  'valueCodeableConcept',
  'interpretation',
];

/** @param entry a report or one of its results */
export function alsoSent(entry: Resource, context: RecordContext): AlsoSent[] {
  if (entry['status'] === 'entered-in-error' || context.isSuperseded(entry)) return [];
  const report =
    entry.resourceType === 'DiagnosticReport'
      ? entry
      : context.resources.find((one) => refersTo(one['result'], entry) && !context.isSuperseded(one));
  if (report === undefined) return [];
  const results = objectsOf(report['result']).flatMap((one) => context.resolve(one, report) ?? []);
  const orders = sentOrders(report, context.resources).map((sent) => sent.map(({ group }) => group));
  const standing = results.filter(({ status }) => status !== 'entered-in-error');
  const tests = Map.groupBy(standing, storedTest);
  const ofOrder = unconverted(
    orders.map((groups) => groups.flatMap(segmentsOfOrder)),
    [report, ...standing],
  );
  const ofResults = [...tests]
    .filter(([test]) => entry === report || test === storedTest(entry))
    .flatMap(([test, stored]) =>
      unconverted(
        orders.map((groups) => segmentsOfTest(groups, test)),
        stored,
      ),
    );
  const lines = [
    ...Map.groupBy([...ofOrder, ...ofResults], ({ label, text }) => `${label} ${text}`).values(),
  ].flatMap((same) => {
    const names = new Set(same.map(({ about }) => about));
    const about = names.has('') || names.size === standing.length ? '' : [...names].join(', ');
    return same.slice(0, 1).map((line) => ({ ...line, about }));
  });
  return lines.length > LINES_MAX
    ? [...lines.slice(0, LINES_MAX), { label: '…', about: '', text: '…' }]
    : lines;
}

interface Source extends Pick<AlsoSent, 'about'> {
  readonly segment: Segment;
}

const isStanding = ({ segment }: Source): boolean =>
  segment.name !== 'OBX' || !/^[DW]$/i.test(segment.at(11));

function segmentsOfOrder({ segments, results }: OrderGroup): Source[] {
  const ofDevice = results
    .filter(({ obx }) => isDevicePart(obx))
    .flatMap((part) => [part.obx, ...part.segments]);
  return [...segments, ...ofDevice].map((segment) => ({ segment, about: '' }));
}

function segmentsOfTest(groups: readonly OrderGroup[], test: string): Source[] {
  const results = groups
    .flatMap((group) => group.results)
    .filter(({ obx }) => testOf(obx, 3).replaceAll(/\s+/g, ' ') === test);
  return results.flatMap(({ obx, segments }) => {
    const name = [...new Set([test, conceptText(obx.field(3))])].join(' ').trim();
    // The value tells apart the results of a series. The lines of a text are one result.
    const isSeries = results.length > 1 && !['TX', 'FT'].includes(obx.at(2)) && !isFile(obx);
    const about = (isSeries ? `${name} = ${textOfValue(obx.field(5))}` : name).slice(0, 80);
    return [obx, ...segments].map((segment) => ({ segment, about }));
  });
}

/**
 * A field comes from the newest message that has it. A converted one comes only from the newest message of all, because
 * a correction may have removed it from the entries.
 * @param versions the segments of each message, newest first
 */
function unconverted(versions: readonly (readonly Source[])[], entries: readonly Resource[]): AlsoSent[] {
  const texts = stringsIn(entries.map((one) => WORDED_MEMBERS.map((member) => one[member])));
  const phrases = new Set(texts.flatMap(phrasesOf));
  const hasWords = (text: string): boolean => phrasesOf(text).every((phrase) => phrases.has(phrase));
  const seen = new Set<string>();
  return versions
    .filter(({ length }) => length > 0)
    .flatMap((sources, age) => {
      const fields = sources.filter(isStanding).flatMap(({ segment, about }) =>
        fieldsOf(segment)
          .filter((one) => !seen.has(one.place) && one.use !== 'administrative')
          .filter(
            (one) => one.use === 'shown' || (age === 0 && !isConverted(one, segment, entries, hasWords)),
          )
          .map((one) => ({ ...one, about })),
      );
      for (const { place } of fields) seen.add(place);
      return fields.map(({ label, place, about, values }) => {
        const text = values.map(textOfValue).join('; ');
        return {
          label: label === '' ? place : `${label} (${place})`,
          about,
          text: text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX)}…` : text,
        };
      });
    });
}

/** Compares a field with the stored entries, which an earlier release may have converted. */
function isConverted(
  field: SentField,
  segment: Segment,
  entries: readonly JsonObject[],
  hasWords: (text: string) => boolean,
): boolean {
  const { place, words, components } = field;
  const values = notableValues(field);
  const fits = (count: number): boolean => values.every((one) => !one.components.slice(count).some(Boolean));
  const hasCode = (value: Field): boolean =>
    wordsOfCode(value).every((one) => hasWords(one) || LINE_NAME.test(one));
  if (components !== undefined && (values.length > 1 || !fits(components))) return false;
  switch (place) {
    case 'OBX-4':
      // Numbers only group the results, but a word may name a side or a bottle.
      return !/\p{L}/u.test(segment.text(4));
    case 'OBX-5':
      if (CODED_TYPES.includes(segment.at(2))) return values.every(hasCode);
      return segment.at(2) !== 'SN' || fits(4);
    case 'OBX-6':
      return entries.some(
        (one) => one['valueQuantity'] ?? textOf(one['valueString'])?.includes(` ${segment.at(6)}`),
      );
    case 'OBX-14':
    case 'SPM-17':
      return entries.some((one) => clockOf(one['effectiveDateTime']) === clockOf(values[0]?.at(1)));
    default:
      return (
        words === undefined || values.every((one) => (words === 'text' ? hasWords(one.text) : hasCode(one)))
      );
  }
}

const phrasesOf = (text: string): string[] =>
  text
    .toLowerCase()
    .split(/[\n,;:]/)
    .flatMap((phrase) => phrase.trim() || []);

function stringsIn(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(stringsIn);
  if (isObject(value)) return stringsIn([value['text'], value['display'], value['code'], value['coding']]);
  return typeof value === 'string' ? [value] : [];
}

const textOfValue = ({ components }: Field): string => components.filter(Boolean).join(' · ');

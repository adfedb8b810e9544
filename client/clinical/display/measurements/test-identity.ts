/**
 * Decides whether two results are of the same test. A name or a code is not enough: the specimen, the timing and, for a
 * susceptibility, the organism belong to the test too. Words may keep two results apart, but only a code or a whole name joins them.
 */
import { categoryOf } from '../../category.ts';
import type { Analyte } from '../../laboratory/analyte-table.ts';
import { analyteByName, analyteIn } from '../../laboratory/analytes.ts';
import { codingsOf, objectsOf, type JsonObject } from '../../resource.ts';
import { LOINC } from '../../vitals/vital-sign-codes.ts';
import { bodySitePhrase, conceptName } from '../datatypes/codeable-concept.ts';
import { referenceText } from '../datatypes/element.ts';
import { isEmptyPhrase, type Phrase } from '../phrase.ts';
import type { RecordContext } from '../record-context.ts';

export interface TestIdentity {
  /** The same for results of the same test, in whatever unit. */
  readonly key: string;
  /** Set if it is one of the common tests on blood. */
  readonly analyte: Analyte | undefined;
  /** What tells it from other tests of the same name: organism, specimen, site, timing. */
  readonly qualifiers: readonly Phrase[];
}

const BLOOD =
  /^(?:(?:whole|venous|peripheral|blood|serum|plasma|specimen|sample|or|edta|blut|vollblut)\b\W*)+$/i;
const OTHER_SPECIMEN =
  /\b(urin\w*|csf|cerebrospinal|liquor|pleura\w*|ascit\w*|peritone\w*|synovial|dialysate|drain|fluid|stool|sweat|saliva|arterial|cord)\b/gi;
const TIMING =
  /\b((?:non[- ]?)?fasting|nüchtern|(?:pre|post|before|after)[- ]?\p{L}+|trough|peak|baseline|\d+(?:\.\d)? ?(?:h|hrs?|hours?|min)|corrected|adjusted|ioni[sz]ed)\b/giu;

const wordsIn = (name: Phrase, pattern: RegExp): string[] =>
  typeof name === 'string' ? (name.toLowerCase().match(pattern) ?? []) : [];

/** @param part the Observation or report itself, or one of its components */
export function testIdentity(part: JsonObject, resource: JsonObject, context: RecordContext): TestIdentity {
  const name = conceptName(part['code'], 'en');
  const loinc = loincOf(part);
  const specimen = specimenOf(resource, context);
  // LOINC names the specimen. A name such as "Glucose" does not, but the panel or report around it may.
  const around =
    loinc === undefined ? [resource, ...parentsOf(resource, context)].filter((one) => one !== part) : [];
  const inherited = isEmptyPhrase(specimen)
    ? [...new Set(around.flatMap((one) => wordsIn(conceptName(one['code'], 'en'), OTHER_SPECIMEN)))]
    : [];
  const isBlood = isEmptyPhrase(specimen) && inherited.length === 0;
  const named = loinc === undefined && isBlood && typeof name === 'string' ? analyteByName(name) : undefined;
  const analyte = analyteIn(part['code']) ?? named;
  // A laboratory may send one code for several tests, and tell them apart in its own words.
  const own =
    loinc === undefined || /\[.+\]/.test(JSON.stringify(name))
      ? []
      : [OTHER_SPECIMEN, TIMING].flatMap((pattern) => wordsIn(name, pattern));
  const qualifiers = [
    organismOf(resource, context),
    specimen,
    ...inherited,
    analyte === undefined ? bodySitePhrase(resource['bodySite'], context.language) : '',
    ...(analyte === undefined ? [] : own.filter((word) => !analyte.name.toLowerCase().includes(word))),
  ].filter((one) => !isEmptyPhrase(one));
  const test =
    analyte?.name ??
    (loinc === undefined
      ? [part === resource ? '' : conceptName(resource['code'], 'en'), name]
      : [loinc, own]);
  return { key: JSON.stringify([test, qualifiers]).toLowerCase(), analyte, qualifiers };
}

export const loincOf = (part: JsonObject): string | undefined =>
  codingsOf(part['code']).find(({ system }) => system === LOINC)?.code;

/** The specimen of a result or of its report, unless it is blood or the test's name says it already. */
export function specimenOf(resource: JsonObject, context: RecordContext): Phrase {
  const holder = [resource, ...parentsOf(resource, context)].find((one) => one['specimen'] !== undefined);
  const [reference, ...others] = objectsOf(holder?.['specimen']);
  if (holder === undefined || reference === undefined || others.length > 0) return '';
  const type = conceptName(context.resolve(reference, holder)?.['type'], context.language);
  const name = isEmptyPhrase(type) ? referenceText(reference, holder, context) : type;
  if (typeof name !== 'string') return name;
  // An analyte's code means blood, and a specimen's label is often only a number or a kind of tube.
  if (analyteIn(resource['code']) !== undefined) return wordsIn(name, OTHER_SPECIMEN).join(' ');
  const isSaid = JSON.stringify(conceptName(resource['code'], context.language))
    .toLowerCase()
    .includes(name.toLowerCase());
  return BLOOD.test(name) || isSaid ? '' : name;
}

/** The organism that a susceptibility was tested on: the finding in words of the nearest result above it. */
export function organismOf(resource: JsonObject, context: RecordContext): Phrase {
  if (resource['resourceType'] !== 'Observation' || analyteIn(resource['code']) !== undefined) return '';
  const category = categoryOf(resource);
  if (category !== 'laboratory' && category !== 'other') return '';
  const parents = parentsOf(resource, context);
  const sources = [resource, ...parents].flatMap((one) =>
    [...objectsOf(one['derivedFrom']), ...objectsOf(one['focus'])].flatMap(
      (reference) => context.resolve(reference, one) ?? [],
    ),
  );
  return (
    [...parents, ...sources]
      .filter((one) => one['resourceType'] === 'Observation')
      .map((one) => conceptName(one['valueCodeableConcept'] ?? one['valueString'], context.language))
      .find((finding) => !isEmptyPhrase(finding)) ?? ''
  );
}

/** Report, organism and susceptibility panel, and one to spare. */
const PARENTS_MAX = 4;
const parentsByContext = new WeakMap<RecordContext, Map<unknown, JsonObject>>();

/** The panels and the report that contain a result, nearest first. */
export function parentsOf(resource: JsonObject, context: RecordContext): JsonObject[] {
  const index = parentsByContext.get(context) ?? indexParents(context);
  parentsByContext.set(context, index);
  const parents: JsonObject[] = [];
  for (let next = index.get(resource); next !== undefined; next = index.get(next)) {
    if (next === resource || parents.length === PARENTS_MAX) break;
    parents.push(next);
  }
  return parents;
}

function indexParents(context: RecordContext): Map<unknown, JsonObject> {
  const index = new Map<unknown, JsonObject>();
  // A report may list the members of its panels too. The panel is nearer, so it is entered last.
  for (const member of ['result', 'hasMember'])
    for (const parent of context.resources)
      for (const reference of objectsOf(parent[member]))
        index.set(context.resolve(reference, parent), parent);
  return index;
}

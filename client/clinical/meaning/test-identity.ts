/**
 * Decides whether two results are of the same test. A name or a code is not enough: the specimen, the timing
 * and, for a susceptibility, the organism are part of the test's identity too. Free text can separate two
 * results, but only a code or an exact name can group them.
 */
import { categoryOf } from '../category.ts';
import { isFromMessage } from '../hl7/names.ts';
import { originOf } from '../identity/origin.ts';
import { isEnteredInError } from '../identity/versions.ts';
import type { Analyte } from '../laboratory/analyte-table.ts';
import { analyteByCode, analyteByName, namesBlood } from '../laboratory/analytes.ts';
import { isBloodPressurePanel, signCodeByName, testOfCode, type Test } from '../measurement/known-tests.ts';
import { labelsOf, type LocalMeaning } from '../measurement/local-meaning.ts';
import { loincCodesOf } from '../measurement/standard-codes.ts';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { bodySitePhrase, conceptName } from '../datatypes/codeable-concept.ts';
import { referenceText } from '../datatypes/element.ts';
import { isEmptyPhrase, type Phrase } from '../wording/phrase.ts';
import type { RecordContext } from './record-context.ts';

export interface TestIdentity {
  /** Equal for all results of the same test, regardless of unit. */
  readonly key: string;
  /** Set for common blood tests. */
  readonly analyte: Analyte | undefined;
  /** Details that distinguish the test from others of the same name: organism, specimen, site, timing. */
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

/**
 * Whether a label such as "Urine electrolytes" names a specimen other than blood and does not also name
 * blood.
 */
export const namesOtherSpecimen = (label: string): boolean =>
  wordsIn(label, OTHER_SPECIMEN).length > 0 && !namesBlood(label);

/** The test that a value belongs to. */
export interface IdentifiedTest {
  /** Undefined if neither a code nor an exact name identifies the test. */
  readonly test: Test | undefined;
  /** The value's LOINC code, direct or mapped; undefined if it has only a name. */
  readonly loinc: string | undefined;
  readonly isCoded: boolean;
  readonly specimen: 'blood' | 'other';
  /** The test that this would be if the specimen is in fact blood. */
  readonly testIfBlood?: Test | undefined;
  /** The specimen that the result, its panel or its report names, unless it is plain blood. */
  readonly specimenNames: readonly Phrase[];
  /** The unit that the writer's institution assumes for a value without one. */
  readonly assumedUnit: string | undefined;
}

/** Identifies a test by the institution's local codes, then by standard codes, then by exact name. */
export function identifyTest(part: JsonObject, resource: JsonObject, context: RecordContext): IdentifiedTest {
  const local = localMeaningOf(resource, context);
  const mapped = local?.codes.find(({ code }) => labelsOf(part['code']).includes(code));
  const codes = mapped ? [mapped.loinc] : loincCodesOf(part['code']);
  const loinc = codes.find((code) => testOfCode(code).unit !== undefined) ?? codes[0];
  const found = { loinc, isCoded: loinc !== undefined, assumedUnit: mapped?.unit };
  const coded = loinc === undefined ? undefined : testOfCode(loinc);
  if (coded?.sign !== undefined && coded.analyte === undefined)
    return { ...found, test: coded, specimen: 'blood', specimenNames: [] };

  const name = conceptName(part['code'], 'en');
  const specimen = specimenName(resource, context);
  // A LOINC code implies the specimen. A name such as "Glucose" does not, but the enclosing panel or report
  // may name it.
  const around =
    loinc === undefined && isEmptyPhrase(specimen)
      ? [resource, ...parentsOf(resource, context)].filter((one) => one !== part)
      : [];
  const labels = [specimen, ...around.map((one) => conceptName(one['code'], 'en'))];
  const words = labels.flatMap((text) => wordsIn(text, OTHER_SPECIMEN));
  const isOther = [...words, ...wordsIn(name, OTHER_SPECIMEN)].some((word) => word !== 'arterial');
  const label = typeof specimen === 'string' ? specimen : '?';
  const mayBeNamed = coded === undefined && !isOther && (label === '' || namesBlood(label));
  const named = mayBeNamed && typeof name === 'string' ? codeByName(name, label, part, resource) : undefined;
  const test = coded ?? (named === undefined ? undefined : testOfCode(named));
  const shown =
    isEmptyPhrase(specimen) || test?.analyte ? [...new Set(words)] : [unsaid(specimen, resource, context)];
  const limited = local?.limits.find((limit) => limit.test === test?.code);
  return {
    ...found,
    test: test && { ...test, unit: test.unit ?? limited?.unit },
    // An unknown code may itself be a urine test, so the institution's limits for that code still apply.
    specimen: isOther && (test === undefined || test.unit !== undefined) ? 'other' : 'blood',
    testIfBlood: isOther && coded === undefined ? testDespiteLabels(name, labels) : undefined,
    specimenNames: shown.filter((one) => !isEmptyPhrase(one)),
  };
}

/**
 * "Pleural fluid" is a specimen, but a label such as "fluid overload" only contains a specimen word and may
 * mean something else.
 */
function testDespiteLabels(name: Phrase, labels: readonly Phrase[]): Test | undefined {
  if (typeof name !== 'string') return undefined;
  const [, bare = name, aside = ''] = /^([^()]+)\((.+)\)$/.exec(name) ?? [];
  const isSpecimen = (label: Phrase): boolean =>
    namesOtherSpecimen(wordsIn(label, /\p{L}+/gu).findLast((word) => !BLOOD.test(word)) ?? '');
  const code = [aside, ...labels].some(isSpecimen) ? undefined : analyteByName(bare)?.codes[0];
  return code === undefined ? undefined : testOfCode(code);
}

function codeByName(
  name: string,
  specimen: string,
  part: JsonObject,
  resource: JsonObject,
): string | undefined {
  const analyte = analyteByName(name, specimen);
  if (analyte !== undefined) return analyte.codes[0];
  // A component called "Systolic" may be a pulmonary artery pressure, and one called "Heart rate" may be from
  // an exercise test.
  const panel = conceptName(resource['code'], 'en');
  const panels = [
    ...loincCodesOf(resource['code']),
    signCodeByName(typeof panel === 'string' ? panel : '') ?? '',
  ];
  return part === resource || panels.some(isBloodPressurePanel) ? signCodeByName(name) : undefined;
}

/** The meaning that the writer's institution gave the codes of a result, or of the report that contains it. */
export function localMeaningOf(resource: JsonObject, context: RecordContext): LocalMeaning | undefined {
  const isInside = ({ contained }: JsonObject): boolean => contained !== undefined;
  return originOf(resource).local ?? originOf(parentsOf(resource, context).find(isInside)).local;
}

/** @param part the Observation or report itself, or one of its components */
export function testIdentity(part: JsonObject, resource: JsonObject, context: RecordContext): TestIdentity {
  const name = conceptName(part['code'], 'en');
  const { test, loinc, specimenNames } = identifyTest(part, resource, context);
  const analyte = loinc === undefined ? test?.analyte : analyteByCode(loinc);
  // A laboratory may send one code for several tests and distinguish them only by their text.
  const own =
    (loinc ?? analyte) === undefined || /\[.+\]/.test(JSON.stringify(name))
      ? []
      : [OTHER_SPECIMEN, TIMING].flatMap((pattern) => wordsIn(name, pattern));
  const names = [analyte?.name, ...(analyte?.aliases ?? [])].join().toLowerCase();
  const qualifiers = [
    analyte === undefined ? organismOf(resource, context) : '',
    ...specimenNames,
    analyte === undefined ? bodySitePhrase(resource['bodySite'], context.language) : '',
    ...(analyte === undefined
      ? []
      : own.filter((word) => !names.includes(word) && !specimenNames.includes(word))),
  ].filter((one) => !isEmptyPhrase(one));
  const key =
    analyte?.name ??
    (loinc === undefined
      ? [part === resource ? '' : conceptName(resource['code'], 'en'), name]
      : [loinc, own]);
  return { key: JSON.stringify([key, qualifiers]).toLowerCase(), analyte, qualifiers };
}

export const loincOf = (part: JsonObject): string | undefined => loincCodesOf(part['code'])[0];

const hasAnalyteCode = ({ code }: JsonObject): boolean => loincCodesOf(code).some(analyteByCode);

/** The specimen of a result or of its report, unless it is blood or is already part of the test's name. */
export function specimenOf(resource: JsonObject, context: RecordContext): Phrase {
  const name = specimenName(resource, context);
  // An analyte code implies blood, and a specimen's label is often only a number or a tube type.
  return typeof name === 'string' && hasAnalyteCode(resource)
    ? wordsIn(name, OTHER_SPECIMEN).join(' ')
    : unsaid(name, resource, context);
}

function specimenName(resource: JsonObject, context: RecordContext): Phrase {
  const holder = [resource, ...parentsOf(resource, context)].find((one) => one['specimen'] !== undefined);
  const [reference, ...others] = objectsOf(holder?.['specimen']);
  if (holder === undefined || reference === undefined || others.length > 0) return '';
  const type = conceptName(context.resolve(reference, holder)?.['type'], context.language);
  return isEmptyPhrase(type) ? referenceText(reference, holder, context) : type;
}

function unsaid(specimen: Phrase, resource: JsonObject, context: RecordContext): Phrase {
  if (typeof specimen !== 'string') return specimen;
  const isSaid = JSON.stringify(conceptName(resource['code'], context.language))
    .toLowerCase()
    .includes(specimen.toLowerCase());
  return BLOOD.test(specimen) || isSaid ? '' : specimen;
}

const findingIn = (result: JsonObject, { language }: RecordContext): Phrase =>
  conceptName(result['valueCodeableConcept'] ?? result['valueString'], language);

function mayHaveOrganism(resource: JsonObject): boolean {
  if (resource['resourceType'] !== 'Observation' || hasAnalyteCode(resource)) return false;
  return ['laboratory', 'other'].includes(categoryOf(resource));
}

/** The isolate that a susceptibility was tested on: the nearest parent result with a text finding. */
export function isolateOf(resource: JsonObject, context: RecordContext): JsonObject | undefined {
  if (!mayHaveOrganism(resource)) return undefined;
  const parents = parentsOf(resource, context);
  const sources = [resource, ...parents].flatMap((one) =>
    [...objectsOf(one['derivedFrom']), ...objectsOf(one['focus'])].flatMap(
      (reference) => context.resolve(reference, one) ?? [],
    ),
  );
  const results = [...parents, ...sources].filter((one) => one['resourceType'] === 'Observation');
  return results.find((one) => !isEmptyPhrase(findingIn(one, context))) ?? results.find(isEnteredInError);
}

/**
 * The name of a susceptibility's isolate. HL7 results carry a copy of the name, so that it can be shown
 * without loading the culture.
 */
export function organismOf(resource: JsonObject, context: RecordContext): Phrase {
  const isolate = isolateOf(resource, context);
  const found = isolate === undefined ? '' : findingIn(isolate, context);
  const carried = (isFromMessage(resource) && textOf(at(resource, 'derivedFrom', 'display'))) || '';
  // The copied name may end in a number that distinguishes two isolates of one species.
  return isEmptyPhrase(found) || (typeof found === 'string' && carried.startsWith(`${found} #`))
    ? carried
    : found;
}

const derivedByContext = new WeakMap<RecordContext['resources'], Map<unknown, Resource[]>>();

/** The current results that name an isolate as their source. */
export function derivedResults(isolate: JsonObject, context: RecordContext): Resource[] {
  const index =
    derivedByContext.get(context.resources) ??
    Map.groupBy(
      context.resources.filter((one) => one['derivedFrom'] !== undefined && !context.isSuperseded(one)),
      (one): unknown => isolateOf(one, context),
    );
  derivedByContext.set(context.resources, index);
  return index.get(isolate) ?? [];
}

/** Maximum nesting depth: report, organism and susceptibility panel, plus one spare level. */
const PARENTS_MAX = 4;
const parentsByContext = new WeakMap<RecordContext['resources'], Map<unknown, JsonObject>>();

/** The panels and the report that contain a result, nearest first. */
export function parentsOf(resource: JsonObject, context: RecordContext): JsonObject[] {
  const index = parentsByContext.get(context.resources) ?? indexParents(context);
  parentsByContext.set(context.resources, index);
  const parents: JsonObject[] = [];
  for (let next = index.get(resource); next !== undefined; next = index.get(next)) {
    if (next === resource || parents.length === PARENTS_MAX) break;
    parents.push(next);
  }
  return parents;
}

function indexParents(context: RecordContext): Map<unknown, JsonObject> {
  const index = new Map<unknown, JsonObject>();
  for (const parent of context.resources)
    for (const contained of objectsOf(parent['contained'])) index.set(contained, parent);
  const olderFirst = context.resources
    .filter((one) => (one['result'] ?? one['hasMember']) !== undefined)
    .toSorted((a, b) => Number(context.isSuperseded(b)) - Number(context.isSuperseded(a)));
  // A report may also list the members of its panels. Panels are indexed last, so that the panel wins as the
  // nearest parent.
  for (const member of ['result', 'hasMember'])
    for (const parent of olderFirst)
      for (const reference of objectsOf(parent[member]))
        index.set(context.resolve(reference, parent), parent);
  return index;
}

/**
 * Decides whether two results are of the same test. A name or a code is not enough: the specimen, the timing
 * and, for a susceptibility, the organism are part of the test's identity too. Free text can separate two
 * results, but only a code or an exact name can group them, and in a feed only a code.
 */
import { categoryOf } from '../category.ts';
import { isFromMessage } from '../codes/hl7-names.ts';
import { originOf } from '../identity/origin.ts';
import { isEnteredInError } from '../identity/versions.ts';
import type { Analyte } from '../laboratory/analyte-table.ts';
import { analyteByCode, analyteByPrintedName, namesBlood } from '../laboratory/analytes.ts';
import { isBloodPressurePanel, signCodeByName, testOfCode, type Test } from '../laboratory/known-tests.ts';
import { mappingOf, type LocalMeaning } from '../laboratory/local-meaning.ts';
import {
  bloodTestIn,
  FLUID_IN_CARE,
  isNamedAsBloodTest,
  OTHER_SPECIMEN,
  OTHER_SPECIMEN_CODE,
  OTHER_SPECIMEN_NAME,
  titlesOtherSpecimen,
} from '../laboratory/specimen-names.ts';
import { isRowId } from '../identity/reference.ts';
import { loincCodesOf, testCodesOf } from '../codes/standard-codes.ts';
import { PULSE_OXIMETRY } from '../codes/vital-sign-codes.ts';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { conceptCodes, conceptName } from '../datatypes/codeable-concept.ts';
import { notSaidIn } from '../datatypes/repetition.ts';
import { isEmptyPhrase, joinPhrases, uniquePhrases, type Phrase } from '../wording/phrase.ts';
import type { RecordContext } from './record-context.ts';
import { confirmedElsewhere, isFromFeed, localCodesOf, senderKey } from './feed-result.ts';
import { parentsOf } from './result-parents.ts';
import {
  isUnknownSpecimen,
  resultsOf,
  siteOf,
  specimenName,
  unsaidSpecimen,
  VENOUS,
  wordsIn,
} from './specimen.ts';

export interface TestIdentity {
  /** Equal for all results of the same test, regardless of unit. */
  readonly key: string;
  /** Set for common blood tests. */
  readonly analyte: Analyte | undefined;
  readonly loinc: string | undefined;
  /** Whether the name suggests a known test, from which this one is kept apart. */
  readonly isGuessed: boolean;
  /** Details that distinguish the test from others of the same name: organism, report, specimen, site, timing. */
  readonly qualifiers: readonly Phrase[];
}

const TIMING =
  /\b((?:non[- ]?)?fasting|nüchtern|(?:pre(?!ssure|dicted)|post|before|after)[- ]?\p{L}+|trough|peak|baseline|\d+(?:\.\d)? ?(?:h|hrs?|hours?|min)|corrected|adjusted|ioni[sz]ed)\b/giu;

/** A glucose sensor's codes. Their official names end in "Interstitial fluid", which is no other specimen. */
const SENSOR_CODES = new Set(['99504-3', '105272-9', '160212']);
export const hasSensorCode = ({ code }: JsonObject): boolean =>
  conceptCodes(code).some((one) => SENSOR_CODES.has(one));
/** The tests whose values depend on the kind of blood: saturation, pO2, pCO2 and pH. */
const BLOOD_GASES = ['2708-6', '2703-7', '2019-8', '11558-4'];
/** The two of them whose limits would make normal venous blood urgent. */
const OXYGEN_TESTS = new Set(BLOOD_GASES.slice(0, 2));
const SATURATION_OF_ANY_BLOOD = '20564-1';

/** The test that a value belongs to. */
export interface IdentifiedTest {
  /** Undefined if neither a code nor an exact name identifies the test. */
  readonly test: Test | undefined;
  /** The value's LOINC code, direct or mapped; undefined if it has only a name. */
  readonly loinc: string | undefined;
  readonly isCoded: boolean;
  /** Whether a feed sent it without a standard or confirmed code. `test` is then a guess, which may only add a warning. */
  readonly isUnmapped: boolean;
  /** `unknown`: a stated specimen that we do not recognise. It has its own trend, but the limits for blood apply. */
  readonly specimen: 'blood' | 'unknown' | 'other';
  /** The specimen that the result, its panel or its report names, unless it is plain blood. */
  readonly specimenNames: readonly Phrase[];
  /** The unit that the writer's institution assumes for a value without one. */
  readonly assumedUnit: string | undefined;
}

/**
 * Identifies a test by the institution's local codes, then by standard codes, then by exact name.
 * @param confirmed a LOINC code for a value that has none of its own
 */
// oxlint-disable-next-line complexity -- split `identifyTest` before adding a branch
export function identifyTest(
  part: JsonObject,
  resource: JsonObject,
  context: RecordContext,
  confirmed?: string,
): IdentifiedTest {
  const local = localMeaningOf(resource, context);
  const standard = testCodesOf(part['code']);
  // The results of one record share its mappings, and a name does not overrule a standard code.
  const mapped = mappingOf(
    standard.length > 0 ? { coding: at(part, 'code', 'coding') } : part['code'],
    local,
  );
  const codes = mapped ? [mapped.loinc] : standard;
  const loinc = codes.find((code) => testOfCode(code).unit !== undefined) ?? codes[0] ?? confirmed;
  const inRow = isRowId(part['id']) ? bloodTestIn(textOf(at(part, 'code', 'text')) ?? '') : undefined;
  const isUnmapped =
    loinc === undefined && (inRow?.isGuess === true || needsMapping(part, resource, context));
  const found = { loinc, isCoded: loinc !== undefined, isUnmapped, assumedUnit: mapped?.unit };
  const coded = loinc === undefined ? undefined : testOfCode(loinc);
  if (coded?.sign !== undefined && coded.analyte === undefined && !OXYGEN_TESTS.has(coded.code))
    return { ...found, test: coded, specimen: 'blood', specimenNames: [] };

  const name = inRow?.name ?? conceptName(part['code'], 'en');
  const specimen = codes.includes(PULSE_OXIMETRY.code) ? '' : specimenName(resource, context);
  // A LOINC code implies the specimen. A name such as "Glucose" does not, but the enclosing panel or report
  // may name it.
  const around =
    (loinc === undefined || loinc === SATURATION_OF_ANY_BLOOD) && isEmptyPhrase(specimen)
      ? [resource, ...parentsOf(resource, context)].filter((one) => one !== part)
      : [];
  const titles = around.map((one) => textOf(conceptName(one['code'], 'en')) ?? '');
  const isSensor = [...codes, ...conceptCodes(part['code'])].some((code) => SENSOR_CODES.has(code));
  const specimenWords = (text: Phrase): string[] => [
    ...wordsIn(
      coded && typeof text === 'string' ? text.replaceAll(FLUID_IN_CARE, '') : text,
      OTHER_SPECIMEN,
    ).filter((word) => !isSensor || word !== 'fluid'),
    ...(BLOOD_GASES.includes(coded?.code ?? '') && wordsIn(text, VENOUS).length > 0 ? ['venous'] : []),
  ];
  const [words, inName] = [[specimen, ...titles].flatMap(specimenWords), specimenWords(name)];
  // A title such as "Fluid balance" keeps a result apart, but does not lift its limits.
  const isBinding = (title: string): boolean =>
    specimenWords(title).includes('venous') ||
    (titlesOtherSpecimen(title) && !isNamedAsBloodTest(textOf(name) ?? ''));
  const label = typeof specimen === 'string' ? specimen : '?';
  const isOther =
    (!isSensor && OTHER_SPECIMEN_CODE.test(label)) ||
    (coded === undefined && OTHER_SPECIMEN_NAME.test(label) && !namesBlood(label)) ||
    [specimen, name, ...titles.filter(isBinding)]
      .flatMap(specimenWords)
      .some((word) => (word === 'venous' ? OXYGEN_TESTS.has(coded?.code ?? '') : word !== 'arterial'));
  const isBlood = label === '' || namesBlood(label);
  // An analyser may name the test in its code and put something else in the text, as in `K+^M`.
  const names =
    coded === undefined && !isOther && (isBlood || isUnmapped)
      ? [name, ...(isUnmapped ? localCodesOf(part) : [])]
      : [];
  const [named] = names.flatMap(
    (one) => (typeof one === 'string' && codeByName(one, label, part, resource)) || [],
  );
  const test = coded ?? (named === undefined ? undefined : testOfCode(named));
  const isKnown = test?.unit !== undefined;
  const isUnknown =
    isKnown && !isSensor && words.length === 0 && (isUnmapped ? !isBlood : isUnknownSpecimen(label));
  const shown =
    isEmptyPhrase(specimen) || (isKnown && !isUnknown)
      ? [...new Set([...words, ...(isKnown && isOther ? inName : [])])]
      : [unsaidSpecimen(specimen, resource, context)];
  const limited = local?.limits.find((limit) => limit.test === test?.code);
  return {
    ...found,
    test: test && { ...test, unit: test.unit ?? limited?.unit },
    // An unknown code may itself be a urine test, so the institution's limits for that code still apply.
    specimen: isOther && (test === undefined || isKnown) ? 'other' : isUnknown ? 'unknown' : 'blood',
    specimenNames: isUnknown ? [specimen] : shown.filter((one) => !isEmptyPhrase(one)),
  };
}

/** The code of a blood pressure also vouches for its components. */
const needsMapping = (part: JsonObject, resource: JsonObject, context: RecordContext): boolean =>
  isFromFeed(containerOf(resource, context) ?? resource, part) &&
  !loincCodesOf(resource['code']).some(isBloodPressurePanel);

export const containerOf = (resource: JsonObject, context: RecordContext): JsonObject | undefined =>
  parentsOf(resource, context).find(({ contained }) => objectsOf(contained).includes(resource));

function codeByName(
  name: string,
  specimen: string,
  part: JsonObject,
  resource: JsonObject,
): string | undefined {
  // The slash of "Serum/Plasma" makes no ratio.
  const analyte = analyteByPrintedName(
    name.replaceAll(/(?<=\b(?:ser|serum|plas|plasma|blood)) ?\/ ?(?=ser|plas|bl)/gi, ' '),
    specimen,
    textOf(at(part, 'valueQuantity', 'unit') ?? at(part, 'valueQuantity', 'code')) ??
      // A text such as "40 mmHg" or "60%" includes its unit.
      /\d ?([a-z%]\S*)/i.exec(textOf(part['valueString']) ?? '')?.[1],
  );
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

/**
 * The words with which a laboratory tells apart several tests that it sends under one code. A LOINC name only
 * repeats its code, up to the timing after `--`.
 */
export function statedWords(name: Phrase): string[] {
  const own =
    typeof name === 'string' ? name.replace(/^[^[]*\[[A-Z#][^\]]*\] .*?(?=--|\((?![A-Z]+\))|$)/, '') : '';
  return [OTHER_SPECIMEN, TIMING].flatMap((pattern) => wordsIn(own, pattern));
}

const OTHER_MEASURES = new Map([
  ['55283-6', 'Fetal heart rate'],
  ['11727-5', 'Estimated fetal weight'],
  ['56077-1', 'Weight before pregnancy'],
]);
const OTHER_MEASURE_NAME = /^(?:estimated )?fo?etal |\bpre[- ]?(?:current )?pregnancy/i;

/** The name of a value that may have a vital sign's general code, but does not describe the patient at that time. */
export const otherMeasureOf = ({ code }: JsonObject): string | undefined =>
  [at(code, 'text'), ...objectsOf(at(code, 'coding')).map(({ display }) => display)]
    .map(textOf)
    .find((name) => OTHER_MEASURE_NAME.test(name ?? '')) ??
  loincCodesOf(code).flatMap((one) => OTHER_MEASURES.get(one) ?? [])[0];

/** @param part the Observation or report itself, or one of its components */
export function testIdentity(part: JsonObject, resource: JsonObject, context: RecordContext): TestIdentity {
  const name = conceptName(part['code'], 'en');
  const stored = identifyTest(part, resource, context);
  const confirmed = stored.isUnmapped ? confirmedElsewhere(part, resource, context) : undefined;
  const { test, loinc, specimenNames, isUnmapped } =
    confirmed === undefined ? stored : identifyTest(part, resource, context, confirmed);
  const analyte = loinc === undefined ? (isUnmapped ? undefined : test?.analyte) : analyteByCode(loinc);
  const names = [analyte?.name, test?.sign?.display, ...(analyte?.aliases ?? [])].join().toLowerCase();
  const own = ((loinc ?? analyte) === undefined ? [] : statedWords(name)).filter(
    (word) => !names.includes(word) && !specimenNames.includes(word),
  );
  const sites = [resource, ...resultsOf(resource, context)].map((one) => siteOf(one, context));
  const qualifiers = (
    analyte === undefined
      ? [organismOf(resource, context), ...specimenNames, ...uniquePhrases(sites)]
      : [...specimenNames, ...own]
  ).filter((one) => !isEmptyPhrase(one));
  const key =
    analyte?.name ??
    (test?.sign && otherMeasureOf(part)) ??
    (loinc === undefined
      ? [part === resource ? '' : conceptName(resource['code'], 'en'), name]
      : [loinc, own]);
  const report = reportOf(part, resource, context);
  const place = isEmptyPhrase(report) ? qualifiers : [report, ...qualifiers];
  return {
    key: JSON.stringify([key, place]).toLowerCase() + (isUnmapped ? senderKey(part) : ''),
    analyte,
    loinc,
    isGuessed: isUnmapped && test !== undefined,
    qualifiers: [
      ...notSaidIn(joinPhrases(qualifiers), [reportNameOf(part, resource, context)]),
      ...qualifiers,
    ],
  };
}

/** Names that do not say what was tested. */
const GENERIC_NAME =
  /^(?:(?:test |final |overall )?(?:results?|interpretation)|value|level|tit(?:re|er)|ergebnis|befund|wert|résultat|resultado)$/i;

/**
 * The name of an unmapped text's report. It belongs to the test, because a laboratory sends the answers of many tests
 * under one code, such as "Result".
 */
function reportOf(part: JsonObject, resource: JsonObject, context: RecordContext): Phrase {
  if (loincOf(part) !== undefined || !mayHaveOrganism(resource)) return '';
  const report = parentsOf(resource, context).at(-1);
  const isText = (part['valueString'] ?? part['valueCodeableConcept']) !== undefined;
  if (report === undefined || !(isText || hasGenericName(part))) return '';
  const { test, isUnmapped } = identifyTest(part, resource, context);
  const isKnown = !isUnmapped || (test ?? confirmedElsewhere(part, resource, context)) !== undefined;
  const title = conceptName(report['code'], 'en');
  return isKnown || title === 'Results' || !isEmptyPhrase(organismOf(resource, context)) ? '' : title;
}

const hasGenericName = ({ code }: JsonObject): boolean =>
  GENERIC_NAME.test(textOf(conceptName(code, 'en')) ?? '');

const reportsByContext = new WeakMap<RecordContext['resources'], Map<string, Set<string>>>();

/** The report's name, if a result's own is generic or also occurs in other reports of the record. */
export function reportNameOf(part: JsonObject, resource: JsonObject, context: RecordContext): Phrase {
  const title = reportOf(part, resource, context);
  if (isEmptyPhrase(title)) return '';
  const reports = reportsByContext.get(context.resources) ?? indexReports(context);
  reportsByContext.set(context.resources, reports);
  const isNeeded = hasGenericName(part) || (reports.get(senderKey(part))?.size ?? 0) > 1;
  return (isNeeded && notSaidIn(conceptName(part['code'], 'en'), [title])[0]) || '';
}

function indexReports(context: RecordContext): Map<string, Set<string>> {
  const reports = new Map<string, Set<string>>();
  for (const resource of context.resources)
    for (const part of [resource, ...objectsOf(resource['component'])]) {
      const title = reportOf(part, resource, context);
      if (isEmptyPhrase(title)) continue;
      const key = senderKey(part);
      reports.set(key, (reports.get(key) ?? new Set<string>()).add(JSON.stringify(title).toLowerCase()));
    }
  return reports;
}

export const loincOf = (part: JsonObject): string | undefined => testCodesOf(part['code'])[0];

const hasAnalyteCode = ({ code }: JsonObject): boolean => loincCodesOf(code).some(analyteByCode);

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

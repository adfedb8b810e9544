/** Reads what a result was measured in: the specimen, its site and its condition. */
import {
  bodySitePhrase,
  conceptName,
  conceptNames,
  firstConceptCode,
} from '../datatypes/codeable-concept.ts';
import { referenceText } from './element.ts';
import { notSaidIn } from '../datatypes/repetition.ts';
import { notesPhrase, quantityText } from '../datatypes/value.ts';
import { isFromMessage } from '../codes/hl7-names.ts';
import { analyteIn, namesBlood } from '../laboratory/analytes.ts';
import { OTHER_SPECIMEN } from '../laboratory/specimen-names.ts';
import { at, lookupOwn, objectsOf, type JsonObject } from '../resource.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../wording/phrase.ts';
import type { RecordContext } from './record-context.ts';
import { parentsOf } from './result-parents.ts';

const BLOOD =
  /^(?:(?:whole|venous|peripheral|blood|serum|plasma|specimen|sample|or|edta|blut|vollblut)\b\W*)+$/i;
/** With the code of HL7 table 0487. */
export const VENOUS = /\b(venous|venös\w*|bldv)\b/gi;

const FASTING = { F: 'fasting', NF: 'not-fasting', NG: 'fasting-not-asked' } as const;

export const wordsIn = (name: Phrase, pattern: RegExp): string[] =>
  typeof name === 'string' ? (name.toLowerCase().match(pattern) ?? []) : [];

/** Whether a label states a specimen that may not be blood. One with a digit is the number of a tube. */
export const isUnknownSpecimen = (label: string): boolean =>
  /^\D+$/.test(label) && !BLOOD.test(label) && !namesBlood(label);

interface Specimen {
  readonly name: Phrase;
  /** Undefined if the reference has only a label, or the reader lacks its target. */
  readonly resource: JsonObject | undefined;
}

/** A report's specimens, or the one of a result. A result inherits its report's specimen only if there is just one. */
function specimensOf(result: JsonObject, context: RecordContext): Specimen[] {
  const holder = [result, ...parentsOf(result, context)].find((one) => one['specimen'] !== undefined);
  const references = objectsOf(holder?.['specimen']);
  if (holder === undefined || (holder !== result && references.length > 1)) return [];
  return references.map((reference) => {
    const resource = context.resolve(reference, holder);
    const type = conceptName(resource?.['type'], context.language);
    return { resource, name: isEmptyPhrase(type) ? referenceText(reference, holder, context) : type };
  });
}

export function specimenName(result: JsonObject, context: RecordContext): Phrase {
  const [only, other] = specimensOf(result, context);
  return other === undefined ? (only?.name ?? '') : '';
}

/** A specimen's name, unless it is plain blood or is already part of the test's name. */
export function unsaidSpecimen(specimen: Phrase, result: JsonObject, context: RecordContext): Phrase {
  if (typeof specimen !== 'string') return specimen;
  const name = conceptName(result['code'], context.language);
  return BLOOD.test(specimen) ? '' : (notSaidIn(name, [specimen])[0] ?? '');
}

const collectionSite = ({ resource }: Specimen, { language }: RecordContext): Phrase =>
  bodySitePhrase(at(resource, 'collection', 'bodySite'), language);

/** The site and side of a result, from itself, its panel and its specimen. */
export function siteOf(result: JsonObject, context: RecordContext): Phrase {
  const holder = [result, ...parentsOf(result, context)].find(({ bodySite }) => bodySite !== undefined);
  const own = holder === undefined ? '' : bodySitePhrase(holder['bodySite'], context.language);
  const collected = specimensOf(result, context).map((one) => collectionSite(one, context));
  return joinPhrases([own, ...notSaidIn(own, collected)]);
}

/** Whether the patient had fasted, by HL7 table 0916, a text or a duration. */
export function fastingPhrase(specimen: JsonObject | undefined, language: string): Phrase {
  const length = quantityText(at(specimen, 'collection', 'fastingStatusDuration'));
  if (!isEmptyPhrase(length)) return keyedPhrase('fasting-for', { length });
  const status = at(specimen, 'collection', 'fastingStatusCodeableConcept');
  const word = lookupOwn(FASTING, firstConceptCode(status));
  return word === undefined || at(status, 'text') !== undefined
    ? conceptName(status, language)
    : keyedPhrase(word);
}

const isRejected = ({ resource }: Specimen): boolean => resource?.['status'] === 'unsatisfactory';

export const hasRejectedSpecimen = (result: JsonObject, context: RecordContext): boolean =>
  specimensOf(result, context).some(isRejected);

/** Whether the laboratory rejected a result's specimen, or noted its condition. */
export const hasSpecimenWarning = (result: JsonObject, context: RecordContext): boolean =>
  specimensOf(result, context).some((one) => isRejected(one) || one.resource?.['condition'] !== undefined);

/** The specimen, site and condition that must be shown wherever a result is. */
export function specimenDetails(result: JsonObject, context: RecordContext): Phrase[] {
  const nameOf = ({ name, resource }: Specimen): Phrase => {
    if (wordsIn(name, VENOUS).length > 0) return name;
    const isLabel = typeof name === 'string' && resource?.['type'] === undefined && !isFromMessage(result);
    return isLabel && /\d/.test(name) && analyteIn(result['code'])
      ? wordsIn(name, OTHER_SPECIMEN).join(' ')
      : unsaidSpecimen(name, result, context);
  };
  const describe = (one: Specimen, site: Phrase): Phrase[] => [
    nameOf(one),
    site,
    isRejected(one) ? keyedPhrase('specimen-rejected') : '',
    ...conceptNames(one.resource?.['condition'], context.language),
    fastingPhrase(one.resource, context.language),
    notesPhrase(one.resource?.['note']),
  ];
  const specimens = specimensOf(result, context);
  const details =
    specimens.length > 1
      ? [
          joinPhrases(
            specimens.map((one) => joinPhrases(describe(one, collectionSite(one, context)))),
            '; ',
          ),
        ]
      : specimens[0]
        ? describe(specimens[0], siteOf(result, context))
        : [siteOf(result, context)];
  return notSaidIn('', details);
}

/** The details of a report's own specimens, and those that all of its results have in common. */
export function reportDetails(report: JsonObject, context: RecordContext): Phrase[] {
  const [first = [], ...others] = resultsOf(report, context).map((one) => specimenDetails(one, context));
  const common = first.filter((detail) => others.every((details) => hasDetail(details, detail)));
  return [...specimenDetails(report, context), ...common];
}

export const hasDetail = (details: readonly Phrase[], detail: Phrase): boolean =>
  details.some((one) => JSON.stringify(one) === JSON.stringify(detail));

/** The results of a report that the reader has. */
export const resultsOf = (report: JsonObject, context: RecordContext): JsonObject[] =>
  objectsOf(report['result']).flatMap((reference) => context.resolve(reference, report) ?? []);

import { hasCorrectionTag } from '../../identity/authorship.ts';
import { at, isObject, objectsOf, textOf, type JsonObject } from '../../resource.ts';
import { isStaffEntry } from '../../staff-entry.ts';
import { absenceStatement } from '../../meaning/absence.ts';
import {
  bodySitePhrase,
  conceptName,
  conceptNames,
  firstConceptCode,
  nonEmptyText,
  stripSemanticTag,
} from '../../datatypes/codeable-concept.ts';
import { isAhead } from '../../datatypes/clock.ts';
import { dosageText } from '../../datatypes/dosage.ts';
import {
  priorityPhrase,
  reasonPhrases,
  statusFields,
  statusReasonPhrase,
  type DisplayDraft,
  type DisplayRule,
} from './rule.ts';
import { asRecordedDate } from './condition.ts';
import {
  displayTimeAt,
  isUnknownSystemCode,
  phrasesAt,
  referenceText,
  type DisplayTime,
} from '../../meaning/element.ts';
import { decimalOf, decimalText } from '../../datatypes/decimal.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, uniquePhrases, type Phrase } from '../../wording/phrase.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { isDoNotPerform, NICTIZ_CYCLICAL_SCHEDULE } from '../../meaning/status.ts';
import { plainText } from '../../datatypes/narrative.ts';
import { isPlaceholder, NOT_IN_SUMMARY } from '../../datatypes/placeholder.ts';
import { isSaidIn, notSaidIn } from '../../datatypes/repetition.ts';
import { quantityText, quantityUnitText, ratioText } from '../../datatypes/value.ts';
import { drugStanding, prescriptionStanding } from '../../meaning/standing.ts';
import { wordsOf } from '../../wording/tokenizer.ts';

/** Maximum number of nested products that are visited, in case products refer to each other in a cycle. */
const INNER_PRODUCTS_MAX = 16;

/**
 * Each ingredient with its strength, unless the product name includes both. An ingredient may itself be a
 * Medication.
 */
function ingredientPhrases(
  medication: JsonObject,
  name: Phrase,
  from: JsonObject,
  context: RecordContext,
  opened = new Set([medication]),
): Phrase[] {
  return objectsOf(medication['ingredient']).flatMap((one) => {
    const item = joinPhrases([
      conceptName(one['itemCodeableConcept'], context.language),
      referenceText(one['itemReference'], from, context),
    ]);
    const [ratio = {}] = objectsOf(one['strength']);
    // Epic writes a strength as a ratio to itself.
    const amount = quantityText(ratio['numerator']);
    const strength = amount === quantityText(ratio['denominator']) ? amount : ratioText(ratio);
    // "500 mg" in a name means per tablet or capsule. The same amount per mL, gram or hour is a different
    // strength.
    const isPerPiece =
      (decimalOf(at(ratio, 'denominator', 'value')) ?? 1) === 1 &&
      !/^([mµudk]?[lg]|h|d)$|lit(er|re)|gram|hour/i.test(quantityUnitText(ratio['denominator']));
    const isSaid =
      isSaidIn(name, item) && (isSaidIn(name, strength) || (isPerPiece && isSaidIn(name, amount)));
    const found = context.resolve(one['itemReference'], from);
    const isNew = found !== undefined && !opened.has(found) && opened.size <= INNER_PRODUCTS_MAX;
    const inner = isNew ? ingredientPhrases(found, item, from, context, opened.add(found)) : [];
    const own = joinPhrases(
      [
        item,
        strength,
        one['isActive'] === false ? ['(', keyedPhrase('excipient'), ')'] : '',
        inner.length === 0 ? '' : ['(', joinPhrases(inner, ' + '), ')'],
      ],
      ' ',
    );
    return isEmptyPhrase(own) || (isSaid && inner.length === 0) ? [] : [own];
  });
}

/**
 * Finds another name of the product that has a number missing from `name`, since the strength is often given
 * only there.
 */
function nameWithStrength(name: Phrase, others: readonly unknown[]): Phrase {
  const numbersOf = (text: string): string[] => text.replaceAll(',', '.').match(/\d+(\.\d+)?/g) ?? [];
  const known = new Set(numbersOf(JSON.stringify(name)).map(Number));
  const names = others.map((other) => stripSemanticTag(nonEmptyText(other) ?? ''));
  return (
    names.find((other) => /\p{L}{3}/u.test(other) && numbersOf(other).some((n) => !known.has(Number(n)))) ??
    ''
  );
}

/** The names that have a word which `said` lacks, such as a brand or "ER". */
function furtherNames(said: Phrase, others: readonly unknown[]): string[] {
  const known = new Set(wordsOf(JSON.stringify(said)));
  return others
    .map((other) => stripSemanticTag(nonEmptyText(other) ?? ''))
    .filter((other) => {
      const fresh = isPlaceholder(other) ? [] : wordsOf(other).filter((word) => !known.has(word));
      for (const word of fresh) known.add(word);
      return fresh.length > 0;
    });
}

const displaysOf = (concept: unknown): unknown[] =>
  objectsOf(at(concept, 'coding')).map(({ display }) => display);

interface Product {
  readonly name: Phrase;
  /** Ingredients, strength and form, unless the name already includes them. */
  readonly details: readonly Phrase[];
}

/**
 * Describes a Medication by its name, falling back to its ingredients.
 * @param from the resource that contains or refers to it
 */
function productOf(
  medication: JsonObject,
  from: JsonObject,
  context: RecordContext,
  alias?: unknown,
): Product {
  const { code, form } = medication;
  const coded = conceptName(code, context.language);
  // A bare code may be a generic one that only means "substance".
  const isNamed = [at(code, 'text'), ...displaysOf(code)].some(
    (one) => nonEmptyText(one) !== undefined && !isPlaceholder(String(one)),
  );
  const given = isNamed ? coded : (nonEmptyText(alias) ?? '');
  const inside = joinPhrases(ingredientPhrases(medication, given, from, context), ' + ');
  const name = [given, inside, coded].find((one) => !isEmptyPhrase(one)) ?? '';
  const fuller = nameWithStrength([name, inside], [...displaysOf(code), alias]);
  const forms = conceptNames(form, context.language).filter((one) => !isUnknownSystemCode(one, form));
  const details = notSaidIn(name, [fuller, inside, ...notSaidIn(fuller, forms)]);
  // Without a text, the first coding gives the name, although it may be only a class.
  const others = nonEmptyText(at(code, 'text')) === undefined ? displaysOf(code) : [];
  return { name, details: [...details, ...furtherNames([name, ' ', joinPhrases(details)], others)] };
}

/** The drug of a request, statement, dispense or administration: its own code, or the Medication that it refers to. */
function drugOf(resource: JsonObject, context: RecordContext): Product {
  const { medicationReference: reference, medicationCodeableConcept: code } = resource;
  const found = context.resolve(reference, resource);
  const medication: JsonObject = found?.resourceType === 'Medication' ? found : {};
  const from =
    medication['contained'] === undefined && textOf(at(reference, 'reference'))?.startsWith('#')
      ? resource
      : medication;
  const label = at(reference, 'display');
  return productOf(
    code === undefined ? medication : { ...medication, code },
    from,
    context,
    label === NOT_IN_SUMMARY || isPlaceholder(textOf(label) ?? '') ? undefined : label,
  );
}

/** A medicine's drug with its strength and form. */
export function drugPhrase(resource: JsonObject, context: RecordContext): Phrase {
  const { name, details } = drugOf(resource, context);
  return joinPhrases([name, ...details]);
}

/** R5's `renderedDosageInstruction`, which R4 guides carry in an extension. */
const renderedDosage = ({ extension }: JsonObject): string =>
  objectsOf(extension)
    .filter(({ url }) => /renderedDosageInstruction$/i.test(textOf(url) ?? ''))
    .map(({ valueString, valueMarkdown }) => plainText(valueString ?? valueMarkdown))
    .join('; ');

const insideOf = (dosage: JsonObject): JsonObject[] =>
  [dosage, at(dosage, 'timing'), at(dosage, 'timing', 'repeat')].flatMap((one) =>
    objectsOf(at(one, 'modifierExtension')),
  );

/**
 * Describes a cycle, such as three weeks on and one week off. A reader who misses it would give the drug
 * without the break.
 */
function cycleText(modifiers: readonly JsonObject[]): Phrase {
  const cycle = modifiers.find(({ url }) => NICTIZ_CYCLICAL_SCHEDULE.test(textOf(url) ?? ''));
  const length = quantityText(cycle?.['valueDuration'] ?? cycle?.['valueQuantity']);
  return isEmptyPhrase(length) ? '' : keyedPhrase('cycle', { length });
}

/** The display fields shared by all four medication resource types. */
function drugDraft(
  resource: JsonObject,
  context: RecordContext,
  dosages: unknown,
  time: DisplayTime | null,
): DisplayDraft {
  const { language } = context;
  const absence = absenceStatement(resource);
  if (absence !== undefined) return { kind: 'drug', standing: 'excluded', statement: absence.text };
  const { name, details } = drugOf(resource, context);
  const modifiers = objectsOf(resource['modifierExtension']);
  const { standing, stop } = drugStanding(resource, time?.end, context);
  const status = statusFields(resource, true);
  const isCurrent = status.standing === 'current';
  return {
    kind: 'drug',
    standing,
    labels:
      isCurrent && standing === 'ended'
        ? [keyedPhrase(stop === undefined ? 'ended' : 'stopped')]
        : status.labels,
    statement: isEmptyPhrase(name) ? keyedPhrase('unnamed') : name,
    qualifiers: [
      ...details,
      statusReasonPhrase(resource, language),
      ...phrasesAt(resource, 'statusReasonReference', context),
      conceptName(stop?.['valueCodeableConcept'], language),
    ],
    value: joinPhrases([
      dosageText(dosages, language, renderedDosage(resource)),
      cycleText([...modifiers, ...objectsOf(dosages).flatMap(insideOf)]),
    ]),
    time:
      time !== null && time.end === null && isObject(resource['effectivePeriod']) && isCurrent
        ? { ...time, isOpen: true, ...(isAhead(time.start, context) && { isAhead: true }) }
        : time,
  };
}

export const medicationRequestRule: DisplayRule = (request, context) => {
  const start = displayTimeAt(request, ['authoredOn'], context.language);
  const draft = drugDraft(request, context, request['dosageInstruction'], start);
  const { standing, intent, isReported, isElapsed } = prescriptionStanding(request, context);
  const isOrder = standing === 'current' && !isReported && !isStaffEntry(request);
  // An export marks a correction as reported, and its own label already says so.
  const isCorrection = hasCorrectionTag(request) || context.correctedEntry(request) !== undefined;
  const valid = nonEmptyText(at(request, 'dispenseRequest', 'validityPeriod', 'end'));
  return {
    ...draft,
    standing,
    labels: [
      intent === undefined || (intent === 'planned' && draft.standing === 'ended') ? '' : keyedPhrase(intent),
      ...(draft.labels ?? []),
      isElapsed ? keyedPhrase('ended') : '',
      isDoNotPerform(request)
        ? keyedPhrase('do-not-give')
        : isOrder && intent === undefined
          ? keyedPhrase('prescribed')
          : '',
    ],
    qualifiers: [
      ...(draft.qualifiers ?? []),
      isReported && !isStaffEntry(request) && !isCorrection ? keyedPhrase('reported') : '',
      at(request, 'substitution', 'allowedBoolean') === false ? keyedPhrase('no-substitution') : '',
      valid === undefined ? '' : keyedPhrase('valid-until', { end: { date: valid } }),
      priorityPhrase(request, context.language),
      ...reasonPhrases(request, context),
    ],
  };
};

export const medicationStatementRule: DisplayRule = (statement, context) => {
  const time = displayTimeAt(statement, ['effective'], context.language);
  const draft = drugDraft(statement, context, statement['dosage'], time);
  return {
    ...draft,
    qualifiers: [...(draft.qualifiers ?? []), ...reasonPhrases(statement, context)],
  };
};

/** An administration is a one-off event, so a past period does not mark it as ended. */
export const administrationRule: DisplayRule = (administration, context) => {
  const time = displayTimeAt(administration, ['effective'], context.language);
  const draft = drugDraft(administration, context, administration['dosage'], null);
  const isGiven = firstConceptCode(administration['status']) === 'completed';
  const { dosage } = administration;
  const rate = decimalOf(
    at(dosage, 'rateQuantity', 'value') ?? at(dosage, 'rateRatio', 'numerator', 'value'),
  );
  // Wards record an omitted dose as a dose of zero. With a rate, it is the start of an infusion.
  const isNothing = decimalOf(at(dosage, 'dose', 'value')) === 0 && !rate;
  const done = isNothing
    ? ({ standing: 'not-done', labels: [keyedPhrase('not-done')] } as const)
    : ({ standing: 'current', labels: [keyedPhrase('given')] } as const);
  const qualifiers = [...(draft.qualifiers ?? []), ...reasonPhrases(administration, context)];
  return { ...draft, kind: 'act', qualifiers, time, ...(isGiven ? done : {}) };
};

export const dispenseRule: DisplayRule = (dispense, context) => {
  const time = displayTimeAt(dispense, ['whenHandedOver', 'whenPrepared'], context.language);
  const draft = drugDraft(dispense, context, dispense['dosageInstruction'], null);
  const isGiven = firstConceptCode(dispense['status']) === 'completed';
  const supply = quantityText(dispense['daysSupply']);
  return {
    ...draft,
    kind: 'act',
    time,
    ...(isGiven ? { standing: 'current', labels: [keyedPhrase('dispensed')] } : {}),
    value: joinPhrases([
      quantityText(dispense['quantity']),
      isEmptyPhrase(supply) ? '' : keyedPhrase('for', { length: supply }),
      draft.value,
    ]),
  };
};

/** A Medication only describes a drug; other resources say whether the patient takes it. */
export const medicationRule: DisplayRule = (medication, context) => {
  const { name, details } = productOf(medication, medication, context);
  const status = statusFields(medication);
  return {
    kind: 'other',
    ...status,
    labels: [...status.labels, keyedPhrase('medication')],
    statement: name,
    value: joinPhrases([...details, ...notSaidIn(name, phrasesAt(medication, 'amount', context))]),
  };
};

function doseNumberPhrase(protocol: JsonObject): Phrase {
  const [dose = '', series = ''] = ['doseNumber', 'seriesDoses'].map((member) =>
    decimalText(protocol[`${member}PositiveInt`] ?? protocol[`${member}String`]),
  );
  if (dose === '') return '';
  return series === '' ? keyedPhrase('dose', { dose }) : keyedPhrase('dose-of', { dose, series });
}

export const immunizationRule: DisplayRule = (immunization, context) => {
  const { language } = context;
  const absence = absenceStatement(immunization);
  if (absence !== undefined) return { kind: 'act', standing: 'excluded', statement: absence.text };
  const protocols = objectsOf(immunization['protocolApplied']);
  const vaccine = conceptName(immunization['vaccineCode'], language);
  const diseasesOf = (some: readonly JsonObject[]): Phrase =>
    joinPhrases(uniquePhrases(some.flatMap((one) => conceptNames(one['targetDisease'], language))));
  const against = diseasesOf(protocols);
  const byDose = Map.groupBy(protocols, (one) => JSON.stringify(doseNumberPhrase(one)));
  const doses = [...byDose.values()].map((same) => {
    const disease = isEmptyPhrase(vaccine) && byDose.size === 1 ? '' : diseasesOf(same);
    return joinPhrases([
      doseNumberPhrase(same[0] ?? {}),
      isEmptyPhrase(disease) ? '' : keyedPhrase('against', { disease }),
    ]);
  });
  const reasons = joinPhrases(conceptNames(immunization['subpotentReason'], language));
  const reaction = objectsOf(immunization['reaction']).map(({ detail, date }) =>
    (detail ?? date) === undefined
      ? ''
      : referenceText(detail, immunization, context) || keyedPhrase('unnamed'),
  );
  return {
    kind: 'act',
    ...statusFields(immunization),
    statement: isEmptyPhrase(vaccine) ? (isEmptyPhrase(against) ? keyedPhrase('unnamed') : against) : vaccine,
    qualifiers: [
      immunization['isSubpotent'] === true ? joinPhrases([keyedPhrase('subpotent'), reasons], ': ') : '',
      statusReasonPhrase(immunization, language),
      bodySitePhrase(immunization['site'], language),
      joinPhrases(doses, '; '),
    ],
    value: joinPhrases(
      [
        quantityText(immunization['doseQuantity']),
        ...reaction.map((one) => (isEmptyPhrase(one) ? '' : keyedPhrase('reaction', { reaction: one }))),
      ],
      '; ',
    ),
    time:
      displayTimeAt(immunization, ['occurrence'], language) ??
      asRecordedDate(displayTimeAt(immunization, ['recorded'], language)),
  };
};

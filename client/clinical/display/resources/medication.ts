import { at, isObject, objectsOf, resourceTypeOf, textOf, type JsonObject } from '../../resource.ts';
import { absenceStatement } from '../summary/absence.ts';
import {
  bodySitePhrase,
  conceptName,
  conceptNames,
  firstConceptCode,
  nonEmptyText,
} from '../datatypes/codeable-concept.ts';
import { fhirDateEndMs } from '../datatypes/date.ts';
import { dosageText } from '../datatypes/dosage.ts';
import {
  INTENT_LABELS,
  reasonPhrases,
  statusFields,
  statusReasonPhrase,
  type DisplayDraft,
  type DisplayRule,
} from './rule.ts';
import { displayTimeAt, isUnknownSystemCode, phrasesAt, referenceText } from '../datatypes/element.ts';
import { decimalOf, decimalText } from '../datatypes/decimal.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, uniquePhrases, type Phrase } from '../phrase.ts';
import type { DisplayTime } from '../types.ts';
import type { RecordContext } from '../record-context.ts';
import { NICTIZ_CYCLICAL_SCHEDULE, NICTIZ_STOP_TYPE } from '../status.ts';
import { quantityText, ratioText } from '../datatypes/value.ts';

/** A Medication: its name, else what is in it; a code alone may say no more than that it is a substance. */
export function medicationName({ code, ingredient }: JsonObject, { language }: RecordContext): Phrase {
  const isNamed = nonEmptyText(at(code, 'text')) ?? nonEmptyText(at(code, 'coding', 'display'));
  const ingredients = objectsOf(ingredient).map((one) => {
    const strength = isObject(one['strength']) ? ratioText(one['strength']) : '';
    return joinPhrases([conceptName(one['itemCodeableConcept'], language), strength], ' ');
  });
  const inside = isNamed === undefined ? joinPhrases(ingredients, ' + ') : '';
  return isEmptyPhrase(inside) ? conceptName(code, language) : inside;
}

/** The drug: by its code, by what the reference says, or by the Medication to which it leads, here or contained. */
export function medicationPhrase(resource: JsonObject, context: RecordContext): Phrase {
  const concept = conceptName(
    resource['medicationCodeableConcept'] ?? at(resource, 'medication', 'concept'),
    context.language,
  );
  if (!isEmptyPhrase(concept)) return concept;
  const reference =
    resource['medicationReference'] ?? at(resource, 'medication', 'reference') ?? resource['medication'];
  const found = context.resolve(reference, resource);
  const name =
    found !== undefined && resourceTypeOf(found) === 'Medication' ? medicationName(found, context) : '';
  return isEmptyPhrase(name) ? referenceText(reference, resource, context) : name;
}

/** The end of a period that lies behind the reader: real systems leave such drugs `active` for years. */
const isOver = (end: string | null | undefined, nowMs: number): boolean =>
  (fhirDateEndMs(end ?? '') ?? Infinity) < nowMs;

export const isDoNotPerform = (resource: JsonObject): boolean =>
  resource['doNotPerform'] === true ||
  objectsOf(resource['modifierExtension']).some(
    ({ url, valueBoolean }) =>
      textOf(url)?.endsWith('/request-doNotPerform') === true && valueBoolean === true,
  );

const insideOf = (dosage: JsonObject): JsonObject[] =>
  [dosage, at(dosage, 'timing'), at(dosage, 'timing', 'repeat')].flatMap((one) =>
    objectsOf(at(one, 'modifierExtension')),
  );

/** Three weeks with the drug and one without: who does not know of the cycle gives it without the pause. */
function cycleText(modifiers: readonly JsonObject[]): Phrase {
  const cycle = modifiers.find(({ url }) => NICTIZ_CYCLICAL_SCHEDULE.test(textOf(url) ?? ''));
  const length = quantityText(cycle?.['valueDuration'] ?? cycle?.['valueQuantity']);
  return isEmptyPhrase(length) ? '' : keyedPhrase('cycle', { length });
}

/** What all four resources about drugs have in common. */
function drugDraft(
  resource: JsonObject,
  context: RecordContext,
  dosages: unknown,
  time: DisplayTime | null,
): DisplayDraft {
  const { language } = context;
  const absence = absenceStatement(resource);
  if (absence !== undefined) return { kind: 'drug', standing: 'excluded', statement: absence.text };
  const name = medicationPhrase(resource, context);
  const modifiers = objectsOf(resource['modifierExtension']);
  const stop = modifiers.find(({ url }) => NICTIZ_STOP_TYPE.test(textOf(url) ?? ''));
  const ended = stop !== undefined || isOver(time?.end, context.nowMs);
  const status = statusFields(resource, true);
  const isCurrent = status.standing === 'current';
  return {
    kind: 'drug',
    standing: isCurrent && ended ? 'ended' : status.standing,
    labels: ended && isCurrent ? [keyedPhrase(stop === undefined ? 'ended' : 'stopped')] : status.labels,
    statement: isEmptyPhrase(name) ? keyedPhrase('unnamed') : name,
    qualifiers: [
      statusReasonPhrase(resource, language),
      conceptName(stop?.['valueCodeableConcept'], language),
    ],
    value: joinPhrases([
      dosageText(dosages, language),
      cycleText([...modifiers, ...objectsOf(dosages).flatMap(insideOf)]),
    ]),
    time:
      time !== null && time.end === null && isObject(resource['effectivePeriod']) && isCurrent
        ? { ...time, isOpen: true }
        : time,
  };
}

export const medicationRequestRule: DisplayRule = (request, context) => {
  const start = displayTimeAt(request, ['authoredOn'], context.language);
  const bounds = objectsOf(request['dosageInstruction']).flatMap(
    (one) => textOf(at(one, 'timing', 'repeat', 'boundsPeriod', 'end')) ?? [],
  );
  // All instructions must have ended; one without an end goes on.
  const isBounded = bounds.length > 0 && bounds.length === objectsOf(request['dosageInstruction']).length;
  const last = isBounded ? bounds.toSorted().at(-1) : undefined;
  const draft = drugDraft(request, context, request['dosageInstruction'], start);
  // US Core: what a patient takes by her own choice is a reported "plan".
  const isReported = request['reportedBoolean'] === true || isObject(request['reportedReference']);
  const intent = isReported ? undefined : INTENT_LABELS[firstConceptCode(request['intent'])];
  const over = last !== undefined && isOver(last, context.nowMs) && draft.standing === 'current';
  const standing =
    intent !== undefined && draft.standing === 'current' ? 'proposed' : over ? 'ended' : draft.standing;
  const isOrder = standing === 'current' && !isReported;
  const valid = nonEmptyText(at(request, 'dispenseRequest', 'validityPeriod', 'end'));
  return {
    ...draft,
    ...(standing === undefined ? {} : { standing }),
    labels: [
      intent === undefined ? '' : keyedPhrase(intent),
      ...(draft.labels ?? []),
      over ? keyedPhrase('ended') : '',
      isDoNotPerform(request)
        ? keyedPhrase('do-not-give')
        : isOrder && intent === undefined
          ? keyedPhrase('prescribed')
          : '',
    ],
    qualifiers: [
      ...(draft.qualifiers ?? []),
      isReported ? keyedPhrase('reported') : '',
      valid === undefined ? '' : keyedPhrase('valid-until', { end: { date: valid } }),
      ...reasonPhrases(request, context.language),
    ],
  };
};

export const medicationStatementRule: DisplayRule = (statement, context) => {
  const time = displayTimeAt(statement, ['effective'], context.language);
  const draft = drugDraft(statement, context, statement['dosage'], time);
  return {
    ...draft,
    qualifiers: [...(draft.qualifiers ?? []), ...reasonPhrases(statement, context.language)],
  };
};

/** Given once: that the period is over says nothing. */
export const administrationRule: DisplayRule = (administration, context) => {
  const time = displayTimeAt(administration, ['effective', 'occurence'], context.language);
  const draft = drugDraft(administration, context, administration['dosage'], null);
  const isGiven = firstConceptCode(administration['status']) === 'completed';
  // Wards write a dose that was left out as a dose of nothing.
  const isNothing = decimalOf(at(administration, 'dosage', 'dose', 'value')) === 0;
  const done = isNothing
    ? ({ standing: 'not-done', labels: [keyedPhrase('not-done')] } as const)
    : ({ standing: 'current', labels: [keyedPhrase('given')] } as const);
  return { ...draft, kind: 'act', time, ...(isGiven ? done : {}) };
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

/** What a drug is; that she takes it say others. */
export const medicationRule: DisplayRule = (medication, context) => ({
  kind: 'other',
  ...statusFields(medication),
  labels: [...statusFields(medication).labels, keyedPhrase('medication')],
  statement: medicationName(medication, context),
  value: joinPhrases(phrasesAt(medication, 'form', context).filter((form) => !isUnknownSystemCode(form))),
});

export const immunizationRule: DisplayRule = (immunization, context) => {
  const { language } = context;
  const absence = absenceStatement(immunization);
  if (absence !== undefined) return { kind: 'act', standing: 'excluded', statement: absence.text };
  const protocols = objectsOf(immunization['protocolApplied']);
  const protocol = protocols[0] ?? {};
  const [dose = '', series = ''] = ['doseNumber', 'seriesDoses'].map((member) =>
    decimalText(protocol[`${member}PositiveInt`] ?? protocol[`${member}String`]),
  );
  const vaccine = conceptName(immunization['vaccineCode'], language);
  const against = joinPhrases(
    uniquePhrases(protocols.flatMap((one) => conceptNames(one['targetDisease'], language))),
  );
  const reasons = joinPhrases(conceptNames(immunization['subpotentReason'], language));
  const reaction = objectsOf(immunization['reaction']).map(({ detail }) =>
    referenceText(detail, immunization, context),
  );
  return {
    kind: 'act',
    ...statusFields(immunization),
    statement: isEmptyPhrase(vaccine) ? (isEmptyPhrase(against) ? keyedPhrase('unnamed') : against) : vaccine,
    qualifiers: [
      immunization['isSubpotent'] === true ? joinPhrases([keyedPhrase('subpotent'), reasons], ': ') : '',
      statusReasonPhrase(immunization, language),
      bodySitePhrase(immunization['site'], language),
      dose === ''
        ? ''
        : series === ''
          ? keyedPhrase('dose', { dose })
          : keyedPhrase('dose-of', { dose, series }),
      isEmptyPhrase(against) || isEmptyPhrase(vaccine) ? '' : keyedPhrase('against', { disease: against }),
    ],
    value: joinPhrases(
      reaction.map((one) => (isEmptyPhrase(one) ? '' : keyedPhrase('reaction', { reaction: one }))),
      '; ',
    ),
    time: displayTimeAt(immunization, ['occurrence', 'recorded'], language),
  };
};

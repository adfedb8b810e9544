import { at, isObject, objectsOf, resourceTypeOf, textOf } from '../../resource.ts';
import type { JsonObject } from '../../resource.ts';
import { absenceOf } from '../summary/absence.ts';
import { codeOf, filled, nameOf, namesOf, siteOf } from '../datatypes/codeable-concept.ts';
import { endMsOf } from '../datatypes/date.ts';
import { dosageText } from '../datatypes/dosage.ts';
import { byStatus, reasonsOf } from './rule.ts';
import type { Draft, TypeRule } from './rule.ts';
import { elementsAt, isForeignCode, referenceText, timeAt } from '../datatypes/element.ts';
import type { Word } from '../english.ts';
import { decimalOf, decimalText } from '../datatypes/decimal.ts';
import { eachOnce, isEmpty, joined, say } from '../phrase.ts';
import type { Phrase } from '../phrase.ts';
import type { ReadTime } from '../types.ts';
import type { RecordContext } from '../record-context.ts';
import { CYCLE, STOP_TYPE } from '../status.ts';
import { quantityText, ratioText } from '../datatypes/value.ts';

/** A Medication: its name, else what is in it; a code alone may say no more than that it is a substance. */
export function medicationName({ code, ingredient }: JsonObject, { language }: RecordContext): Phrase {
  const isNamed = filled(at(code, 'text')) ?? filled(at(code, 'coding', 'display'));
  const ingredients = objectsOf(ingredient).map((one) => {
    const strength = isObject(one['strength']) ? ratioText(one['strength']) : '';
    return joined([nameOf(one['itemCodeableConcept'], language), strength], ' ');
  });
  const inside = isNamed === undefined ? joined(ingredients, ' + ') : '';
  return isEmpty(inside) ? nameOf(code, language) : inside;
}

/** The drug: by its code, by what the reference says, or by the Medication to which it leads, here or contained. */
export function drugOf(resource: JsonObject, context: RecordContext): Phrase {
  const concept = nameOf(
    resource['medicationCodeableConcept'] ?? at(resource, 'medication', 'concept'),
    context.language,
  );
  if (!isEmpty(concept)) return concept;
  const reference =
    resource['medicationReference'] ?? at(resource, 'medication', 'reference') ?? resource['medication'];
  const found = context.resolve(reference, resource);
  const name =
    found !== undefined && resourceTypeOf(found) === 'Medication' ? medicationName(found, context) : '';
  return isEmpty(name) ? referenceText(reference, resource, context) : name;
}

/** The end of a period that lies behind the reader: real systems leave such drugs `active` for years. */
const isOver = (end: string | null | undefined, nowMs: number): boolean =>
  (endMsOf(end ?? '') ?? Infinity) < nowMs;

const INTENTS: Readonly<Record<string, Word>> = { proposal: 'proposed', plan: 'planned', option: 'option' };

const isForbidden = (resource: JsonObject): boolean =>
  resource['doNotPerform'] === true ||
  objectsOf(resource['modifierExtension']).some(
    ({ url, valueBoolean }) =>
      textOf(url)?.endsWith('/request-doNotPerform') === true && valueBoolean === true,
  );

export const orderIsForbidden = isForbidden;

const insideOf = (dosage: JsonObject): JsonObject[] =>
  [dosage, at(dosage, 'timing'), at(dosage, 'timing', 'repeat')].flatMap((one) =>
    objectsOf(at(one, 'modifierExtension')),
  );

/** Three weeks with the drug and one without: who does not know of the cycle gives it without the pause. */
function cycleText(modifiers: readonly JsonObject[]): Phrase {
  const cycle = modifiers.find(({ url }) => CYCLE.test(textOf(url) ?? ''));
  const length = quantityText(cycle?.['valueDuration'] ?? cycle?.['valueQuantity']);
  return isEmpty(length) ? '' : say('cycle', { length });
}

/** What all four resources about drugs have in common. */
function drugDraft(
  resource: JsonObject,
  context: RecordContext,
  dosages: unknown,
  time: ReadTime | null,
): Draft {
  const { language } = context;
  const absence = absenceOf(resource);
  if (absence !== undefined) return { kind: 'drug', standing: 'excluded', statement: absence.text };
  const name = drugOf(resource, context);
  const modifiers = objectsOf(resource['modifierExtension']);
  const stop = modifiers.find(({ url }) => STOP_TYPE.test(textOf(url) ?? ''));
  const ended = stop !== undefined || isOver(time?.end, context.nowMs);
  const status = byStatus(resource, true);
  const isCurrent = status.standing === 'current';
  return {
    kind: 'drug',
    standing: isCurrent && ended ? 'ended' : status.standing,
    labels: ended && isCurrent ? [say(stop === undefined ? 'ended' : 'stopped')] : status.labels,
    statement: isEmpty(name) ? say('unnamed') : name,
    qualifiers: [reasonsOf(resource, language), nameOf(stop?.['valueCodeableConcept'], language)],
    value: joined([
      dosageText(dosages, language),
      cycleText([...modifiers, ...objectsOf(dosages).flatMap(insideOf)]),
    ]),
    time:
      time !== null && time.end === null && isObject(resource['effectivePeriod']) && isCurrent
        ? { ...time, isOpen: true }
        : time,
  };
}

export const medicationRequestRule: TypeRule = (request, context) => {
  const start = timeAt(request, ['authoredOn'], context.language);
  const bounds = objectsOf(request['dosageInstruction']).flatMap(
    (one) => textOf(at(one, 'timing', 'repeat', 'boundsPeriod', 'end')) ?? [],
  );
  // All instructions must have ended; one without an end goes on.
  const isBounded = bounds.length > 0 && bounds.length === objectsOf(request['dosageInstruction']).length;
  const last = isBounded ? bounds.toSorted().at(-1) : undefined;
  const draft = drugDraft(request, context, request['dosageInstruction'], start);
  // US Core: what a patient takes by her own choice is a reported "plan".
  const isReported = request['reportedBoolean'] === true || isObject(request['reportedReference']);
  const intent = isReported ? undefined : INTENTS[codeOf(request['intent'])];
  const over = last !== undefined && isOver(last, context.nowMs) && draft.standing === 'current';
  const standing =
    intent !== undefined && draft.standing === 'current' ? 'proposed' : over ? 'ended' : draft.standing;
  const isOrder = standing === 'current' && !isReported;
  const valid = filled(at(request, 'dispenseRequest', 'validityPeriod', 'end'));
  return {
    ...draft,
    ...(standing === undefined ? {} : { standing }),
    labels: [
      intent === undefined ? '' : say(intent),
      ...(draft.labels ?? []),
      over ? say('ended') : '',
      isForbidden(request) ? say('do-not-give') : isOrder && intent === undefined ? say('prescribed') : '',
    ],
    qualifiers: [
      ...(draft.qualifiers ?? []),
      isReported ? say('reported') : '',
      valid === undefined ? '' : say('valid-until', { end: { date: valid } }),
      ...namesOf(request['reasonCode'], context.language).map((reason) => say('because', { reason })),
    ],
  };
};

export const medicationStatementRule: TypeRule = (statement, context) => {
  const time = timeAt(statement, ['effective'], context.language);
  const draft = drugDraft(statement, context, statement['dosage'], time);
  return {
    ...draft,
    qualifiers: [
      ...(draft.qualifiers ?? []),
      ...namesOf(statement['reasonCode'], context.language).map((reason) => say('because', { reason })),
    ],
  };
};

/** Given once: that the period is over says nothing. */
export const administrationRule: TypeRule = (administration, context) => {
  const time = timeAt(administration, ['effective', 'occurence'], context.language);
  const draft = drugDraft(administration, context, administration['dosage'], null);
  const isGiven = codeOf(administration['status']) === 'completed';
  // Wards write a dose that was left out as a dose of nothing.
  const isNothing = decimalOf(at(administration, 'dosage', 'dose', 'value')) === 0;
  const done = isNothing
    ? ({ standing: 'not-done', labels: [say('not-done')] } as const)
    : ({ standing: 'current', labels: [say('given')] } as const);
  return { ...draft, kind: 'act', time, ...(isGiven ? done : {}) };
};

export const dispenseRule: TypeRule = (dispense, context) => {
  const time = timeAt(dispense, ['whenHandedOver', 'whenPrepared'], context.language);
  const draft = drugDraft(dispense, context, dispense['dosageInstruction'], null);
  const isGiven = codeOf(dispense['status']) === 'completed';
  const supply = quantityText(dispense['daysSupply']);
  return {
    ...draft,
    kind: 'act',
    time,
    ...(isGiven ? { standing: 'current', labels: [say('dispensed')] } : {}),
    value: joined([
      quantityText(dispense['quantity']),
      isEmpty(supply) ? '' : say('for', { length: supply }),
      draft.value,
    ]),
  };
};

/** What a drug is; that she takes it say others. */
export const medicationRule: TypeRule = (medication, context) => ({
  kind: 'other',
  ...byStatus(medication),
  labels: [...byStatus(medication).labels, say('medication')],
  statement: medicationName(medication, context),
  value: joined(elementsAt(medication, 'form', context).filter((form) => !isForeignCode(form))),
});

export const immunizationRule: TypeRule = (immunization, context) => {
  const { language } = context;
  const absence = absenceOf(immunization);
  if (absence !== undefined) return { kind: 'act', standing: 'excluded', statement: absence.text };
  const protocols = objectsOf(immunization['protocolApplied']);
  const protocol = protocols[0] ?? {};
  const [dose = '', series = ''] = ['doseNumber', 'seriesDoses'].map((member) =>
    decimalText(protocol[`${member}PositiveInt`] ?? protocol[`${member}String`]),
  );
  const vaccine = nameOf(immunization['vaccineCode'], language);
  const against = joined(eachOnce(protocols.flatMap((one) => namesOf(one['targetDisease'], language))));
  const reasons = joined(namesOf(immunization['subpotentReason'], language));
  const reaction = objectsOf(immunization['reaction']).map(({ detail }) =>
    referenceText(detail, immunization, context),
  );
  return {
    kind: 'act',
    ...byStatus(immunization),
    statement: isEmpty(vaccine) ? (isEmpty(against) ? say('unnamed') : against) : vaccine,
    qualifiers: [
      immunization['isSubpotent'] === true ? joined([say('subpotent'), reasons], ': ') : '',
      reasonsOf(immunization, language),
      siteOf(immunization['site'], language),
      dose === '' ? '' : series === '' ? say('dose', { dose }) : say('dose-of', { dose, series }),
      isEmpty(against) || isEmpty(vaccine) ? '' : say('against', { disease: against }),
    ],
    value: joined(
      reaction.map((one) => (isEmpty(one) ? '' : say('reaction', { reaction: one }))),
      '; ',
    ),
    time: timeAt(immunization, ['occurrence', 'recorded'], language),
  };
};

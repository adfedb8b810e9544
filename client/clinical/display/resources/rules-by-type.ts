import { at, entryOf, isObject, objectsOf, resourceTypeOf, textOf } from '../../resource.ts';
import type { JsonObject } from '../../resource.ts';
import { allergyRule } from './allergy.ts';
import { codeOf, nameOf, namesOf } from '../datatypes/codeable-concept.ts';
import { conditionRule } from './condition.ts';
import { consentRule } from './consent.ts';
import {
  bundleRule,
  compositionRule,
  documentReferenceRule,
  mediaRule,
  questionnaireRule,
  reportRule,
} from './document.ts';
import { byStatus } from './rule.ts';
import type { TypeRule } from './rule.ts';
import {
  administrationRule,
  dispenseRule,
  immunizationRule,
  medicationRequestRule,
  medicationRule,
  medicationStatementRule,
} from './medication.ts';
import { elementsAt, timeAt } from '../datatypes/element.ts';
import { memberRule } from './generic.ts';
import { observationRule } from './observation.ts';
import { lensRule, nutritionRule, orderRule, procedureRule } from './order.ts';
import { currentNameOf, identityOf } from '../datatypes/person.ts';
import { isEmpty, joined, say } from '../phrase.ts';
import { choiceText } from '../datatypes/value.ts';

/** The type that a reference names. */
const typeOf = (reference: unknown): string =>
  /(?:^|\/)([A-Z][A-Za-z]+)\/[^/]+$/.exec(textOf(at(reference, 'reference')) ?? '')?.[1] ?? '';

/** Who comes, the patient aside; when she or the doctor declined, a `booked` visit does not take place as it says. */
const appointmentRule: TypeRule = (appointment, context) => {
  const people = objectsOf(appointment['participant']);
  const isHers = ({ actor }: JsonObject): boolean =>
    resourceTypeOf(context.resolve(actor, appointment) ?? { resourceType: typeOf(actor) }) === 'Patient' &&
    !context.isSomebodyElse(actor, appointment);
  const isDeclined = ({ status }: JsonObject): boolean => codeOf(status) === 'declined';
  const others = people.filter((one) => !isHers(one));
  const draft = memberRule(
    { ...appointment, participant: others.filter((one) => !isDeclined(one)) },
    context,
  );
  const refusals = others
    .filter(isDeclined)
    .flatMap((one) => elementsAt(one, 'actor', context))
    .map((who) => [say('declined'), ': ', who]);
  const value = joined([draft.value, ...refusals]);
  return draft.standing === 'planned' && people.some((one) => isHers(one) && isDeclined(one))
    ? { ...draft, standing: 'not-done', labels: [say('declined')], value }
    : { ...draft, value };
};

/** What somebody wrote to somebody; one without a subject is called a message. */
const communicationRule: TypeRule = (communication, context) => {
  const draft = memberRule(communication, context);
  const hasName = ['topic', 'category'].some(
    (member) => elementsAt(communication, member, context).length > 0,
  );
  return hasName ? draft : { ...draft, statement: say('message') };
};

/** Its activities with their state: one may be what must not be done. */
const carePlanRule: TypeRule = (plan, context) => {
  const activities = objectsOf(plan['activity']).map((activity) => {
    const detail = objectsOf(activity['detail'])[0] ?? {};
    const names = [...elementsAt(detail, 'code', context), ...elementsAt(detail, 'description', context)];
    const name = names.length > 0 ? joined(names) : joined(elementsAt(activity, 'reference', context));
    const { standing, labels } = byStatus(detail, true);
    return isEmpty(name) || standing === 'void'
      ? ''
      : joined([...labels, detail['doNotPerform'] === true ? say('do-not') : '', name], ': ');
  });
  const draft = memberRule(plan, context);
  return { ...draft, value: joined([draft.value, ...activities]) };
};

/** Harm that came, or that could have come: `actuality` turns one into the other. */
const adverseEventRule: TypeRule = (event, context) => {
  const draft = memberRule(event, context);
  return codeOf(event['actuality']) === 'potential'
    ? { ...draft, labels: [say('potential'), ...(draft.labels ?? [])] }
    : draft;
};

/** Each outcome with how likely it is, and by when. */
const riskRule: TypeRule = (risk, context) => {
  const { language } = context;
  const parts = objectsOf(risk['prediction']).map((one) => ({
    name: nameOf(one['outcome'], language),
    value: joined([
      nameOf(one['qualitativeRisk'], language),
      ...['probability', 'when'].map((member) => choiceText(one, member, language)),
    ]),
    flags: [],
  }));
  const draft = memberRule(risk, context);
  const value = parts.length > 0 ? joined(elementsAt(risk, 'mitigation', context)) : draft.value;
  return { ...draft, parts, value: value ?? '' };
};

/** Each vaccine with what the forecast says of it: `due`, or `contraindicated`, and from when. */
const recommendationRule: TypeRule = (forecast, context) => {
  const { language } = context;
  return {
    kind: 'plan',
    statement: say('vaccination-forecast'),
    parts: objectsOf(forecast['recommendation']).map((one) => {
      const [vaccine = '', disease = ''] = ['vaccineCode', 'targetDisease'].map((member) =>
        joined(namesOf(one[member], language)),
      );
      const dates = objectsOf(one['dateCriterion']).map(({ code, value }) =>
        joined([nameOf(code, language), typeof value === 'string' ? { date: value } : ''], ' '),
      );
      const contraindicated = joined(namesOf(one['contraindicatedVaccineCode'], language));
      return {
        name: isEmpty(vaccine) ? disease : vaccine,
        value: joined([
          nameOf(one['forecastStatus'], language),
          ...namesOf(one['forecastReason'], language),
          ...dates,
          isEmpty(contraindicated) ? '' : [say('do-not-give'), ': ', contraindicated],
        ]),
        flags: [],
      };
    }),
    time: timeAt(forecast, ['date'], language),
  };
};

/** A list of changes names also what is no longer in it. */
const listRule: TypeRule = (list, context) => {
  const entries = objectsOf(list['entry']);
  const removed = elementsAt(
    { entry: entries.filter(({ deleted }) => deleted === true) },
    'entry.item',
    context,
  );
  const draft = memberRule({ ...list, entry: entries.filter(({ deleted }) => deleted !== true) }, context);
  return removed.length === 0
    ? draft
    : { ...draft, value: joined([draft.value, [say('removed'), ': ', joined(removed)]], '; ') };
};

const patientRule: TypeRule = (patient, context) => {
  const name = currentNameOf(patient, context.nowMs);
  const isOther =
    context.patient !== null && context.isSomebodyElse({ reference: `Patient/${String(patient['id'])}` });
  return {
    kind: 'person',
    standing: 'current',
    labels: [isOther ? say('another-person') : say('patient')],
    statement: name === '' ? say('without-name') : name,
    value: joined(identityOf(patient, context.nowMs)),
  };
};

const familyRule: TypeRule = (history, context) => {
  const { language } = context;
  const relation = nameOf(history['relationship'], language);
  const conditions = objectsOf(history['condition']).map((condition) => {
    const onset = timeAt(condition, ['onset'], language);
    const when = onset?.text ?? (onset?.start == null ? '' : { date: onset.start });
    const outcome = nameOf(condition['outcome'], language);
    return joined([
      joined([nameOf(condition['code'], language), when], ' '),
      condition['contributedToDeath'] === true ? say('cause-of-death') : '',
      outcome,
    ]);
  });
  const died = timeAt(history, ['deceased'], language);
  const isDead = died !== null || history['deceasedBoolean'] === true;
  const age = died?.text ?? (died?.start == null ? '' : { date: died.start });
  return {
    kind: 'family',
    ...byStatus(history),
    labels: [say('family')],
    statement: joined([isEmpty(relation) ? '' : relation, ...elementsAt(history, 'name', context)]),
    qualifiers: [isDead ? joined([say('died'), age], ' ') : ''],
    value: joined(conditions, '; '),
    time: timeAt(history, ['date'], language),
  };
};

const RULES: Readonly<Record<string, TypeRule>> = {
  AdverseEvent: adverseEventRule,
  Appointment: appointmentRule,
  Consent: consentRule,
  AllergyIntolerance: allergyRule,
  Bundle: bundleRule,
  CarePlan: carePlanRule,
  Communication: communicationRule,
  Composition: compositionRule,
  Condition: conditionRule,
  DeviceRequest: orderRule,
  DiagnosticReport: reportRule,
  DocumentReference: documentReferenceRule,
  FamilyMemberHistory: familyRule,
  Immunization: immunizationRule,
  ImmunizationRecommendation: recommendationRule,
  List: listRule,
  Media: mediaRule,
  Medication: medicationRule,
  MedicationAdministration: administrationRule,
  MedicationDispense: dispenseRule,
  MedicationRequest: medicationRequestRule,
  MedicationStatement: medicationStatementRule,
  NutritionOrder: nutritionRule,
  Observation: observationRule,
  Patient: patientRule,
  Procedure: procedureRule,
  QuestionnaireResponse: questionnaireRule,
  RequestGroup: orderRule,
  RiskAssessment: riskRule,
  ServiceRequest: orderRule,
  SupplyRequest: orderRule,
  CommunicationRequest: orderRule,
  VisionPrescription: lensRule,
};

export const ruleOf = (resource: JsonObject): TypeRule => {
  const type = resourceTypeOf(resource);
  return (isObject(resource) ? entryOf(RULES, type) : undefined) ?? memberRule;
};

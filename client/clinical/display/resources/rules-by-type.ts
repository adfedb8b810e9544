import { at, lookupOwn, objectsOf, resourceTypeOf, textOf, type JsonObject } from '../../resource.ts';
import { allergyRule } from './allergy.ts';
import { conceptName, conceptNames, firstConceptCode } from '../../datatypes/codeable-concept.ts';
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
import { statusFields, statusReasonPhrase, type DisplayRule } from './rule.ts';
import {
  administrationRule,
  dispenseRule,
  immunizationRule,
  medicationRequestRule,
  medicationRule,
  medicationStatementRule,
} from './medication.ts';
import { displayTimeAt, phrasesAt } from '../../meaning/element.ts';
import { genericRule } from './generic.ts';
import { observationRule } from './observation.ts';
import { lensRule, nutritionRule, orderRule, procedureRule, requestGroupRule } from './order.ts';
import { addressOf, contactPointsOf, currentNameOf, demographicPhrases } from '../../datatypes/person.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, uniquePhrases, type Phrase } from '../../wording/phrase.ts';
import { decimalText } from '../../datatypes/decimal.ts';
import { notSaidIn } from '../../datatypes/repetition.ts';
import { timingPhrases } from '../../datatypes/timing.ts';
import { choiceText, notesPhrase } from '../../datatypes/value.ts';
import { fastingPhrase } from '../../meaning/specimen.ts';
import { isEnteredInError, type RecordContext } from '../../meaning/record-context.ts';
import { hasOnlyKnownModifiers, isDoNotPerform } from '../../meaning/status.ts';
import { NOTIFICATION } from '../../fhir/message-text.ts';
import { parseReference } from '../../identity/reference.ts';
import { appliedRequestOf, isStated } from '../../identity/stated-details.ts';

/** The type that a reference names. */
const typeOf = (reference: unknown): string =>
  parseReference(textOf(at(reference, 'reference')) ?? '').type ?? textOf(at(reference, 'type')) ?? '';

/**
 * Shows the participants other than the patient, and any who declined, since a `booked` visit then does not
 * take place as planned.
 */
const appointmentRule: DisplayRule = (appointment, context) => {
  const people = objectsOf(appointment['participant']);
  const isHers = ({ actor }: JsonObject): boolean =>
    resourceTypeOf(context.resolve(actor, appointment) ?? { resourceType: typeOf(actor) }) === 'Patient' &&
    !context.isSomebodyElse(actor, appointment);
  const isDeclined = ({ status }: JsonObject): boolean => firstConceptCode(status) === 'declined';
  const others = people.filter((one) => !isHers(one));
  const draft = genericRule(
    {
      ...appointment,
      requestedPeriod: objectsOf(appointment['requestedPeriod'])[0],
      participant: others.filter((one) => !isDeclined(one)),
    },
    context,
  );
  const refusals = others
    .filter(isDeclined)
    .flatMap((one) => phrasesAt(one, 'actor', context, appointment))
    .map((who) => [keyedPhrase('declined'), ': ', who]);
  const value = joinPhrases([draft.value, ...refusals]);
  return draft.standing === 'planned' && people.some((one) => isHers(one) && isDeclined(one))
    ? { ...draft, standing: 'not-done', labels: [keyedPhrase('declined')], value }
    : { ...draft, value };
};

/** Labels the places where the patient has not been yet. */
const encounterRule: DisplayRule = (encounter, context) => {
  const places = objectsOf(encounter['location']);
  const planned = places.filter(({ status }) => status === 'planned');
  if (planned.length === 0 || encounter['status'] === 'planned') return genericRule(encounter, context);
  const draft = genericRule(
    { ...encounter, location: places.filter((one) => !planned.includes(one)) },
    context,
  );
  const names = planned.flatMap((one) => phrasesAt(one, 'location', context, encounter));
  return {
    ...draft,
    value: joinPhrases([draft.value, ...names.map((name) => [keyedPhrase('planned'), ': ', name])]),
  };
};

/** Displays a communication. One without a topic is labelled as a message. */
const communicationRule: DisplayRule = (communication, context) => {
  const draft = genericRule(communication, context);
  // The bare code that marks a doctor's own message is no title.
  const isMarked = JSON.stringify(communication['category']) === JSON.stringify(NOTIFICATION);
  const hasName = (isMarked ? ['topic'] : ['topic', 'category']).some(
    (member) => phrasesAt(communication, member, context).length > 0,
  );
  return hasName ? draft : { ...draft, statement: keyedPhrase('message') };
};

/** Shows each activity with its status, since an activity may be a prohibition. */
const carePlanRule: DisplayRule = (plan, context) => {
  const activities = objectsOf(plan['activity']).map((activity) => {
    const detail = objectsOf(activity['detail'])[0] ?? {};
    const names = [...phrasesAt(detail, 'code', context), ...phrasesAt(detail, 'description', context)];
    const [order] = phrasesAt(activity, 'reference', context, plan);
    // Without the order, the reader cannot know whether it was revoked or is a prohibition.
    const isUnknown = order !== undefined && context.resolve(activity['reference'], plan) === undefined;
    const name = joinPhrases([
      ...names,
      isUnknown ? [order, ' (', keyedPhrase('status-unknown'), ')'] : order,
    ]);
    const { standing, labels } = statusFields(detail, true);
    const details = notSaidIn(name, [
      ...['product[x]', 'quantity'].flatMap((path) => phrasesAt(detail, path, context, plan)),
      ...phrasesAt(detail, 'dailyAmount', context).map((amount) => [amount, ' ', keyedPhrase('per.d')]),
      ...timingPhrases(detail['scheduledTiming'], context.language),
      choiceText(detail, 'scheduled', context.language),
      statusReasonPhrase(detail, context.language),
    ]);
    const what = joinPhrases([name, ...details]);
    return isEmptyPhrase(what) || standing === 'void'
      ? ''
      : joinPhrases([...labels, isDoNotPerform(detail) ? keyedPhrase('do-not') : '', what], ': ');
  });
  const draft = genericRule(plan, context);
  return { ...draft, value: joinPhrases([draft.value, ...activities], '; ') };
};

/** `actuality` distinguishes harm that occurred from a near miss. */
const adverseEventRule: DisplayRule = (event, context) => {
  const draft = genericRule(event, context);
  return firstConceptCode(event['actuality']) === 'potential'
    ? { ...draft, labels: [keyedPhrase('potential'), ...(draft.labels ?? [])] }
    : draft;
};

/** Shows each predicted outcome with its probability and time frame. */
const riskRule: DisplayRule = (risk, context) => {
  const { language } = context;
  const parts = objectsOf(risk['prediction']).map((one) => ({
    name: conceptName(one['outcome'], language),
    value: joinPhrases([
      conceptName(one['qualitativeRisk'], language),
      choiceText(one, 'probability', language),
      one['relativeRisk'] === undefined
        ? ''
        : keyedPhrase('relative-risk', { ratio: decimalText(one['relativeRisk']) }),
      choiceText(one, 'when', language),
      ...phrasesAt(one, 'rationale', context),
    ]),
    flags: [],
  }));
  const draft = genericRule(risk, context);
  const value = parts.length > 0 ? joinPhrases(phrasesAt(risk, 'mitigation', context)) : draft.value;
  return { ...draft, parts, value: value ?? '' };
};

/** Shows each vaccine with its forecast status, such as `due` or `contraindicated`, and the date. */
const recommendationRule: DisplayRule = (forecast, context) => {
  const { language } = context;
  return {
    kind: 'plan',
    statement: keyedPhrase('vaccination-forecast'),
    parts: objectsOf(forecast['recommendation']).map((one) => {
      const [vaccine = '', disease = ''] = ['vaccineCode', 'targetDisease'].map((member) =>
        joinPhrases(conceptNames(one[member], language)),
      );
      const dates = objectsOf(one['dateCriterion']).map(({ code, value }) =>
        joinPhrases([conceptName(code, language), typeof value === 'string' ? { date: value } : ''], ' '),
      );
      const contraindicated = joinPhrases(conceptNames(one['contraindicatedVaccineCode'], language));
      return {
        name: isEmptyPhrase(vaccine) ? disease : vaccine,
        value: joinPhrases([
          conceptName(one['forecastStatus'], language),
          ...conceptNames(one['forecastReason'], language),
          ...dates,
          isEmptyPhrase(contraindicated) ? '' : [keyedPhrase('do-not-give'), ': ', contraindicated],
        ]),
        flags: [],
      };
    }),
    time: displayTimeAt(forecast, ['date'], language),
  };
};

/** Shows each entry with its flag, such as "Ceased". A list of changes also names the entries that were removed. */
const listRule: DisplayRule = (list, context) => {
  const describe = (entry: JsonObject): Phrase[] => {
    const flag = conceptName(entry['flag'], context.language);
    const relative = containedRelative(entry, list, context);
    const names = relative === undefined ? phrasesAt(entry, 'item', context, list) : [relative];
    return names.map((name) => (isEmptyPhrase(flag) ? name : [name, ' (', flag, ')']));
  };
  const entries = objectsOf(list['entry']);
  const kept = uniquePhrases(entries.filter(({ deleted }) => deleted !== true).flatMap(describe));
  const removed = entries.filter(({ deleted }) => deleted === true).flatMap(describe);
  if (kept.length > 0 && entries.some((one) => one['deleted'] !== true && describe(one).length === 0))
    kept.push(keyedPhrase('unnamed'));
  // The narrative is shown only in place of the entries.
  const draft = genericRule(kept.length > 0 ? { ...list, text: undefined } : list, context);
  const removals = removed.length === 0 ? '' : [keyedPhrase('removed'), ': ', joinPhrases(removed)];
  return {
    ...draft,
    qualifiers: [list['mode'] === 'changes' ? keyedPhrase('changes-only') : '', ...(draft.qualifiers ?? [])],
    value: joinPhrases([joinPhrases([draft.value, ...kept]), removals], '; '),
  };
};

/** A relative with her conditions, if the list contains her history, which then has no line of its own. */
function containedRelative(
  { item }: JsonObject,
  list: JsonObject,
  context: RecordContext,
): Phrase | undefined {
  const history = textOf(at(item, 'reference'))?.startsWith('#') ? context.resolve(item, list) : undefined;
  if (history?.resourceType !== 'FamilyMemberHistory') return undefined;
  if (isEnteredInError(history) || !hasOnlyKnownModifiers(history)) return undefined;
  const { statement, value = '' } = familyRule(history, context);
  const name = joinPhrases([statement, ...notSaidIn(statement, [textOf(at(item, 'display')) ?? ''])]);
  return isEmptyPhrase(value) ? name : [name, ' (', value, ')'];
}

const specimenRule: DisplayRule = (specimen, context) => {
  const draft = genericRule(specimen, context);
  return { ...draft, value: joinPhrases([draft.value, fastingPhrase(specimen, context.language)]) };
};

const patientRule: DisplayRule = (patient, context) => {
  const name = currentNameOf(patient, context);
  const requester = appliedRequestOf(patient, 'by');
  const isOther =
    context.patient !== null &&
    context.isSomebodyElse({ reference: `Patient/${String(patient['id'])}` }, patient);
  return {
    kind: 'person',
    standing: 'current',
    labels: [isOther ? keyedPhrase('another-person') : keyedPhrase('patient')],
    statement: name === '' ? keyedPhrase('without-name') : name,
    value: joinPhrases([
      ...demographicPhrases(patient, context),
      ...(isStated(patient)
        ? [
            ...contactPointsOf(patient, context).map(({ value }) => textOf(value)),
            addressOf(patient, context),
          ]
        : []),
      requester && keyedPhrase('changed-at-desk', { name: requester }),
    ]),
  };
};

const familyRule: DisplayRule = (history, context) => {
  const { language } = context;
  const relation = conceptName(history['relationship'], language);
  const conditions = objectsOf(history['condition']).map((condition) => {
    const onset = displayTimeAt(condition, ['onset'], language);
    const when = onset?.text ?? (onset?.start == null ? '' : { date: onset.start });
    const outcome = conceptName(condition['outcome'], language);
    return joinPhrases([
      joinPhrases([conceptName(condition['code'], language), when], ' '),
      condition['contributedToDeath'] === true ? keyedPhrase('cause-of-death') : '',
      outcome,
      notesPhrase(condition['note']),
    ]);
  });
  const died = displayTimeAt(history, ['deceased'], language);
  const isDead = died !== null || history['deceasedBoolean'] === true;
  const age = died?.text ?? (died?.start == null ? '' : { date: died.start });
  // A text may say anything, such as "Alive".
  const death =
    'deceasedString' in history
      ? keyedPhrase('death-stated', { text: age })
      : joinPhrases([keyedPhrase('died'), age], ' ');
  return {
    kind: 'family',
    ...statusFields(history),
    labels: [keyedPhrase('family')],
    statement: joinPhrases([relation, ...phrasesAt(history, 'name', context)]),
    qualifiers: [isDead ? death : '', conceptName(history['dataAbsentReason'], language)],
    value: joinPhrases(conditions, '; '),
    time: displayTimeAt(history, ['date'], language),
  };
};

const RULES: Readonly<Record<string, DisplayRule>> = {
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
  Encounter: encounterRule,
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
  RequestGroup: requestGroupRule,
  RiskAssessment: riskRule,
  ServiceRequest: orderRule,
  Specimen: specimenRule,
  SupplyRequest: orderRule,
  CommunicationRequest: orderRule,
  VisionPrescription: lensRule,
};

export const displayRuleFor = (resource: JsonObject): DisplayRule =>
  lookupOwn(RULES, resourceTypeOf(resource)) ?? genericRule;

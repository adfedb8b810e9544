import { objectsOf, textOf, type JsonObject } from '../../resource.ts';
import { isStaffEntry } from '../../staff-entry.ts';
import {
  bodySitePhrase,
  conceptName,
  conceptNames,
  firstConceptCode,
  lateralityPhrase,
} from '../../datatypes/codeable-concept.ts';
import {
  endIfExpired,
  priorityPhrase,
  reasonPhrases,
  rowsAt,
  statusFields,
  statusReasonPhrase,
  type DisplayDraft,
  type DisplayRule,
} from './rule.ts';
import { displayTimeAt, firstPhraseAt, phrasesAt, referenceText } from '../../meaning/element.ts';
import { ENGLISH_DISPLAY_MESSAGES } from '../../wording/english.ts';
import { decimalText } from '../../datatypes/decimal.ts';
import {
  isEmptyPhrase,
  joinPhrases,
  keyedPhrase,
  renderPhrase,
  uniquePhrases,
  type Phrase,
} from '../../wording/phrase.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { narrativeText } from '../../datatypes/narrative.ts';
import { INTENT_LABELS, isDoNotPerform, statusRuleOf } from '../../meaning/status.ts';
import { asNeededText } from '../../datatypes/dosage.ts';
import { timingPhrases } from '../../datatypes/timing.ts';
import { choiceText, notesPhrase } from '../../datatypes/value.ts';

/**
 * Matches a name that may already be negative, such as "Do not resuscitate". `doNotPerform` then reinforces
 * the name (FHIR R4, ServiceRequest.doNotPerform), so its label is shown after the name to avoid a double
 * negative. This heuristic only moves the label and never drops it.
 */
const NEGATIVE = /^\s*((do not|don['’]t|not|no|nicht|keine?|ne pas|niet|geen) |dn(a|acp)?r\b)/i;

const ACTION_DEPTH_MAX = 8;

/** A target that the reader lacks is still mentioned, so that the line does not look complete. */
const targetNames = (references: unknown, from: JsonObject, context: RecordContext): Phrase[] =>
  objectsOf(references).map((one) => referenceText(one, from, context) || keyedPhrase('unnamed'));

const whatOf = (order: JsonObject, context: RecordContext): Phrase =>
  firstPhraseAt(
    order,
    [
      'code',
      'codeCodeableConcept',
      'codeReference',
      'itemCodeableConcept',
      'itemReference',
      'oralDiet.type',
      'supplement.productName',
      'enteralFormula.baseFormulaProductName',
      'payload.content[x]',
      'category',
      'description',
    ],
    context,
  );

/** Displays a request or a prohibition, so that it cannot be mistaken for something that was done. */
export const orderRule: DisplayRule = (order, context) => {
  const { language } = context;
  const status = statusFields(order, true);
  const intent = INTENT_LABELS[firstConceptCode(order['intent'])];
  const what = whatOf(order, context);
  const isForbidden = isDoNotPerform(order);
  const isNegative = NEGATIVE.test(renderPhrase(what, ENGLISH_DISPLAY_MESSAGES));
  const timing = joinPhrases(timingPhrases(order['occurrenceTiming'], language));
  const label =
    statusRuleOf(order).word === 'on-hold'
      ? keyedPhrase('order-on-hold')
      : status.labels.length > 0
        ? keyedPhrase('order-state', { state: joinPhrases(status.labels) })
        : keyedPhrase('ordered');
  const draft: DisplayDraft = {
    kind: 'order',
    standing: intent !== undefined && status.standing === 'current' ? 'proposed' : status.standing,
    labels: [
      status.labels.length > 0 || (intent === undefined && !isForbidden) ? label : '',
      intent === undefined ? '' : keyedPhrase(intent),
      isForbidden && !isNegative ? keyedPhrase('do-not') : '',
    ],
    statement: isEmptyPhrase(what) ? narrativeText(order['text']) : what,
    qualifiers: [
      priorityPhrase(order, language),
      bodySitePhrase(order['bodySite'], language),
      lateralityPhrase(order['code'], language),
      ...reasonPhrases(order, context),
      statusReasonPhrase(order, language),
      asNeededText(order, language),
      isForbidden && isNegative ? keyedPhrase('do-not-perform') : '',
    ],
    parts: objectsOf(order['parameter']).map((one) => ({
      name: conceptName(one['code'], language),
      value: choiceText(one, 'value', language),
      flags: [],
    })),
    value: joinPhrases(
      [
        timing,
        textOf(order['patientInstruction']),
        ...['quantity', 'quantity[x]', 'recipient'].flatMap((path) => phrasesAt(order, path, context)),
        ...conceptNames(order['orderDetail'], language),
      ],
      '; ',
    ),
    time: displayTimeAt(order, ['occurrence', 'authoredOn', 'dateTime', 'dateWritten', 'created'], language),
  };
  return endIfExpired(draft, context);
};

/** Displays an order set. An action may remove an order, or offer a choice among its own actions. */
export const requestGroupRule: DisplayRule = (group, context) => {
  const actionsOf = (parent: JsonObject, depth: number): Phrase =>
    joinPhrases(
      objectsOf(depth > ACTION_DEPTH_MAX ? [] : parent['action']).map((action) => {
        const names = ['title', 'description', 'textEquivalent', 'code', 'resource'].flatMap((path) =>
          phrasesAt(action, path, context, group),
        );
        const conditions = objectsOf(action['condition']).map((one) =>
          joinPhrases(
            [
              textOf(one['kind']),
              firstPhraseAt(one, ['expression.description', 'expression.expression'], context),
            ],
            ': ',
          ),
        );
        const details = [
          ...uniquePhrases(names),
          ...conditions,
          choiceText(action, 'timing', context.language),
        ];
        const type = firstConceptCode(action['type']);
        const own = joinPhrases([type === 'create' ? '' : type, joinPhrases(details)], ': ');
        const inner = actionsOf(action, depth + 1);
        const choice = joinPhrases([textOf(action['selectionBehavior']), inner], ': ');
        return isEmptyPhrase(inner) ? own : joinPhrases([own, ['(', choice, ')']], ' ');
      }),
      '; ',
    );
  const [draft, actions] = [orderRule(group, context), actionsOf(group, 0)];
  return isEmptyPhrase(whatOf(group, context)) && !isEmptyPhrase(actions)
    ? { ...draft, statement: actions }
    : { ...draft, value: actions };
};

const NUTRITION_MEMBERS = {
  oralDiet:
    'type nutrient.modifier nutrient.amount texture.modifier texture.foodType fluidConsistencyType instruction',
  supplement: 'type productName quantity instruction',
  enteralFormula:
    'baseFormulaType baseFormulaProductName additiveType additiveProductName caloricDensity routeofAdministration administrationInstruction',
};

/** Displays a diet order, including excluded foods and the texture needed to prevent choking. */
export const nutritionRule: DisplayRule = (order, context) => {
  const draft = orderRule(order, context);
  const { language } = context;
  const timesOf = ({ schedule }: JsonObject): Phrase[] =>
    objectsOf(schedule).flatMap((one) => timingPhrases(one, language));
  // Each diet, supplement and formula with its own amounts and schedule.
  const details = Object.entries(NUTRITION_MEMBERS).flatMap(([member, paths]) =>
    objectsOf(order[member]).map((one) => {
      const maximum = joinPhrases(phrasesAt(one, 'maxVolumeToDeliver', context));
      return joinPhrases([
        ...rowsAt(one, paths.split(' '), context)
          .flat()
          .filter((part) => part !== draft.statement),
        ...timesOf(one),
        ...objectsOf(one['administration']).flatMap((step) => [
          ...rowsAt(step, ['quantity', 'rate[x]'], context).flat(),
          ...timesOf(step),
        ]),
        isEmptyPhrase(maximum) ? '' : keyedPhrase('at-most', { amount: maximum }),
      ]);
    }),
  );
  const excluded = [
    ...conceptNames(order['excludeFoodModifier'], context.language),
    ...targetNames(order['allergyIntolerance'], order, context),
  ];
  return {
    ...draft,
    value: joinPhrases(
      [
        excluded.length === 0 ? '' : [keyedPhrase('do-not-give'), ': ', joinPhrases(excluded)],
        ...details,
        ...phrasesAt(order, 'foodPreferenceModifier', context),
        draft.value,
      ],
      '; ',
    ),
  };
};

const LENS_MEMBERS = {
  SPH: 'sphere',
  CYL: 'cylinder',
  AX: 'axis',
  ADD: 'add',
  PWR: 'power',
  BC: 'backCurve',
  DIA: 'diameter',
};

/** Displays spectacles and contact lenses in opticians' notation, labelled by eye. */
export const lensRule: DisplayRule = (prescription, context) => {
  const lenses = objectsOf(prescription['lensSpecification']);
  const values = (lens: JsonObject): Phrase[] =>
    Object.entries(LENS_MEMBERS).map(([name, member]) =>
      lens[member] === undefined ? '' : `${name} ${decimalText(lens[member])}`,
    );
  const prisms = (lens: JsonObject): Phrase[] =>
    objectsOf(lens['prism']).map(
      ({ amount, base }) => `prism ${decimalText(amount)} ${firstConceptCode(base)}`,
    );
  const eyeOf = (lens: JsonObject): Phrase => {
    const eye = firstConceptCode(lens['eye']);
    return eye === 'left' || eye === 'right' ? keyedPhrase(eye) : '';
  };
  const status = statusFields(prescription);
  return {
    kind: 'order',
    ...status,
    labels: [...status.labels, isStaffEntry(prescription) ? '' : keyedPhrase('prescribed')],
    statement: joinPhrases(uniquePhrases(phrasesAt(prescription, 'lensSpecification.product', context))),
    parts: lenses.map((lens) => ({
      name: eyeOf(lens),
      value: joinPhrases([
        joinPhrases(values(lens)),
        ...prisms(lens),
        ...phrasesAt(lens, 'duration', context),
        notesPhrase(lens['note']),
      ]),
      flags: [],
    })),
    time: displayTimeAt(prescription, ['dateWritten', 'created'], context.language),
  };
};

export const procedureRule: DisplayRule = (procedure, context) => {
  const { language } = context;
  return {
    kind: 'act',
    ...statusFields(procedure),
    statement: conceptName(procedure['code'], language),
    qualifiers: [
      bodySitePhrase(procedure['bodySite'], language),
      lateralityPhrase(procedure['code'], language),
      statusReasonPhrase(procedure, language),
      conceptName(procedure['outcome'], language),
      ...rowsAt(procedure, ['focalDevice.manipulated', 'focalDevice.action'], context).map((row) =>
        joinPhrases(row, ' '),
      ),
      ...uniquePhrases([
        ...conceptNames(procedure['complication'], language),
        ...targetNames(procedure['complicationDetail'], procedure, context),
      ]).map((one) => keyedPhrase('complication', { complication: one })),
      ...reasonPhrases(procedure, context),
    ],
    value: joinPhrases(conceptNames(procedure['followUp'], language)),
    time: displayTimeAt(procedure, ['performed'], language),
  };
};

import { objectsOf, textOf } from '../../resource.ts';
import type { JsonObject } from '../../resource.ts';
import { codeOf, nameOf, namesOf, sideOf, siteOf } from '../datatypes/codeable-concept.ts';
import { byStatus, reasonsOf, untilItsEnd } from './rule.ts';
import type { Draft, TypeRule } from './rule.ts';
import { orderIsForbidden } from './medication.ts';
import { elementsAt, firstAt, timeAt } from '../datatypes/element.ts';
import type { Word } from '../english.ts';
import { decimalText } from '../datatypes/decimal.ts';
import { eachOnce, isEmpty, joined, say } from '../phrase.ts';
import type { Phrase } from '../phrase.ts';
import type { RecordContext } from '../record-context.ts';
import { narrativeText } from '../datatypes/narrative.ts';
import { statusRuleOf } from '../status.ts';
import { timingText } from '../datatypes/timing.ts';
import { choiceText } from '../datatypes/value.ts';

const INTENTS: Readonly<Record<string, Word>> = { proposal: 'proposed', plan: 'planned', option: 'option' };
/** What already says that something shall not be done: "Do not: do not resuscitate" would say the opposite. */
const NEGATIVE = /^\s*(do not|don['’]t|not |no |dnr\b|dnar\b|dnacpr\b|nicht|kein|ne pas|no )/i;

const whatOf = (order: JsonObject, context: RecordContext): Phrase =>
  firstAt(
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
      'action.title',
      'action.description',
      'category',
      'description',
    ],
    context,
  );

/** Something that somebody wants done, or not done: never to be taken for a thing that was done. */
export const orderRule: TypeRule = (order, context) => {
  const { language } = context;
  const status = byStatus(order, true);
  const intent = INTENTS[codeOf(order['intent'])];
  const what = whatOf(order, context);
  const isForbidden = orderIsForbidden(order) && !(typeof what === 'string' && NEGATIVE.test(what));
  const priority = codeOf(order['priority']);
  const timing = timingText(order['occurrenceTiming'], language);
  const label =
    statusRuleOf(order).word === 'on-hold'
      ? say('order-on-hold')
      : status.labels.length > 0
        ? say('order-state', { state: joined(status.labels) })
        : say('ordered');
  const draft: Draft = {
    kind: 'order',
    standing: intent !== undefined && status.standing === 'current' ? 'proposed' : status.standing,
    labels: [
      intent === undefined
        ? orderIsForbidden(order) && status.labels.length === 0
          ? ''
          : label
        : say(intent),
      isForbidden ? say('do-not') : '',
    ],
    statement: isEmpty(what) ? narrativeText(order['text']) : what,
    qualifiers: [
      priority === '' || priority === 'routine' ? '' : say(`priority.${priority}` as Word),
      siteOf(order['bodySite'], language),
      ...namesOf(order['reasonCode'], language).map((reason) => say('because', { reason })),
      reasonsOf(order, language),
      order['asNeededBoolean'] === true ? say('as-needed') : '',
    ],
    parts: objectsOf(order['parameter']).map((one) => ({
      name: nameOf(one['code'], language),
      value: choiceText(one, 'value', language),
      flags: [],
    })),
    value: joined(
      [
        timing,
        textOf(order['patientInstruction']),
        ...elementsAt(order, 'quantity[x]', context),
        ...namesOf(order['orderDetail'], language),
      ],
      '; ',
    ),
    time: timeAt(order, ['occurrence', 'authoredOn', 'dateTime', 'dateWritten', 'created'], language),
  };
  return untilItsEnd(draft, context.nowMs);
};

/** A meal: what must not be in it, and how it must be so that she does not choke on it. */
export const nutritionRule: TypeRule = (order, context) => {
  const draft = orderRule(order, context);
  const details = [
    'oralDiet.texture.modifier',
    'oralDiet.fluidConsistencyType',
    'oralDiet.instruction',
    'foodPreferenceModifier',
    'enteralFormula.administrationInstruction',
  ].flatMap((path) => elementsAt(order, path, context));
  const excluded = [
    ...namesOf(order['excludeFoodModifier'], context.language),
    ...elementsAt(order, 'allergyIntolerance', context),
  ];
  return {
    ...draft,
    value: joined(
      [excluded.length === 0 ? '' : [say('do-not-give'), ': ', joined(excluded)], ...details, draft.value],
      '; ',
    ),
  };
};

/** Spectacles and contact lenses as opticians write them, each eye by its name. */
export const lensRule: TypeRule = (prescription, context) => {
  const lenses = objectsOf(prescription['lensSpecification']);
  const values = (lens: JsonObject): Phrase =>
    joined(
      (
        [
          ['SPH', 'sphere'],
          ['CYL', 'cylinder'],
          ['AX', 'axis'],
          ['ADD', 'add'],
          ['PWR', 'power'],
          ['BC', 'backCurve'],
          ['DIA', 'diameter'],
        ] as const
      ).map(([name, member]) => (lens[member] === undefined ? '' : `${name} ${decimalText(lens[member])}`)),
    );
  const prisms = (lens: JsonObject): Phrase[] =>
    objectsOf(lens['prism']).map(({ amount, base }) => `prism ${decimalText(amount)} ${codeOf(base)}`);
  const status = byStatus(prescription);
  return {
    kind: 'order',
    ...status,
    labels: [...status.labels, say('prescribed')],
    statement: joined(eachOnce(elementsAt(prescription, 'lensSpecification.product', context))),
    parts: lenses.map((lens) => ({
      name:
        codeOf(lens['eye']) === 'left' ? say('left') : codeOf(lens['eye']) === 'right' ? say('right') : '',
      value: joined([values(lens), ...prisms(lens), ...elementsAt(lens, 'duration', context)]),
      flags: [],
    })),
    time: timeAt(prescription, ['dateWritten', 'created'], context.language),
  };
};

export const procedureRule: TypeRule = (procedure, context) => {
  const { language } = context;
  return {
    kind: 'act',
    ...byStatus(procedure),
    statement: nameOf(procedure['code'], language),
    qualifiers: [
      siteOf(procedure['bodySite'], language),
      sideOf(procedure['code'], language),
      reasonsOf(procedure, language),
      nameOf(procedure['outcome'], language),
      ...elementsAt(procedure, 'focalDevice.manipulated', context),
      ...namesOf(procedure['complication'], language).map((one) =>
        say('complication', { complication: one }),
      ),
      ...namesOf(procedure['reasonCode'], language).map((reason) => say('because', { reason })),
    ],
    time: timeAt(procedure, ['performed', 'occurrence'], language),
  };
};

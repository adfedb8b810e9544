/** The details without which a value can mislead, such as the oxygen that a patient was given, or her position. */
import { RESPIRATION, OXYGEN_SATURATION } from '../../codes/vital-sign-codes.ts';
import { isEnteredInError, type RecordContext } from '../../meaning/record-context.ts';
import { statusRuleOf } from '../../meaning/status.ts';
import { effectiveOf, type Measurement } from '../../measurement/interpret.ts';
import type { JsonObject } from '../../resource.ts';
import { oxygenTherapyIn } from '../../vitals/bedside-findings.ts';
import { isEmptyPhrase, joinPhrases, uniquePhrases, type Phrase } from '../../wording/phrase.ts';
import { otherSubject } from '../other-subject.ts';
import { observationTitle, resultOf } from '../resources/observation.ts';

/**
 * The components of an Observation that are no measurements of their own, as they qualify `one`. A saturation also gets
 * the oxygen that another entry gives for the same moment.
 * @param all every value of the Observation
 */
export function valueDetails(
  one: Measurement,
  all: readonly Measurement[],
  observation: JsonObject,
  context: RecordContext,
): Phrase {
  const isSaturation = one.test?.sign === OXYGEN_SATURATION;
  const isBreathing = isSaturation || one.test?.sign === RESPIRATION || one.part === observation;
  const components = all
    .filter(({ part, whole, test }) => part !== observation && !whole && test?.unit === undefined)
    .map(({ part }) => part)
    .filter((part) => !('valueSampledData' in part) && (isBreathing || oxygenTherapyIn(part) === undefined));
  const beside = isSaturation ? oxygenBeside(observation, context) : [];
  const details = [...components, ...beside].map((part) => {
    const [name, value] = [observationTitle(part, context.language), resultOf(part, context.language)];
    return isEmptyPhrase(value) && !beside.includes(part) ? '' : joinPhrases([name, value], ': ');
  });
  return joinPhrases(uniquePhrases(details));
}

const oxygenByContext = new WeakMap<RecordContext['resources'], Map<number, JsonObject[]>>();

const momentOf = (observation: JsonObject): number => Date.parse(effectiveOf(observation) ?? '');

function oxygenBeside(saturation: JsonObject, context: RecordContext): JsonObject[] {
  if (!effectiveOf(saturation)?.includes('T')) return [];
  const isOxygen = (one: JsonObject): boolean =>
    one['resourceType'] === 'Observation' &&
    oxygenTherapyIn(one) === 'oxygen' &&
    statusRuleOf(one).standing === 'current' &&
    !isEnteredInError(one) &&
    !context.isSuperseded(one) &&
    otherSubject(one, context) === null;
  const index =
    oxygenByContext.get(context.resources) ?? Map.groupBy(context.resources.filter(isOxygen), momentOf);
  oxygenByContext.set(context.resources, index);
  return index.get(momentOf(saturation)) ?? [];
}

/**
 * Results in words. Unlike two numbers of one test, two such answers from the same days may both be true: they may be about
 * two sets of blood cultures, or about a sample and its failed repeat.
 */
import { DAY_MS } from '#base';
import { isLabResult } from '../../category.ts';
import { conceptName } from '../../datatypes/codeable-concept.ts';
import { notesPhrase } from '../../datatypes/value.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { resultsOf } from '../../meaning/specimen.ts';
import { interpretationFindings } from '../../measurement/flags.ts';
import { interpretObservation } from '../../measurement/interpret.ts';
import { objectsOf, type JsonObject, type Resource } from '../../resource.ts';
import { resultOf } from '../resources/observation.ts';

/** How long before a result in words the other answers of its test stay current. */
export const OTHER_ANSWERS_MS = 3 * DAY_MS;

/** An Observation or a report, or only the `part` of it that has the value. */
interface Answer {
  readonly resource: Resource;
  readonly part?: JsonObject;
}

/** What a laboratory's result or a report says in words, for comparisons. It is '' if there are only numbers. */
export function wordsOfAnswer({ resource, part }: Answer, context: RecordContext): string {
  const isReport = resource.resourceType === 'DiagnosticReport';
  if (!isReport && !isLabResult(resource) && part === undefined) return '';
  const members = objectsOf(resource['hasMember']).flatMap((one) => context.resolve(one, resource) ?? []);
  const results = part ? [resource] : [resource, ...resultsOf(resource, context), ...members];
  const words = results.flatMap((result) =>
    wordedParts(result, context)
      .filter((one) => part === undefined || one === part)
      .map((one) => [
        one === resource ? '' : conceptName(one['code'], 'en'),
        resultOf(one, 'en'),
        [one['conclusion'], one['conclusionCode'], one['interpretation'], notesPhrase(result['note'])],
      ]),
  );
  return words.length === 0 ? '' : JSON.stringify(words).toLowerCase();
}

function wordedParts(result: JsonObject, context: RecordContext): JsonObject[] {
  if (result['resourceType'] === 'DiagnosticReport')
    return (result['conclusion'] ?? result['conclusionCode']) === undefined ? [] : [result];
  const texts = [result, ...objectsOf(result['component'])].filter(
    (one) =>
      (one['valueString'] ?? one['valueCodeableConcept'] ?? one['valueBoolean']) !== undefined ||
      interpretationFindings(one, 'en').length > 0,
  );
  if (texts.length === 0) return [];
  // A number may have been sent as a text.
  const numbers = interpretObservation(result, context).measurements.filter(({ reported }) => reported);
  return texts.filter((text) => !numbers.some(({ part, whole }) => (whole ?? part) === text));
}
